//! A run that reproduces the failure, and the measure by which the shrinker compares such runs.

use sim_core::__private::Change;
use sim_core::SimDuration;

use super::Size;
use crate::format::schema::Scenario;
use crate::runner::Outcome;
use crate::runner::failure_predicate::FailureOracle;

/// Sort key of a failing run: the number of nodes, operations, faults and lost messages, then the number of events.
pub(super) type Weight = (u64, u64);

/// A run that reproduces the failure.
#[derive(Clone)]
pub(super) struct Found {
    pub(super) scenario: Scenario,
    pub(super) seed: u64,
    pub(super) outcome: Outcome,
    pub(super) weight: Weight,
    /// Time of the failure, or the end of the run if the failure has no specific time.
    pub(super) end: SimDuration,
}

impl Found {
    /// Runs `scenario`. Returns `None` if it does not reproduce the failure.
    pub(super) fn of(judge: &FailureOracle<'_>, scenario: Scenario, seed: u64) -> Option<Found> {
        let outcome = judge.outcome(&scenario, seed, judge.events_max)?;
        judge.is_reproduced(&outcome).then(|| Found::new(judge, scenario, seed, outcome))
    }

    /// Wraps a finished run that reproduces the failure.
    pub(super) fn new(judge: &FailureOracle<'_>, scenario: Scenario, seed: u64, outcome: Outcome) -> Found {
        let end = SimDuration(judge.failure_time_in(&outcome).unwrap_or(outcome.record.ended).0);
        Found { weight: weight(&scenario, &outcome, judge.is_aggregate), end, scenario, seed, outcome }
    }

    /// Returns the number of operations, faults and lost messages that shrinking may remove.
    pub(super) fn entries(&self) -> u64 {
        self.weight.0 - u64::from(self.outcome.record.own_nodes())
    }
}

/// Returns the weight of a run. With an aggregate check, the operations must stay, so they do not count.
pub(super) fn weight(scenario: &Scenario, outcome: &Outcome, is_aggregate: bool) -> Weight {
    let Size { nodes, operations, faults, messages, events } = Size::of(outcome);
    let operations = if is_aggregate { 0 } else { operations };
    // The record counts a message that an intervention drops or duplicates as a fault too.
    let is_counted = |change: &&Change| matches!(change, Change::Drop { .. } | Change::Duplicate { .. });
    let messages = messages.saturating_sub(scenario.changes.iter().filter(is_counted).count() as u64);
    (u64::from(nodes) + operations as u64 + faults as u64 + messages, events)
}

/// Returns the effort of a run with this many events, including its setup and its checks. The unit is one event.
pub(super) fn effort(events: u64) -> u64 {
    events + 400
}
