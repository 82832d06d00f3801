//! A run that reproduces the failure, and the measure by which the shrinker compares such runs.

use std::collections::BTreeSet;

use scenarios::format::schema::Scenario;
use scenarios::runner::Outcome;
use scenarios::runner::failure::oracle::FailureOracle;
use sim_core::SimDuration;
use sim_core::faults::intervention::Change;

use super::Size;

/// Number of epochs (terms, views or ballots) that a reader can follow. Each further epoch weighs as much as a fault.
const EPOCHS_GOAL: usize = 8;

/// Sort key of a failing run: the number of nodes, operations, faults, lost messages and excess epochs, then the number
/// of events.
pub(super) type Weight = (u64, u64);

/// The parts of a run that count towards its weight.
#[derive(Clone, Copy, Debug)]
pub(super) struct Measure {
    /// False for an aggregate check, whose operations must stay.
    counts_operations: bool,
    /// False if the many epochs may be the failure itself, or if runs are too costly for a long search.
    counts_epochs: bool,
}

/// A run that reproduces the failure.
#[derive(Clone)]
pub(super) struct Found {
    pub(super) scenario: Scenario,
    pub(super) seed: u64,
    pub(super) outcome: Outcome,
    pub(super) weight: Weight,
    /// Number of epochs that `weight` includes.
    pub(super) excess_epochs: u64,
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
        let measure = Measure::of(judge);
        let weight = measure.weight(&scenario, &outcome);
        Found { weight, excess_epochs: measure.excess_epochs(&outcome), end, scenario, seed, outcome }
    }

    /// Returns the number of operations, faults and lost messages that shrinking may remove.
    pub(super) fn entries(&self) -> u64 {
        self.removable() - self.excess_epochs
    }

    /// Returns the number of entries and excess epochs.
    pub(super) fn removable(&self) -> u64 {
        self.weight.0 - u64::from(self.outcome.record.own_nodes())
    }
}

impl Measure {
    pub(super) fn of(judge: &FailureOracle<'_>) -> Measure {
        Measure { counts_operations: !judge.is_aggregate, counts_epochs: judge.is_safety && !judge.is_costly }
    }

    pub(super) fn weight(self, scenario: &Scenario, outcome: &Outcome) -> Weight {
        let Size { nodes, operations, faults, messages, events } = Size::of(outcome);
        let operations = if self.counts_operations { operations } else { 0 };
        // The record counts a message that an intervention drops or duplicates as a fault too.
        let is_counted = |change: &&Change| matches!(change, Change::Drop { .. } | Change::Duplicate { .. });
        let messages =
            messages.saturating_sub(scenario.interventions.iter().filter(is_counted).count() as u64);
        let entries = operations as u64 + faults as u64 + messages;
        (u64::from(nodes) + entries + self.excess_epochs(outcome), events)
    }

    /// Returns the number of different epochs that the nodes report, less [`EPOCHS_GOAL`].
    fn excess_epochs(self, outcome: &Outcome) -> u64 {
        if !self.counts_epochs {
            return 0;
        }
        let reported = outcome.record.statuses.iter().map(|status| status.epoch);
        let epochs: BTreeSet<u64> = reported.filter(|epoch| *epoch > 0).collect();
        epochs.len().saturating_sub(EPOCHS_GOAL) as u64
    }
}

/// Returns the effort of a run with this many events, including its setup and its checks. The unit is one event.
pub(super) fn effort(events: u64) -> u64 {
    events + 400
}
