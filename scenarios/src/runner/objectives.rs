//! Error budget reports: how much of each service level objective's budget a run spent, and on which causes.

use checks::properties::bounds::{BurnWindow, Goal, burn_windows, periods};
use checks::properties::error_budget::{BudgetReport, Cause, PlannedWork, budget_report};
use serde_json::{Value, json};
use sim_core::records::Record;
use sim_core::records::terminology::Roles;
use sim_core::{Peer, RoleClass, SimDuration, Time};

use crate::format::schema::{CheckSpec, Scenario};

/// The error budget report for one service level objective after a run.
#[derive(Clone, Debug, PartialEq)]
pub struct Objective {
    /// The objective's target.
    pub goal: Goal,
    /// Budget period, or `None` if the budget covers the whole run.
    pub period: Option<SimDuration>,
    /// Budget spent, broken down by cause.
    pub account: BudgetReport,
    /// Start time and fraction of budget spent for each complete period. Empty unless the run spans at least two
    /// periods.
    pub periods: Vec<(Time, f64)>,
    /// Rate at which the budget was spent in each of sixty time windows of the run.
    pub stretches: Vec<BurnWindow>,
}

/// Returns the target and budget period of each of a scenario's objectives.
pub fn goals(scenario: &Scenario) -> impl Iterator<Item = (Goal, Option<SimDuration>)> {
    scenario.all_checks().filter_map(|check| match check {
        CheckSpec::Objective { share, within, degraded_counts_as_failure, period } => {
            Some((Goal { share: share.get(), within: *within, full: *degraded_counts_as_failure }, *period))
        }
        _ => None,
    })
}

/// Returns the budget report for each of a scenario's objectives. Empty if the run had no client operations.
#[must_use]
pub fn objectives(scenario: &Scenario, record: &Record) -> Vec<Objective> {
    let planned =
        |(name, from, until)| PlannedWork { name, from: Time::ZERO + from, until: Time::ZERO + until };
    let mut planned: Vec<PlannedWork> = scenario.model.get().planned().into_iter().map(planned).collect();
    planned.extend(rollouts(scenario, record));
    let objective = |(goal, period): (Goal, Option<SimDuration>)| {
        let account = budget_report(record, &goal, period, &planned)?;
        let several = period.filter(|period| record.ended.0 >= 2 * period.0);
        let periods = several.map_or_else(Vec::new, |period| periods(record, &goal, period));
        Some(Objective { goal, period, account, periods, stretches: burn_windows(record, &goal) })
    };
    goals(scenario).filter_map(objective).collect()
}

/// Returns the intervals of service rollouts and rollbacks, derived from their controllers' status changes.
fn rollouts(scenario: &Scenario, record: &Record) -> Vec<PlannedWork> {
    let parts = scenario.model.get().capabilities().parts;
    let roles = Roles::of(record);
    let mut found: Vec<(Peer, PlannedWork)> = Vec::new();
    for change in &record.statuses {
        if let Some((_, open)) =
            found.iter_mut().rfind(|(node, work)| *node == change.node && work.until == record.ended)
        {
            open.until = change.at;
        }
        if roles.class_of(&change.role) == RoleClass::Deploying {
            let node = record.nodes.get(change.node.index()).map_or("", |node| node.name.as_str());
            let service =
                parts.and_then(|parts| parts.managed_by(record.group_of(change.node))).unwrap_or(node);
            let name = format!("{} of {service}", change.role);
            found.push((change.node, PlannedWork { name, from: change.at, until: record.ended }));
        }
    }
    found.into_iter().map(|(_, planned)| planned).collect()
}

impl Objective {
    /// Encodes the report as JSON for `run --json`.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let BudgetReport { budget, causes } = &self.account;
        let cause = |item: &Cause| {
            let reason = item.why.iter().map(|(reason, count)| (reason.words(), json!(count)));
            json!({
                "cause": item.name,
                "from_ns": item.from.0,
                "times": item.times,
                "missed": item.missed,
                "spent": item.spent,
                "why": reason.collect::<serde_json::Map<_, _>>(),
            })
        };
        let period = |(from, spent): &(Time, f64)| json!({ "from_ns": from.0, "spent": spent });
        let stretch = |item: &BurnWindow| json!({ "from_ns": item.from.0, "burn_rate": item.burn });
        json!({
            "share": self.goal.share,
            "within_ns": self.goal.within.0,
            "period_ns": self.period.map(|period| period.0),
            "spent": budget.spent,
            "burn_rate_max": budget.burn_max,
            "causes": causes.iter().map(cause).collect::<Vec<_>>(),
            "periods": self.periods.iter().map(period).collect::<Vec<_>>(),
            "burn_rates": self.stretches.iter().map(stretch).collect::<Vec<_>>(),
        })
    }
}
