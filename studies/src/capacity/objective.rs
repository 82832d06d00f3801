//! The condition that a trial must meet.

use std::sync::Arc;

use checks::metric::served::Served;
use checks::verdict::Verdict;
use scenarios::campaigns::run_summary::{served_value, value_of};
use scenarios::format::error::ScenarioError;
use scenarios::format::schema::{CheckSpec, Scenario};
use scenarios::runner::Outcome;
use scenarios::runner::caveats::Caveat;
use sim_core::Time;
use sim_core::types::number::{number, percent_trimmed};

use super::allowance::Allowances;
use crate::compare::undone::has_events;
use crate::options::goal::Requirement;

/// Without a stated objective, the availability may fall by this much from that of a light load.
const AVAILABILITY_LOST: f64 = 0.01;
/// A system has collapsed if it keeps less than this share of its availability, or has this many times the allowed misses.
const COLLAPSE: f64 = 0.8;
const COLLAPSE_FACTOR: f64 = 20.0;

pub(super) struct Objective {
    pub(super) checks: Vec<CheckSpec>,
    bounds: Vec<Requirement>,
    pub(super) allowances: Arc<Allowances>,
    /// The availability under a light load.
    usual: f64,
    /// The names of the scenario's other checks.
    pub(super) left_out: Vec<String>,
}

impl Objective {
    /// Takes the user's bounds, or else the scenario's checks of service. `light` is a healthy run under a light load.
    pub(super) fn of(
        bounds: &[Requirement],
        scenario: &Scenario,
        light: &Outcome,
    ) -> Result<Objective, ScenarioError> {
        if let Some(bound) = bounds.iter().find(|bound| value(light, &bound.metric).is_none()) {
            let words = scenario.metric_words().with_seen(light.metrics.keys().cloned().collect());
            let message = words.absent(&bound.metric, &bound.metric).message;
            return Err(ScenarioError::Comparison(format!("in a run without faults, {message}")));
        }
        let counts_failures =
            |check: &CheckSpec| matches!(check, CheckSpec::Objective { .. } | CheckSpec::Available(_));
        let is_of_service =
            |check: &CheckSpec| counts_failures(check) || matches!(check, CheckSpec::Latency { .. });
        let (checks, others): (Vec<CheckSpec>, Vec<CheckSpec>) =
            scenario.checks.iter().cloned().partition(|check| is_of_service(check) && bounds.is_empty());
        let mut bounds = bounds.to_vec();
        // A latency leaves out the operations that failed, so it cannot be the whole objective.
        let is_share = |bound: &Requirement| ["availability", "error_rate"].contains(&bound.metric.as_str());
        let usual = value(light, "availability").unwrap_or(1.0);
        if !checks.iter().any(counts_failures) && !bounds.iter().any(is_share) {
            let least = (libm::floor(1e3 * (usual - AVAILABILITY_LOST) + 1e-6) / 1e3).max(0.5);
            let text = format!("availability>={}", percent_trimmed(least, 1));
            bounds.push(Requirement {
                metric: "availability".into(),
                below: false,
                or_equal: true,
                bound: least,
                text,
            });
        }
        let allowances = Arc::new(Allowances::of(&bounds, &checks, &light.record));
        Ok(Objective {
            checks,
            bounds,
            allowances,
            usual,
            left_out: others.iter().map(CheckSpec::name).collect(),
        })
    }

    pub(super) fn parts(&self) -> Vec<String> {
        let checks = self.checks.iter().map(|check| match check {
            CheckSpec::Available(share) => format!("availability>={share}"),
            CheckSpec::Latency { share, below } => format!("{share} of the replies within {below}"),
            CheckSpec::Objective { share, within, .. } => format!("{share} succeed within {within}"),
            other => other.name(),
        });
        checks
            .chain(self.bounds.iter().map(|bound| bound.text.clone()))
            .chain(["no growing queue".into()])
            .collect()
    }

    /// Returns whether a run misses the objective by more than chance could.
    pub(super) fn is_collapse(&self, outcome: &Outcome) -> bool {
        let is_out = value(outcome, "availability").is_none_or(|share| share < COLLAPSE * self.usual);
        let is_spent = || {
            self.allowances
                .spent(&outcome.record, [Time::ZERO, outcome.record.ended], 1.0 / COLLAPSE_FACTOR)
                .is_some()
        };
        (is_out || outcome.caveats.iter().any(Caveat::is_overload) || is_spent())
            && !self.misses(outcome).is_empty()
    }

    /// Returns a phrase for each part of the objective that a run misses.
    pub(super) fn misses(&self, outcome: &Outcome) -> Vec<String> {
        let miss = |bound: &Requirement| {
            let Some(least) = value(outcome, &bound.metric) else {
                return Some(format!("{} is missing", bound.metric));
            };
            let most = outcome.upper_bounds.get(&bound.metric).copied();
            if most.is_some_and(|most| most.is_infinite() && !bound.holds(most)) && has_events(&bound.metric)
            {
                return Some(format!("{} is {} or more", bound.metric, number(least)));
            }
            // A few stragglers are no miss, and an overload is one of its own.
            let most = most.filter(|upper| upper.is_finite());
            let beyond = [least].into_iter().chain(most).find(|value| !bound.holds(*value));
            beyond.map(|value| format!("{} is {}", bound.metric, number(value)))
        };
        let failed = outcome.checks.iter().filter(|check| check.verdict != Verdict::Pass);
        let failed = failed.map(|check| format!("{}: {}", check.name, check.detail));
        let overloads = outcome.caveats.iter().filter(|caveat| caveat.is_overload()).map(Caveat::to_string);
        let mut misses: Vec<String> =
            self.bounds.iter().filter_map(miss).chain(failed).chain(overloads).collect();
        if misses.is_empty() {
            misses.extend(self.allowances.spent(&outcome.record, [Time::ZERO, outcome.record.ended], 1.0));
        }
        misses
    }
}

fn value(outcome: &Outcome, metric: &str) -> Option<f64> {
    value_of(metric, |name| outcome.metrics.get(name).copied())
        .or_else(|| served_value(&Served::of(&outcome.record), metric))
        .filter(|value| value.is_finite())
}
