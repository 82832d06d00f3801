//! The summary of one run of a hunt, for the table of runs. It is small, because a hunt may list millions.

use checks::verdict::Verdict;
use scenarios::runner::{CheckResult, Outcome};
use serde::{Deserialize, Serialize};
use sim_core::{Fingerprint, Time};

use super::strategy::Strategy;
use super::trial::Trial;

/// One run of a hunt.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListedRun {
    /// One-based number of the run, as in [`super::Bug::first`].
    pub number: u64,
    pub seed: u64,
    /// The strategy that generated the run. `None` in an exhaustive search.
    pub strategy: Option<Strategy>,
    /// `None` if the hunt's changes made the scenario invalid. The counts below are then 0.
    pub fingerprint: Option<Fingerprint>,
    pub nodes: u32,
    /// Number of injected faults.
    pub faults: u32,
    pub events: u64,
    pub ended: Time,
    /// The name of each failed check, with its anomaly.
    #[serde(
        default,
        skip_serializing_if = "<[_]>::is_empty",
        deserialize_with = "super::shard::read_failures"
    )]
    pub failures: Box<[(String, String)]>,
    /// True if every check passed.
    pub(super) has_passed: bool,
}

impl ListedRun {
    /// Summarizes a run. `outcome` is `None` if the trial's scenario is invalid.
    pub(super) fn of(number: u64, trial: &Trial, outcome: Option<&Outcome>) -> ListedRun {
        let record = outcome.map(|outcome| &outcome.record);
        let failure = |check: &CheckResult| match &check.verdict {
            Verdict::Fail(witness) => Some((check.name.clone(), witness.anomaly.clone())),
            _ => None,
        };
        ListedRun {
            number,
            seed: trial.seed,
            strategy: trial.strategy,
            fingerprint: record.map(|record| record.fingerprint),
            nodes: record.map_or(0, |record| record.node_count),
            faults: record.map_or(0, |record| record.faults.len() as u32),
            events: record.map_or(0, |record| record.events),
            ended: record.map_or(Time::ZERO, |record| record.ended),
            failures: outcome.iter().flat_map(|outcome| &outcome.checks).filter_map(failure).collect(),
            has_passed: outcome.is_some_and(|outcome| outcome.verdict() == Verdict::Pass.word()),
        }
    }

    /// Returns `pass`, `fail` or `unknown`, or `invalid` if the scenario could not run.
    #[must_use]
    pub fn verdict(&self) -> &'static str {
        match self.fingerprint {
            None => "invalid",
            Some(_) if !self.failures.is_empty() => "fail",
            Some(_) if self.has_passed => "pass",
            Some(_) => "unknown",
        }
    }
}
