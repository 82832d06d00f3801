//! Identifies a specific check failure and tests whether modified scenarios reproduce it.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use checks::verdict::Verdict;
use sim_core::change::Change;
use sim_core::lists::CollectVec as _;
use sim_core::record::Record;
use sim_core::time::Time;

use crate::assemble;
use crate::judge::CheckResult;
use crate::load::Loaded;
use crate::panics::catch;
use crate::plain::shortened;
use crate::run::{Outcome, attempt, run_noting};
use crate::schema::{CheckSpec, Scenario};
use crate::text::nearest;

/// The failure that a modified scenario must reproduce.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Wanted {
    /// Name of the failing check.
    pub(crate) check: String,
    /// The kind of violation, such as an invariant's name, a lost effect or a panic's source line. `None` for
    /// linearizability, where any anomaly counts as the same failure.
    anomaly: Option<String>,
}

impl Wanted {
    /// Returns whether a failure with this check and anomaly matches.
    pub(crate) fn is(&self, check: &str, anomaly: &str) -> bool {
        self.check == check && self.anomaly.as_deref().is_none_or(|own| own == anomaly)
    }

    /// Returns the signature of a failed check, or `None` if the check did not fail.
    pub(crate) fn of(check: &CheckResult) -> Option<Wanted> {
        let Verdict::Fail(witness) = &check.verdict else { return None };
        let explains = check.name == CheckSpec::Linearizable.name();
        let anomaly = (!explains).then(|| witness.anomaly.clone());
        Some(Wanted { check: check.name.clone(), anomaly })
    }
}

/// Event budget for a search over other random draws. Amounts to a few seconds.
const SEARCH_EVENTS: u64 = 4_000_000;
/// Event count above which a run is considered long, taking a sizable fraction of a second.
const LONG_EVENTS: u64 = 50_000;

/// Formats a failed check's result as the title of a generated scenario that reproduces it.
pub(crate) fn told(check: &CheckResult) -> String {
    shortened(&format!("{}: {}", check.name, check.detail), TITLE_MAX).into_owned()
}

/// Maximum length of a title, in characters.
const TITLE_MAX: usize = 160;

/// Validates a scenario that a search has modified. Returns the error message if it is invalid.
pub(crate) fn invalid(scenario: &Scenario) -> Option<String> {
    match catch(|| assemble::validate(scenario)) {
        Ok(valid) => valid
            .err()
            .map(|wrong| format!("{}: {}", crate::paths::standard(&wrong.error.path), wrong.error.message)),
        Err(panic) => Some(format!("validation panics at {}", panic.result(&Record::default()).detail)),
    }
}

/// Runs modified scenarios and tests whether they reproduce a given failure.
pub(crate) struct Judge<'a> {
    pub(crate) seed: u64,
    pub(crate) wanted: Wanted,
    /// True if the check bounds an aggregate over all operations, such as a success rate. With only a few operations,
    /// such a check could fail without any bug.
    pub(crate) is_figure: bool,
    /// Event limit for each candidate run.
    pub(crate) events_max: u64,
    /// Event count of the smallest failing run so far.
    pub(crate) size: u64,
    pub(crate) runs: AtomicU64,
    pub(crate) stop: &'a AtomicBool,
}

impl<'a> Judge<'a> {
    /// Runs the scenario and targets the failure of `check`, or of the first failing check if `None`. Also returns the
    /// run's outcome.
    ///
    /// # Errors
    /// No check fails, or the named check does not fail.
    pub(crate) fn of(
        loaded: &Loaded,
        seed: u64,
        check: Option<&str>,
        stop: &'a AtomicBool,
    ) -> Result<(Judge<'a>, Outcome), String> {
        let outcome = attempt(loaded, seed);
        let failing = || outcome.checks.iter().filter(|own| own.verdict.is_fail());
        let wanted = failing().filter(|own| check.is_none_or(|name| own.name == name));
        let Some(wanted) = wanted.filter_map(Wanted::of).next() else {
            let names: Vec<&str> = failing().map(|own| own.name.as_str()).collect_vec();
            let all = || outcome.checks.iter().map(|own| own.name.as_str());
            return Err(match (check, names.as_slice()) {
                (Some(name), _) if !all().any(|own| own == name) => {
                    let near = nearest(name, all()).map(|own| format!("did you mean \"{own}\"?"));
                    let near = near.unwrap_or_else(|| format!("it has {}", all().collect_vec().join(", ")));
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
        let is_figure = loaded.scenario.judged().any(|spec| spec.name() == wanted.check && spec.is_figure());
        Ok((Judge { seed, wanted, is_figure, events_max, size, runs: AtomicU64::new(0), stop }, outcome))
    }

    /// Returns how many runs fit in the event budget for a search over random draws, between 1 and `most`.
    pub(crate) fn tries(&self, most: u64) -> u64 {
        (SEARCH_EVENTS / self.size.max(1)).clamp(1, most)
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
        if self.stop.load(Ordering::Relaxed) || invalid(scenario).is_some() {
            return false;
        }
        self.is_wanted(&self.outcome(scenario, seed))
    }

    /// Returns whether `outcome` contains the target failure.
    pub(crate) fn is_wanted(&self, outcome: &Outcome) -> bool {
        outcome.checks.iter().filter_map(Wanted::of).any(|own| own == self.wanted)
    }

    fn outcome(&self, scenario: &Scenario, seed: u64) -> Outcome {
        self.runs.fetch_add(1, Ordering::Relaxed);
        let mut limited = Loaded::bare(scenario.clone());
        limited.scenario.run.limits.events = Some(self.events_max);
        attempt(&limited, seed)
    }

    /// Runs `scenario` and returns its record, plus the messages that the network dropped or duplicated.
    pub(crate) fn observed(&self, scenario: &Scenario) -> (Record, Vec<Change>) {
        self.runs.fetch_add(1, Ordering::Relaxed);
        run_noting(&Loaded::bare(scenario.clone()), self.seed)
    }

    /// Returns the history indexes of the operations in the failure's witness.
    pub(crate) fn witnessed(&self, scenario: &Scenario) -> Vec<usize> {
        let checks = self.outcome(scenario, self.seed).checks;
        match checks.into_iter().find(|check| Wanted::of(check).as_ref() == Some(&self.wanted)) {
            Some(CheckResult { verdict: Verdict::Fail(witness), .. }) => witness.entries,
            _ => Vec::new(),
        }
    }

    /// Returns the time of the last event in the failure's witness.
    pub(crate) fn proven(&self, scenario: &Scenario) -> Option<Time> {
        self.proven_with(scenario, self.seed)
    }

    /// Like `proven`, but with the given seed. Returns `None` if that seed does not fail.
    pub(crate) fn proven_with(&self, scenario: &Scenario, seed: u64) -> Option<Time> {
        let outcome = self.outcome(scenario, seed);
        let entries = &outcome.record.history.entries;
        let failed = outcome.checks.iter().find(|check| Wanted::of(check).as_ref() == Some(&self.wanted))?;
        let Verdict::Fail(witness) = &failed.verdict else { return None };
        let ended = |place: &usize| {
            let entry = entries.get(*place)?;
            Some(if entry.completed == Time::NEVER { entry.invoked } else { entry.completed })
        };
        let violation = outcome.record.violation.as_ref().map(|violation| violation.at);
        witness.entries.iter().filter_map(ended).max().max(violation)
    }
}
