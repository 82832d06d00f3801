//! Identifies a specific check failure and tests whether modified scenarios reproduce it.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use checks::verdict::Verdict;
use sim_core::faults::intervention::Change;
use sim_core::{Record, Time};

use crate::format::escape::shortened;
use crate::format::run_checks::CheckResult;
use crate::format::schema::{CheckSpec, Scenario};
use crate::format::syntax::nearest;
use crate::format::validated::ValidScenario;
use crate::format::world_config;
use crate::runner::panics::catch;
use crate::runner::{Outcome, attempt, run_with_message_log};

/// The failure that a modified scenario must reproduce.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FailureSignature {
    /// Name of the failing check.
    pub(crate) check: String,
    /// The kind of violation, such as an invariant's name or a panic's source line. `None` for linearizability, where
    /// any anomaly counts as the same failure.
    anomaly: Option<String>,
}

impl FailureSignature {
    pub(crate) fn matches(&self, check: &str, anomaly: &str) -> bool {
        self.check == check && self.anomaly.as_deref().is_none_or(|expected| expected == anomaly)
    }

    /// Returns the signature of a failed check, or `None` if the check did not fail.
    pub(crate) fn of(check: &CheckResult) -> Option<FailureSignature> {
        let Verdict::Fail(witness) = &check.verdict else { return None };
        let explains = check.name == CheckSpec::Linearizable.name();
        let anomaly = (!explains).then(|| witness.anomaly.clone());
        Some(FailureSignature { check: check.name.clone(), anomaly })
    }
}

/// Total number of events to spend on retrying a scenario with other random draws. That many take a few seconds.
const SEARCH_EVENTS: u64 = 4_000_000;
/// Event count above which a run is considered long, taking a sizable fraction of a second.
const LONG_EVENTS: u64 = 50_000;

/// Formats a failed check's result as the title of a generated scenario that reproduces it.
pub(crate) fn failure_title(check: &CheckResult) -> String {
    shortened(&format!("{}: {}", check.name, check.detail), TITLE_MAX).into_owned()
}

/// Maximum length of a title, in characters.
const TITLE_MAX: usize = 160;

/// Validates a scenario that a search has modified. Returns the error message if it is invalid.
pub(crate) fn validation_error(scenario: &Scenario) -> Option<String> {
    match catch(|| world_config::validate(scenario)) {
        Ok(valid) => valid.err().map(|wrong| {
            format!("{}: {}", crate::catalog::field_paths::standard(&wrong.error.path), wrong.error.message)
        }),
        Err(panic) => Some(format!("validation panics at {}", panic.result(&Record::default()).detail)),
    }
}

/// Runs modified scenarios and tests whether they reproduce a given failure.
pub(crate) struct FailureOracle<'a> {
    pub(crate) seed: u64,
    pub(crate) target: FailureSignature,
    /// True if the check bounds an aggregate over all operations, such as a success rate. With only a few operations,
    /// such a check could fail without any bug.
    pub(crate) is_aggregate: bool,
    /// Event limit for each candidate run.
    pub(crate) events_max: u64,
    /// Event count of the smallest failing run so far.
    pub(crate) size: u64,
    pub(crate) runs: AtomicU64,
    pub(crate) stop: &'a AtomicBool,
}

impl<'a> FailureOracle<'a> {
    /// Runs the scenario and targets the failure of `check`, or of the first failing check if `None`. Also returns the
    /// run's outcome.
    ///
    /// # Errors
    /// No check fails, or the named check does not fail.
    pub(crate) fn of(
        loaded: &ValidScenario,
        seed: u64,
        check: Option<&str>,
        stop: &'a AtomicBool,
    ) -> Result<(FailureOracle<'a>, Outcome), String> {
        let outcome = attempt(loaded, seed);
        let failing = || outcome.checks.iter().filter(|item| item.verdict.is_fail());
        let wanted = failing().filter(|item| check.is_none_or(|name| item.name == name));
        let Some(wanted) = wanted.filter_map(FailureSignature::of).next() else {
            let names: Vec<&str> = failing().map(|item| item.name.as_str()).collect();
            let all = || outcome.checks.iter().map(|item| item.name.as_str());
            return Err(match (check, names.as_slice()) {
                (Some(name), _) if !all().any(|item| item == name) => {
                    let near = nearest(name, all()).map(|item| format!("did you mean \"{item}\"?"));
                    let near =
                        near.unwrap_or_else(|| format!("it has {}", all().collect::<Vec<_>>().join(", ")));
                    format!("this scenario has no check \"{name}\"; {near}")
                }
                (Some(name), [_, ..]) => {
                    format!(
                        "\"{name}\" does not fail with seed {seed}; these checks do: {}",
                        names.join(", ")
                    )
                }
                _ => format!(
                    "no check fails with seed {seed}; `squall explore` finds seeds that fail, and `squall hunt` faults that make \
                     it fail"
                ),
            });
        };
        let size = outcome.record.events;
        let events_max = size.saturating_mul(2).max(10_000);
        let is_figure =
            loaded.scenario.all_checks().any(|spec| spec.name() == wanted.check && spec.is_aggregate());
        Ok((
            FailureOracle {
                seed,
                target: wanted,
                is_aggregate: is_figure,
                events_max,
                size,
                runs: AtomicU64::new(0),
                stop,
            },
            outcome,
        ))
    }

