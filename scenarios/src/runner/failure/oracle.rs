//! Tests whether modified scenarios reproduce one failure.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use checks::verdict::Verdict;
use sim_core::Time;
use sim_core::faults::intervention::Change;
use sim_core::records::Record;

use super::{FailureId, Strictness};
use crate::format::check_name;
use crate::format::schema::{CheckSpec, Scenario};
use crate::format::validated::ValidScenario;
use crate::format::world_config;
use crate::runner::deadlines::count_from_last_fault;
use crate::runner::panics::{self, catch};
use crate::runner::verdicts::CheckResult;
use crate::runner::{Outcome, Panics, RunRequest, attempt};
use crate::syntax::nearest;

/// The anomaly of a history that is not linearizable in any of the ways that have a name.
const UNNAMED_ANOMALY: &str = "not linearizable";

/// Total number of events to spend on retrying a scenario with other random draws. That many take a few seconds.
const SEARCH_EVENTS: u64 = 4_000_000;
/// Event count above which a run is considered long, taking a sizable fraction of a second.
const LONG_EVENTS: u64 = 50_000;

/// Formats a failed check's result as the title of a generated scenario that reproduces it.
pub fn failure_title(check: &CheckResult) -> String {
    files::shortened(&format!("{}: {}", check.name, check.detail), TITLE_MAX)
}

/// Maximum length of a title, in characters.
const TITLE_MAX: usize = 160;

/// Validates a scenario that a search has modified. Returns the error message if it is invalid.
pub fn validation_error(scenario: &Scenario) -> Option<String> {
    match catch(|| world_config::validate(scenario)) {
        Ok(valid) => valid.err().map(|wrong| format!("{}: {}", wrong.error.path, wrong.error.message)),
        Err(panic) => Some(format!("validation panics at {}", panic.result(&Record::default()).detail)),
    }
}

/// A function that receives a scenario, its seed, its outcome and the number of runs so far.
pub(crate) type Listener<'a> = dyn Fn(&Scenario, u64, &Outcome, u64) + Sync + 'a;

/// Runs modified scenarios and tests whether they reproduce a given failure.
pub struct FailureOracle<'a> {
    pub seed: u64,
    pub target: FailureId,
    /// By default, any anomaly of a history that is not linearizable counts as the target. Other checks must report the
    /// target's anomaly.
    pub strictness: Strictness,
    /// True if the check bounds an aggregate over all operations, such as a success rate. With only a few operations,
    /// such a check could fail without any bug.
    pub is_aggregate: bool,
    /// True if a correct system passes the check under any faults, so that a search may add some.
    pub is_safety: bool,
    /// True if the nodes are processes, so that a search can afford hundreds of runs at most.
    pub is_costly: bool,
    /// True if a check's deadline also counts from the last fault. See [`FailureOracle::keep_clear_of_faults`].
    pub is_clear_of_faults: bool,
    /// Event limit for each candidate run.
    pub events_max: u64,
    /// Event count of the smallest failing run so far.
    pub size: u64,
    pub runs: AtomicU64,
    pub stop: &'a AtomicBool,
    /// Called for each run that reproduces the failure, on the thread that made the run.
    pub on_reproduced: Option<&'a Listener<'a>>,
}

