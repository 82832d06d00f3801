//! Decides whether the bug of a saved run is still there.
//!
//! A saved run fails by its exact timing, so almost any change to the system can make it pass. A pass therefore counts
//! only after a search of the runs near it. The search depends on the capsule and the model alone.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use scenarios::format::capsule::Capsule;
use scenarios::format::limits;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::deadlines::count_from_last_fault;
use scenarios::runner::failure::oracle::{failure_title, validation_error};
use scenarios::runner::parallel::{par_filter, par_find_first};
use scenarios::runner::{CheckResult, Outcome, attempt};

use super::Failure;
use super::saved_run::{Pass, judge, rerun};
use super::variants::{reseeded, variant};
use crate::safety::judges;

/// Minimum and maximum number of nearby runs.
const RUNS: (u64, u64) = (16, 2_000);
/// The maximum for programs and servers, whose runs take seconds.
const EXTERNAL_RUNS_MAX: u64 = 64;
/// Number of events to spend on nearby runs. A long run therefore has fewer.
const EVENTS: u64 = 2_000_000;
/// A nearby run ends without a verdict at this multiple of the saved run's events, or at `EVENTS_PER_RUN_MIN`.
const GROWTH_MAX: u64 = 8;
const EVENTS_PER_RUN_MIN: u64 = 10_000;
/// An inconclusive capsule is stale unless at least one in this many nearby runs is conclusive.
const CONCLUSIVE_ONE_IN: u64 = 100;

/// The state of a saved run's bug.
#[derive(Clone, Debug)]
pub enum Recheck {
    /// The saved run fails.
    Fails(Failure),
    /// The saved run passes, but the run of this capsule fails in the same way.
    FailsNearby(Box<Capsule>, Failure),
    /// The saved run and the runs near it do not test the bug any more, for these reasons.
    Stale(Vec<String>),
    /// The saved run has another fingerprint. It passes, and so do this many runs near it. Either the bug is fixed, or
    /// it is out of the search's reach.
    Moved(u64),
    /// The saved run passes with its fingerprint. Or the capsule has none, and the runs near it pass too.
    Passes,
}

/// Replays the capsule and returns its failure, if any. If the capsule names a check, only that check or a panic
/// counts as a failure.
#[must_use]
pub fn failure_of(capsule: &Capsule) -> Option<Failure> {
    judge(capsule, &capsule.loaded, rerun(capsule)).err()
}

/// Replays the capsule. If the run passes without the capsule's fingerprint, searches the runs near it.
#[must_use]
pub fn recheck(capsule: &Capsule) -> Recheck {
    recheck_until(capsule, &|| false).expect("only a stop leaves it open")
}

/// Searches the runs near a capsule's, whose own run now passes with `outcome`. Other checks count too, because a
/// wrong fix can trade one failure for another.
pub(super) fn confirm_pass(capsule: &Capsule, outcome: &Outcome) -> Recheck {
    let nearby = Nearby { has_all_checks: true, ..Nearby::of(capsule, outcome) };
    let doubts = judge(capsule, &capsule.loaded, outcome.clone()).map_or(Vec::new(), |pass| pass.doubts);
    nearby.conclude(doubts, &|| false).expect("only a stop leaves it open")
}

/// Like [`recheck`], but returns `None` if `is_over` ends the search before it finds a failure.
pub(super) fn recheck_until(capsule: &Capsule, is_over: &(dyn Fn() -> bool + Sync)) -> Option<Recheck> {
    let outcome = rerun(capsule);
    let is_same = capsule.fingerprint == Some(outcome.record.fingerprint);
    let nearby = Nearby::of(capsule, &outcome);
    let doubts = match judge(capsule, &capsule.loaded, outcome) {
        Ok(pass) => pass.doubts,
        Err(failure) => return Some(Recheck::Fails(failure)),
    };
    if is_same {
        return Some(if doubts.is_empty() { Recheck::Passes } else { Recheck::Stale(doubts) });
    }
    Some(match nearby.conclude(doubts, is_over)? {
        Recheck::Moved(_) if capsule.fingerprint.is_none() => Recheck::Passes,
        state => state,
    })
}

/// Returns how many of the runs near the capsule's fail, and how many there are. The more fail, the larger a change
/// its regression test survives.
#[must_use]
pub fn failing_nearby(capsule: &Capsule) -> (u64, u64) {
    let nearby = Nearby::of(capsule, &attempt(&capsule.loaded, capsule.seed));
    let fails = |number: &u64| nearby.run(*number).is_some_and(|result| result.is_err());
    (par_filter(nearby.numbers(), fails).len() as u64, nearby.runs)
}

/// The runs near a saved run, numbered from 1.
struct Nearby<'a> {
    saved: &'a Capsule,
    runs: u64,
    events_max: u64,
    /// False for a check such as availability, which a longer fault can break in a sound system. Only the seed varies.
    varies_timing: bool,
    /// Whether a run must also pass the checks that the capsule does not name.
    has_all_checks: bool,
}

