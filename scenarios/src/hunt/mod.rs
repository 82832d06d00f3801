//! The hunt for rare failures: runs under random fault plans, guided by what earlier ones did.
//!
//! A round is a set of runs that depends on the earlier rounds alone, so the result is the same for any number of threads. Each of its
//! runs is made by a [`Strategy`]. [`exhaustive`] tries every run near another instead.

mod behaviour;
mod chaos;
pub mod exhaustive;
mod order;
pub mod part;
mod states;
mod strategy;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};

use checks::verdict::Verdict;
use serde::{Deserialize, Serialize};
use sim_core::lists::CollectVec as _;

use self::behaviour::Seen;
pub use self::behaviour::reached;
use self::chaos::Aims;
use self::states::States;
pub use self::strategy::Strategy;
use crate::assemble;
use crate::capsule::Capsule;
use crate::failure::{Wanted, told};
use crate::load::Loaded;
use crate::parallel::mapped;
use crate::run::{Outcome, RunOptions, run, run_watched};
use crate::schema::{CheckSpec, Expect, Scenario};

/// Runs of a round.
pub const ROUND: u64 = 48;
/// The most runs that others are made from.
const CORPUS_MAX: usize = 512;

/// A failure, found once or often.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Bug {
    /// The check that fails.
    pub check: String,
    /// What kind of violation it is.
    pub anomaly: String,
    /// What was found in the shortest run.
    pub detail: String,
    /// How many runs failed so.
    pub count: u64,
    /// The number of the first of them, from 1.
    pub first: u64,
    /// The run with the fewest events.
    #[serde(with = "part::as_text")]
    pub capsule: Capsule,
    events: u64,
}

/// What a hunt found.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Hunt {
    /// The seed of the first run.
    #[serde(rename = "from")]
    pub seed: u64,
    /// The failures, in the order in which they were found.
    pub bugs: Vec<Bug>,
    /// How many runs there were.
    pub runs: u64,
    /// How many different things runs did.
    pub behaviours: usize,
    /// The chance that the next run does something new.
    pub chance_of_new: f64,
    seen: Seen,
}

/// A run to be tried.
#[derive(Clone, Debug)]
struct Trial {
    scenario: Scenario,
    seed: u64,
}

/// Hunts in whole rounds until `goes_on` says no. The scenario's own faults stay in every run; only checks that hold under any faults
/// are judged. Runs are made by this strategy, or by all of them in turn.
pub fn hunt(
    loaded: &Loaded,
    by: Option<Strategy>,
    seed: u64,
    stop: &AtomicBool,
    goes_on: &mut dyn FnMut(&Hunt) -> bool,
) -> Result<Hunt, String> {
    let mut base = under_any_faults(loaded)?;
    let mut states = States::default();
    let first = run_watched(&Loaded::bare(base.clone()), seed, &mut states);
    let events_max = first.record.events.saturating_mul(4).max(50_000);
    base.run.limits.events = Some(events_max);
    let mut aims = Aims { duration: base.run.duration, ..Aims::default() };
    aims.see(&first, &states);
    let (mut found, mut corpus) = (Hunt { seed, ..Hunt::default() }, Vec::<Trial>::new());
    while goes_on(&found) && !stop.load(Ordering::Relaxed) {
        let trials: Vec<Trial> = (0..ROUND)
            .map(|place| {
                let by = by.unwrap_or_else(|| Strategy::of(place));
                by.trial(&base, &aims, &corpus, seed.wrapping_add(found.runs + place))
            })
            .collect_vec();
        let outcomes = mapped(&trials, |trial| trial.clone().run_watched());
        for (trial, outcome) in trials.into_iter().zip(outcomes) {
            found.runs += 1;
            let Some((outcome, states)) = outcome else { continue };
            aims.see(&outcome, &states);
            found.keep(&loaded.name, &trial, &outcome);
            if found.seen.add(behaviour::of(&outcome.record).into_iter().chain(states.seen).collect()) {
                corpus.push(trial);
            }
        }
        corpus.drain(..corpus.len().saturating_sub(CORPUS_MAX));
        (found.behaviours, found.chance_of_new) = (found.seen.count(), found.seen.chance_of_new());
    }
    Ok(found)
}

