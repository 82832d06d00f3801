//! Keeps the smallest failing run that any step has seen, so that an interruption loses nothing.

use std::sync::{Mutex, MutexGuard, PoisonError};

use scenarios::format::capsule::Capsule;
use scenarios::format::schema::{Expect, Scenario};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::failure::oracle::{FailureOracle, failure_title};
use scenarios::runner::failure::{FailureId, Strictness};
use scenarios::runner::{Outcome, with_scenario_id};

use super::found::{Measure, Weight};
use super::{Shrunk, Size};

/// The smallest failing run of a shrink in progress.
#[derive(Debug, Default)]
pub struct SmallestSoFar(Mutex<Option<Kept>>);

#[derive(Clone, Debug)]
struct Kept {
    origin: Origin,
    scenario: Scenario,
    seed: u64,
    outcome: Outcome,
    weight: Weight,
    /// Number of runs up to the latest that failed.
    runs: u64,
    /// True until `take_new` returns this run.
    is_new: bool,
}

/// The facts about the original run that a result repeats.
#[derive(Clone, Debug)]
pub(super) struct Origin {
    name: String,
    target: FailureId,
    strictness: Strictness,
    measure: Measure,
    size: Size,
}

impl SmallestSoFar {
    /// Returns the smallest run as the result of an interrupted shrink, or `None` if the original run has not ended.
    #[must_use]
    pub fn get(&self) -> Option<Shrunk> {
        let kept = self.lock().clone();
        kept.map(Kept::into_result)
    }

    /// Like `get`, but returns each run only once.
    #[must_use]
    pub fn take_new(&self) -> Option<Shrunk> {
        let kept =
            self.lock().as_mut().and_then(|kept| std::mem::take(&mut kept.is_new).then(|| kept.clone()));
        kept.map(Kept::into_result)
    }

    /// Stores the original run.
    pub(super) fn begin(&self, origin: &Origin, scenario: &Scenario, seed: u64, outcome: &Outcome) {
        let weight = origin.measure.weight(scenario, outcome);
        let (origin, scenario, outcome) = (origin.clone(), scenario.clone(), outcome.clone());
        *self.lock() = Some(Kept { origin, scenario, seed, outcome, weight, runs: 0, is_new: true });
    }

    /// Stores a failing run if it is the smallest.
    pub(super) fn offer(&self, scenario: &Scenario, seed: u64, outcome: &Outcome, runs: u64) {
        let Some(kept) = &mut *self.lock() else { return };
        kept.runs = kept.runs.max(runs);
        let weight = kept.origin.measure.weight(scenario, outcome);
        // Of two equal runs, prefer the one without faults that are never injected.
        if (weight, scenario.faults.len()) < (kept.weight, kept.scenario.faults.len()) {
            (kept.scenario, kept.seed, kept.outcome) = (scenario.clone(), seed, outcome.clone());
            (kept.weight, kept.is_new) = (weight, true);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Option<Kept>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Kept {
    fn into_result(self) -> Shrunk {
        Shrunk { runs: self.runs, ..self.origin.result(self.scenario, self.seed, self.outcome) }
    }
}

impl Origin {
    pub(super) fn of(loaded: &ValidScenario, judge: &FailureOracle<'_>, outcome: &Outcome) -> Origin {
        let (name, target) = (loaded.name.clone(), judge.target.clone());
        Origin {
            name,
            target,
            strictness: judge.strictness,
            measure: Measure::of(judge),
            size: Size::of(outcome),
        }
    }

    /// Returns a failing run as the result of an interrupted shrink. Makes no run.
    pub(super) fn result(&self, mut scenario: Scenario, seed: u64, outcome: Outcome) -> Shrunk {
        // The original description may no longer match the shrunk scenario.
        if let Some(check) = self.target.find(&outcome, self.strictness) {
            scenario.description = failure_title(check);
        }
        scenario.expect = Expect::Holds;
        let loaded = ValidScenario::of(&self.name, scenario);
        let outcome = Outcome { record: with_scenario_id(&loaded, outcome.record), ..outcome };
        let (fingerprint, check) = (Some(outcome.record.fingerprint), self.target.check.clone());
        Shrunk {
            capsule: Capsule { loaded, seed, fingerprint, check: Some(check.clone()), build: None },
            check,
            before: self.size,
            after: Size::of(&outcome),
            outcome,
            survived: 0,
            runs: 0,
            is_stopped: true,
        }
    }
}