impl<'a> Nearby<'a> {
    /// `outcome` is of the saved run, as it goes now.
    fn of(saved: &'a Capsule, outcome: &Outcome) -> Nearby<'a> {
        let events = outcome.record.events.max(1);
        let runs_max =
            if saved.loaded.scenario.model.external().is_some() { EXTERNAL_RUNS_MAX } else { RUNS.1 };
        Nearby {
            saved,
            runs: (EVENTS / events).clamp(RUNS.0, runs_max),
            events_max: events.saturating_mul(GROWTH_MAX).max(EVENTS_PER_RUN_MIN),
            varies_timing: saved.check.as_ref().is_some_and(|check| judges(&saved.loaded, check)),
            has_all_checks: false,
        }
    }

    fn numbers(&self) -> Vec<u64> {
        (1..=self.runs).collect()
    }

    fn scenario_and_seed(&self, number: u64) -> (Scenario, u64) {
        let (scenario, seed) = (&self.saved.loaded.scenario, self.saved.seed);
        if self.varies_timing {
            variant(scenario, seed, number)
        } else {
            reseeded(scenario.clone(), seed, number)
        }
    }

    fn judge(&self, loaded: &ValidScenario, outcome: Outcome) -> Result<Pass, Failure> {
        if self.has_all_checks {
            if outcome.checks.iter().any(|check| self.is_failure(check)) {
                return Err(Failure::Check(Box::new(outcome)));
            }
            if let Some(failed) = outcome.checks.iter().find(|check| check.verdict.is_fail()) {
                let doubts = vec![format!("{}: {}", failed.name, failed.detail)];
                return Ok(Pass { has_verdict: false, fails_otherwise: true, doubts });
            }
        }
        judge(self.saved, loaded, outcome)
    }

    /// Returns whether a check fails for another reason than the search's own changes.
    fn is_failure(&self, check: &CheckResult) -> bool {
        check.verdict.is_fail() && (!self.varies_timing || judges(&self.saved.loaded, &check.name))
    }

    /// Judges one run like [`judge`]. Returns `None` if it is invalid.
    fn run(&self, number: u64) -> Option<Result<Pass, Failure>> {
        let (mut scenario, seed) = self.scenario_and_seed(number);
        if validation_error(&scenario).is_some() {
            return None;
        }
        let limit = &mut scenario.run.limits.events;
        *limit = Some(limit.map_or(self.events_max, |own| own.min(self.events_max)));
        let loaded = ValidScenario::bare(scenario);
        let mut outcome = attempt(&loaded, seed);
        // A fault that now ends later must not make a sound system miss a deadline.
        count_from_last_fault(&loaded.scenario, &mut outcome);
        if let Some(limit) = outcome.checks.iter().find(|check| check.name == limits::CHECK) {
            return Some(Ok(Pass::without_verdict(limit.detail.clone())));
        }
        Some(self.judge(&loaded, outcome))
    }

    /// Searches the runs, and judges a saved run that has passed with these `doubts`. Returns `None` if `is_over` ends the
    /// search before it finds a failure.
    fn conclude(&self, doubts: Vec<String>, is_over: &(dyn Fn() -> bool + Sync)) -> Option<Recheck> {
        let (passes, is_cut) = (Mutex::new(Vec::new()), AtomicBool::new(false));
        let fails = |number: &u64| {
            if is_over() {
                is_cut.store(true, Ordering::Relaxed);
                return false;
            }
            let Some(result) = self.run(*number) else { return false };
            result.map(|pass| passes.lock().map(|mut passes| passes.push((*number, pass)))).is_err()
        };
        if let Some(number) = par_find_first(self.numbers(), fails) {
            return Some(match self.capsule(number) {
                Some((capsule, failure)) => Recheck::FailsNearby(Box::new(capsule), failure),
                None => Recheck::Stale(vec!["a nearby run failed, and then passed".into()]),
            });
        }
        let mut passes = passes.into_inner().unwrap_or_default();
        passes.sort_by_key(|(number, _)| *number);
        let passes = Vec::from_iter(passes.into_iter().map(|(_, pass)| pass));
        (!is_cut.into_inner()).then(|| weigh(&passes, doubts))
    }

    /// Repeats a failing run without the search's limit, and returns its capsule.
    fn capsule(&self, number: u64) -> Option<(Capsule, Failure)> {
        let (mut scenario, seed) = self.scenario_and_seed(number);
        let loaded = ValidScenario::bare(scenario.clone());
        let outcome = attempt(&loaded, seed);
        let (fingerprint, mut check) = (Some(outcome.record.fingerprint), self.saved.check.clone());
        // The saved description is of another run.
        let failed = outcome.checks.iter().filter(|result| self.is_failure(result));
        if let Some(failed) = failed.min_by_key(|result| Some(&result.name) != check.as_ref()) {
            scenario.description = failure_title(failed);
            if self.has_all_checks {
                check = Some(failed.name.clone());
            }
        }
        let failure = self.judge(&loaded, outcome).err()?;
        let loaded =
            ValidScenario { seed: Some(seed), ..ValidScenario::of(&self.saved.loaded.name, scenario) };
        Some((Capsule { loaded, seed, fingerprint, check, build: None }, failure))
    }
}

/// Judges a saved run that has passed with these `doubts`, by the runs near it. None of them has its failure.
fn weigh(passes: &[Pass], doubts: Vec<String>) -> Recheck {
    let count = |has: fn(&Pass) -> bool| passes.iter().filter(|pass| has(pass)).count() as u64;
    let (runs, judged) = (passes.len() as u64, count(|pass| pass.has_verdict));
    if !doubts.is_empty() && count(|pass| pass.doubts.is_empty()) * CONCLUSIVE_ONE_IN < runs.max(1) {
        return Recheck::Stale(doubts);
    }
    if 2 * judged > runs {
        return Recheck::Moved(judged);
    }
    let failing = match count(|pass| pass.fails_otherwise) {
        0 => String::new(),
        failing => format!(", and {failing} fail another check"),
    };
    let example = passes.iter().find(|pass| !pass.has_verdict).and_then(|pass| pass.doubts.first());
    let example = example.map_or(String::new(), |reason| format!(" ({reason})"));
    Recheck::Stale(vec![format!("only {judged} of {runs} nearby runs pass{failing}{example}")])
}