/// The scenario with the checks that hold under any faults.
fn under_any_faults(loaded: &Loaded) -> Result<Scenario, String> {
    let mut base = loaded.scenario.clone();
    base.checks.retain(holds_under_any_faults);
    base.shows.clear();
    base.expect = Expect::Holds;
    if base.checks.is_empty() {
        return Err("this scenario has no check that must hold under any faults: add Linearizable, Invariants or another \
                    check of what clients are told"
            .into());
    }
    Ok(base)
}

/// Whether a hunt judges this check of a scenario: it must hold under any faults.
#[must_use]
pub fn judges(loaded: &Loaded, check: &str) -> bool {
    loaded.scenario.checks.iter().any(|own| own.name() == check && holds_under_any_faults(own))
}

impl Trial {
    /// `None` for a scenario that cannot run, and for a run that panics.
    fn run(self) -> Option<Outcome> {
        assemble::validate(&self.scenario).ok()?;
        let attempt = || run(&Loaded::bare(self.scenario), self.seed, &RunOptions::default());
        catch_unwind(AssertUnwindSafe(attempt)).ok()
    }

    /// The same with the states that the run went through.
    fn run_watched(self) -> Option<(Outcome, States)> {
        assemble::validate(&self.scenario).ok()?;
        let attempt = || {
            let mut states = States::default();
            let outcome = run_watched(&Loaded::bare(self.scenario), self.seed, &mut states);
            (outcome, states)
        };
        catch_unwind(AssertUnwindSafe(attempt)).ok()
    }
}

impl Aims {
    /// Remembers the names that a run showed.
    fn see(&mut self, outcome: &Outcome, states: &States) {
        for kind in &states.kinds {
            if !self.messages.iter().any(|known| known == kind) {
                self.messages.push((*kind).to_string());
            }
        }
        for change in &outcome.record.statuses {
            if !self.roles.contains(&change.role) {
                self.roles.push(change.role.clone());
            }
        }
        if self.nodes.is_empty() {
            self.nodes = outcome.record.nodes.iter().map(|node| node.name.clone()).collect_vec();
        }
        for name in outcome.record.marks.keys() {
            if !self.marks.contains(name) {
                self.marks.push(name.clone());
            }
        }
    }
}

impl Bug {
    /// The events of the shortest run.
    #[must_use]
    pub fn events(&self) -> u64 {
        self.events
    }
}

impl Hunt {
    /// Adds the failures of a run to those of their kind.
    fn keep(&mut self, name: &str, trial: &Trial, outcome: &Outcome) {
        for check in outcome.checks.iter().filter(|check| Wanted::of(check).is_some()) {
            let Verdict::Fail(witness) = &check.verdict else { continue };
            let events = outcome.record.events;
            let known =
                self.bugs.iter().position(|bug| bug.check == check.name && bug.anomaly == witness.anomaly);
            if let Some(bug) = known.map(|place| &mut self.bugs[place]) {
                bug.count += 1;
                if bug.events <= events {
                    continue;
                }
            }
            let mut scenario = trial.scenario.clone();
            scenario.run.limits = Default::default();
            // With other faults, the scenario's own title may be wrong.
            scenario.about = told(check);
            scenario.expect = Expect::Violates {
                check: check.name.clone(),
                share: (crate::units::Ratio::ZERO, crate::units::Ratio::ONE),
            };
            let capsule = Capsule {
                loaded: Loaded::of(name, scenario),
                seed: trial.seed,
                fingerprint: Some(outcome.record.fingerprint),
                check: Some(check.name.clone()),
                build: None,
            };
            let (count, first) =
                known.map_or((1, self.runs), |place| (self.bugs[place].count, self.bugs[place].first));
            let anomaly = witness.anomaly.clone();
            let bug = Bug {
                check: check.name.clone(),
                anomaly,
                detail: check.detail.clone(),
                count,
                first,
                capsule,
                events,
            };
            match known {
                Some(place) => self.bugs[place] = bug,
                None => self.bugs.push(bug),
            }
        }
    }
}

/// Whether a check must hold whatever faults strike, unlike one of availability or speed.
fn holds_under_any_faults(check: &CheckSpec) -> bool {
    if let CheckSpec::Own(own) = check {
        return own.is_safety();
    }
    let is_of_marks = matches!(
        check,
        CheckSpec::Count(..) | CheckSpec::Steady(_) | CheckSpec::Reaches(_) | CheckSpec::Sometimes(_)
    );
    !check.is_figure() && !is_of_marks
}