impl<'a> FailureOracle<'a> {
    /// Runs the scenario and targets the failure of `check`, or of the first failing check if `None`. Also returns the
    /// run's outcome.
    ///
    /// # Errors
    /// No check fails, or the named check does not fail.
    pub fn of(
        loaded: &ValidScenario,
        seed: u64,
        check: Option<&str>,
        stop: &'a AtomicBool,
    ) -> Result<(FailureOracle<'a>, Outcome), String> {
        if let Some(reason) = loaded.scenario.model.external().and_then(|model| model.unrepeatable()) {
            return Err(format!(
                "this needs runs that repeat, but the programs run on the wall clock: {reason}"
            ));
        }
        let check = check.map(check_name::current);
        let outcome = attempt(loaded, seed);
        let failing = || outcome.checks.iter().filter(|item| item.verdict.is_fail());
        let wanted = failing().filter(|item| check.is_none_or(|name| item.name == name));
        let Some(wanted) = wanted.filter_map(FailureId::of).next() else {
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
                _ if let Some(error) = outcome.caveats.iter().find(|own| own.is_policy_error()) => {
                    format!("seed {seed} has no verdict: {error}")
                }
                _ => format!(
                    "no check fails with seed {seed}; `squall explore` finds seeds that fail, and `squall hunt` faults that make \
                     it fail{}",
                    outcome.caveats.iter().map(|caveat| format!("\ncaveat: {caveat}")).collect::<String>()
                ),
            });
        };
        let size = outcome.record.events;
        let events_max = size.saturating_mul(2).max(10_000);
        let is_figure =
            loaded.scenario.all_checks().any(|spec| spec.name() == wanted.check && spec.is_aggregate());
        let is_target_safety =
            |spec: &CheckSpec| spec.name() == wanted.check && spec.holds_under_any_faults();
        let is_safety = wanted.check == panics::CHECK || loaded.scenario.checks.iter().any(is_target_safety);
        let is_linearizability = wanted.check == CheckSpec::Linearizable.name();
        Ok((
            FailureOracle {
                seed,
                target: wanted,
                strictness: if is_linearizability { Strictness::Check } else { Strictness::Anomaly },
                is_aggregate: is_figure,
                is_safety,
                is_costly: loaded.scenario.model.external().is_some(),
                is_clear_of_faults: false,
                events_max,
                size,
                runs: AtomicU64::new(0),
                stop,
                on_reproduced: None,
            },
            outcome,
        ))
    }

    /// Requires the target's anomaly even for linearizability, if it has a name, such as a stale read.
    pub fn require_named_anomaly(&mut self) {
        if self.target.anomaly != UNNAMED_ANOMALY {
            self.strictness = Strictness::Anomaly;
        }
    }

    /// If the failure of `outcome` remains after its faults have ended, requires that of every run. Otherwise a longer
    /// fault or an earlier read could turn it into a missed deadline that a correct system shows too.
    pub fn keep_clear_of_faults(&mut self, scenario: &Scenario, outcome: &Outcome) {
        let mut recounted = outcome.clone();
        count_from_last_fault(scenario, &mut recounted);
        self.is_clear_of_faults = self.is_reproduced(&recounted);
    }

    /// Returns how many runs fit in `SEARCH_EVENTS`, clamped between 1 and `max_runs`.
    pub fn run_budget(&self, max_runs: u64) -> u64 {
        (SEARCH_EVENTS / self.size.max(1)).clamp(1, max_runs)
    }

    /// Returns whether runs are so slow that only the most effective shrinking steps are worthwhile.
    pub fn is_long(&self) -> bool {
        self.size > LONG_EVENTS
    }

    /// Returns whether `scenario` is valid and reproduces the failure. Always false once the search is interrupted.
    pub fn fails(&self, scenario: &Scenario) -> bool {
        self.fails_with(scenario, self.seed)
    }

    /// Like `fails`, but with the given seed.
    pub fn fails_with(&self, scenario: &Scenario, seed: u64) -> bool {
        self.outcome(scenario, seed, self.events_max).is_some_and(|outcome| self.is_reproduced(&outcome))
    }

    /// Returns whether the search is interrupted.
    pub fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Returns the result of the check that has the target failure in `outcome`.
    pub fn find<'o>(&self, outcome: &'o Outcome) -> Option<&'o CheckResult> {
        self.target.find(outcome, self.strictness)
    }

    /// Returns whether `outcome` contains the target failure.
    pub fn is_reproduced(&self, outcome: &Outcome) -> bool {
        self.find(outcome).is_some()
    }

    /// Runs `scenario` for at most `events_max` events. Returns `None` if it is invalid or the search is interrupted.
    pub fn outcome(&self, scenario: &Scenario, seed: u64, events_max: u64) -> Option<Outcome> {
        if self.is_stopped() || validation_error(scenario).is_some() {
            return None;
        }
        let runs = self.runs.fetch_add(1, Ordering::Relaxed) + 1;
        let mut limited = ValidScenario::bare(scenario.clone());
        let limit = &mut limited.scenario.run.limits.events;
        *limit = Some(limit.map_or(events_max, |own| own.min(events_max)));
        let mut outcome = attempt(&limited, seed);
        if self.is_clear_of_faults {
            count_from_last_fault(scenario, &mut outcome);
        }
        if let Some(listener) = self.on_reproduced.filter(|_| self.is_reproduced(&outcome)) {
            listener(scenario, seed, &outcome, runs);
        }
        Some(outcome)
    }

    /// Runs `scenario` and returns its record, plus the messages that the network dropped or duplicated.
    pub fn run_with_changes(&self, scenario: &Scenario) -> (Record, Vec<Change>) {
        self.runs.fetch_add(1, Ordering::Relaxed);
        let loaded = ValidScenario::bare(scenario.clone());
        let mut run = RunRequest::new(&loaded, self.seed).panics(Panics::Record).start();
        run.note_messages();
        run.advance(Time::NEVER);
        let changes = run.world().noted_messages();
        (run.into_world().into_record(), changes)
    }

    /// Returns the history indexes of the operations that demonstrate the failure (its witness).
    pub fn witness_entries<'o>(&self, outcome: &'o Outcome) -> &'o [usize] {
        match self.find(outcome) {
            Some(CheckResult { verdict: Verdict::Fail(witness), .. }) => &witness.entries,
            _ => &[],
        }
    }

    /// Runs `scenario` and returns the time of the last event in the failure's witness.
    pub fn failure_time(&self, scenario: &Scenario) -> Option<Time> {
        self.failure_time_in(&self.outcome(scenario, self.seed, self.events_max)?)
    }

    /// Like `failure_time`, for a finished run. Returns `None` if it does not fail, or not at a specific time.
    pub fn failure_time_in(&self, outcome: &Outcome) -> Option<Time> {
        self.find(outcome)?;
        let ended = |index: &usize| {
            let entry = outcome.record.history.entries.get(*index)?;
            Some(if entry.completed == Time::NEVER { entry.invoked } else { entry.completed })
        };
        let violation = outcome.record.violation.as_ref().map(|violation| violation.at);
        self.witness_entries(outcome).iter().filter_map(ended).max().max(violation)
    }
}