    /// Returns how many runs fit in `SEARCH_EVENTS`, clamped between 1 and `max_runs`.
    pub(crate) fn run_budget(&self, max_runs: u64) -> u64 {
        (SEARCH_EVENTS / self.size.max(1)).clamp(1, max_runs)
    }

    /// Returns whether runs are so slow that only the most effective shrinking steps are worthwhile.
    pub(crate) fn is_long(&self) -> bool {
        self.size > LONG_EVENTS
    }

    /// Returns whether `scenario` is valid and reproduces the failure. Always false once the search is interrupted.
    pub(crate) fn fails(&self, scenario: &Scenario) -> bool {
        self.fails_with(scenario, self.seed)
    }

    /// Like `fails`, but with the given seed.
    pub(crate) fn fails_with(&self, scenario: &Scenario, seed: u64) -> bool {
        if self.stop.load(Ordering::Relaxed) || validation_error(scenario).is_some() {
            return false;
        }
        self.is_reproduced(&self.outcome(scenario, seed))
    }

    /// Returns whether `outcome` contains the target failure.
    pub(crate) fn is_reproduced(&self, outcome: &Outcome) -> bool {
        outcome.checks.iter().filter_map(FailureSignature::of).any(|signature| signature == self.target)
    }

    fn outcome(&self, scenario: &Scenario, seed: u64) -> Outcome {
        self.runs.fetch_add(1, Ordering::Relaxed);
        let mut limited = ValidScenario::bare(scenario.clone());
        limited.scenario.run.limits.events = Some(self.events_max);
        attempt(&limited, seed)
    }

    /// Runs `scenario` and returns its record, plus the messages that the network dropped or duplicated.
    pub(crate) fn run_with_changes(&self, scenario: &Scenario) -> (Record, Vec<Change>) {
        self.runs.fetch_add(1, Ordering::Relaxed);
        run_with_message_log(&ValidScenario::bare(scenario.clone()), self.seed)
    }

    /// Returns the history indexes of the operations that demonstrate the failure (its witness).
    pub(crate) fn witness_entries(&self, scenario: &Scenario) -> Vec<usize> {
        let checks = self.outcome(scenario, self.seed).checks;
        match checks.into_iter().find(|check| FailureSignature::of(check).as_ref() == Some(&self.target)) {
            Some(CheckResult { verdict: Verdict::Fail(witness), .. }) => witness.entries,
            _ => Vec::new(),
        }
    }

    /// Returns the time of the last event in the failure's witness.
    pub(crate) fn failure_time(&self, scenario: &Scenario) -> Option<Time> {
        self.failure_time_with(scenario, self.seed)
    }

    /// Like `failure_time`, but with the given seed. Returns `None` if that seed does not fail.
    pub(crate) fn failure_time_with(&self, scenario: &Scenario, seed: u64) -> Option<Time> {
        let outcome = self.outcome(scenario, seed);
        let entries = &outcome.record.history.entries;
        let failed =
            outcome.checks.iter().find(|check| FailureSignature::of(check).as_ref() == Some(&self.target))?;
        let Verdict::Fail(witness) = &failed.verdict else { return None };
        let ended = |index: &usize| {
            let entry = entries.get(*index)?;
            Some(if entry.completed == Time::NEVER { entry.invoked } else { entry.completed })
        };
        let violation = outcome.record.violation.as_ref().map(|violation| violation.at);
        witness.entries.iter().filter_map(ended).max().max(violation)
    }
}
