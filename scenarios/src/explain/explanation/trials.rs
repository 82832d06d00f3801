//! Tests whether a failure needs a fact, by changing that one thing in the failing run.
//!
//! Any change shifts the timing of a run, and a shift alone can make it pass. A failure therefore counts as gone only
//! if it also stays away with other random draws from the change on.

use std::cell::{Cell, RefCell};

use sim_core::__private::{Change, Entity, Fault, FaultKind, PlannedFault, Record};
use sim_core::{SimDuration, Time};

use super::failure::{Failure, TrialResult};
use crate::format::schema::Scenario;
use crate::format::validated::ValidScenario;
use crate::runner::determinism::is_repeatable;
use crate::runner::failure_predicate::validation_error;
use crate::runner::{Outcome, attempt};
use crate::search::shrink::materialize::{injected_fault, pin_ids};

/// Number of events that cost as much as starting a process.
const EVENTS_PER_PROCESS: u64 = 600;
/// Number of runs with other random draws in which a failure must stay away, and in which it may show to be likely.
const RESEEDS: u64 = 2;
const CONTROLS: u64 = 5;
/// The factor by which a changed setting may lengthen a run.
const GROWTH_MAX: u64 = 8;

/// The runs that a story may make to test its claims, and their events in all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Budget {
    pub trials: u64,
    pub events: u64,
}

/// The failing run with one change.
#[derive(Clone, Debug)]
pub struct Trial {
    /// The change as a condition: "Without the fault at 2.000 s (n0 is paused)".
    pub change: String,
    /// The scenario before the change. It gives the failing run's history.
    pub base: Scenario,
    pub scenario: Scenario,
    pub result: TrialResult,
}

/// The result of a trial, with its index and its sentence if it took place.
pub struct Tested {
    pub result: TrialResult,
    pub claim: Option<(usize, String)>,
}

pub struct Trials<'a> {
    /// The failing scenario, in which each fault has an id.
    pub base: Scenario,
    pub failure: Failure,
    pub log: RefCell<Vec<Trial>>,
    pub spent: Cell<Budget>,
    pub is_exhausted: Cell<bool>,
    record: &'a Record,
    budget: Budget,
    goes_on: &'a dyn Fn(Budget) -> bool,
    /// The scenarios that have been compared with the failing run, each with whether it gives the same history.
    controls: RefCell<Vec<(Scenario, bool)>>,
}

impl Budget {
    /// Returns the default, which takes some seconds. An event of a process costs far more than that of a model.
    #[must_use]
    pub fn of(scenario: &Scenario) -> Budget {
        Budget { trials: 200, events: if scenario.model.external().is_some() { 100_000 } else { 2_000_000 } }
    }
}

impl Tested {
    pub const NOT: Tested = Tested { result: TrialResult::Unknown, claim: None };

    pub fn cures(&self) -> bool {
        matches!(self.result, TrialResult::Gone | TrialResult::Elsewhere)
    }

    /// Returns whether the trial speaks against the fact.
    pub fn refutes(&self) -> bool {
        matches!(self.result, TrialResult::Remains | TrialResult::Shifted)
    }

    /// Returns whether the check still fails, in whatever way.
    pub fn fails(&self) -> bool {
        !matches!(self.result, TrialResult::Gone | TrialResult::Unknown)
    }
}

impl<'a> Trials<'a> {
    pub fn new(
        scenario: &Scenario,
        record: &'a Record,
        failure: Failure,
        budget: Budget,
        goes_on: &'a dyn Fn(Budget) -> bool,
    ) -> Trials<'a> {
        let (mut base, (log, spent, is_exhausted, controls)) = (scenario.clone(), Default::default());
        pin_ids(&mut base.faults);
        Trials { base, failure, log, spent, is_exhausted, record, budget, goes_on, controls }
    }

    /// Returns the fault of the plan behind the record's fault at `injection`. `None` for an intervention.
    pub fn planned(&self, injection: usize) -> Option<&Fault> {
        self.base.faults.get(self.record.faults[injection].line).map(|line| &line.fault)
    }

    pub fn intervention(&self, injection: usize) -> Option<&Change> {
        self.base.changes.get(self.record.faults[injection].line.checked_sub(self.base.faults.len())?)
    }

    /// Returns all injections of the fault behind `injection`.
    pub fn series(&self, injection: usize) -> Vec<usize> {
        let faults = &self.record.faults;
        (0..faults.len()).filter(|index| faults[*index].line == faults[injection].line).collect()
    }

    /// Returns a scenario with the failing run's history in which `injection` is a fault of its own, and that fault's index.
    pub fn separated(&self, injection: usize) -> Option<(Scenario, usize)> {
        let (mut scenario, line, series) =
            (self.base.clone(), self.record.faults[injection].line, self.series(injection));
        if series.len() == 1 {
            return Some((scenario, line));
        }
        let (mut id, mut own) = (scenario.fault_ids().into_iter().max()?, None);
        remove_line(&mut scenario, line);
        for index in series {
            let Some(fault) = injected_fault(&self.base, self.record, index) else { continue };
            own = own.or((index == injection).then_some(scenario.faults.len()));
            id = id.wrapping_add(1);
            scenario.faults.push(PlannedFault { id: Some(id), ..fault });
        }
        self.repeats(&scenario).then_some(scenario).zip(own)
    }

    /// Returns whether a scenario gives the failing run's history, violation and partitions.
    pub fn repeats(&self, scenario: &Scenario) -> bool {
        if let Some((_, known)) = self.controls.borrow().iter().find(|(other, _)| other == scenario) {
            return *known;
        }
        let cuts = |record: &Record| {
            let own = record.faults.iter().filter(|own| own.fault == FaultKind::Partition);
            Vec::from_iter(own.map(|own| (own.at, own.detail.clone())))
        };
        let is_same = self.run(scenario).is_some_and(|Outcome { record, .. }| {
            (&record.history, &record.violation) == (&self.record.history, &self.record.violation)
                && cuts(&record) == cuts(self.record)
        });
        self.controls.borrow_mut().push((scenario.clone(), is_same));
        is_same
    }

    /// Tests a change to the failing scenario that takes effect at `from`.
    pub fn with(&self, condition: &str, from: Time, edit: &dyn Fn(&mut Scenario)) -> Tested {
        self.on(&self.base, [condition; 2], from, edit)
    }

    /// Tests a change to `base`. The first wording of the change follows a finding, and the second stands alone.
    pub fn on(
        &self,
        base: &Scenario,
        [condition, change]: [&str; 2],
        from: Time,
        edit: &dyn Fn(&mut Scenario),
    ) -> Tested {
        let mut scenario = base.clone();
        edit(&mut scenario);
        let known = self.log.borrow().iter().position(|trial| trial.scenario == scenario);
        if known.is_none() {
            let Some(result) = (scenario != *base).then(|| self.result(&scenario, from)).flatten() else {
                return Tested::NOT;
            };
            self.log.borrow_mut().push(Trial { change: change.into(), base: base.clone(), scenario, result });
        }
        let index = known.unwrap_or(self.log.borrow().len() - 1);
        let Trial { result, change: ref first, .. } = self.log.borrow()[index];
        let condition = if first == change { condition } else { first };
        Tested { result, claim: Some((index, format!("{condition}, {}", self.failure.phrase(result)))) }
    }

    fn result(&self, scenario: &Scenario, from: Time) -> Option<TrialResult> {
        let result = self.fate(scenario, from, 0)?;
        for round in (1..=RESEEDS).filter(|_| result == TrialResult::Gone) {
            if !matches!(self.fate(scenario, from, round)?, TrialResult::Gone | TrialResult::Unknown) {
                return Some(TrialResult::Shifted);
            }
        }
        Some(result)
    }

    /// Returns whether the unchanged run also fails the check with some other random draws after a time. If it does not,
    /// any earlier change is likely to make it pass.
    pub fn is_likely_after(&self, time: Time) -> bool {
        self.recurs(time, 1)
    }

    /// Returns whether a change decides the check under other random draws too: most runs fail without it, and none with it.
    pub fn is_decisive(&self, tested: &Tested, from: Time) -> bool {
        let Some((index, _)) = tested.claim else { return false };
        let stays_away =
            |round| self.fate(&self.log.borrow()[index].scenario, from, round) == Some(TrialResult::Gone);
        self.recurs(from, CONTROLS.div_ceil(2) as usize) && (RESEEDS + 1..=CONTROLS).all(stays_away)
    }

    fn recurs(&self, time: Time, count: usize) -> bool {
        let fates = (1..=CONTROLS).map_while(|round| self.fate(&self.base, time + SimDuration(1), round));
        fates
            .filter(|fate| !matches!(fate, TrialResult::Gone | TrialResult::Unknown))
            .nth(count - 1)
            .is_some()
    }

    /// Returns whether a scenario ends the failure and still serves its clients. A system that rejects most requests has a
    /// low latency and loses nothing.
    pub fn is_remedy(&self, scenario: &Scenario) -> bool {
        let (mut limited, served) = (scenario.clone(), |record: &Record| {
            record.history.entries.iter().filter(|entry| entry.is_ok()).count()
        });
        limited.run.limits.events = Some(self.record.events.saturating_mul(GROWTH_MAX));
        self.run(&limited).is_some_and(|outcome| {
            self.failure.fate_in(scenario, &outcome) == TrialResult::Gone
                && served(&outcome.record) * 20 >= served(self.record) * 19
        })
    }

    /// Returns whether a scenario still has this very failure.
    pub fn keeps_failure(&self, scenario: &Scenario) -> bool {
        self.fate(scenario, Time::ZERO, 0) == Some(TrialResult::Remains)
    }

    pub fn has_budget(&self) -> bool {
        !self.is_exhausted.get() && self.budget.trials > 0
    }

    /// Runs with the random draws of a round from a time on. Round 0 has the run's own.
    fn fate(&self, scenario: &Scenario, from: Time, round: u64) -> Option<TrialResult> {
        let (mut scenario, from, seed) =
            (scenario.clone(), SimDuration(from.0), self.record.seed.wrapping_add(round));
        scenario.changes.extend((round > 0).then_some(Change::Reseed { entity: Entity::All, from, seed }));
        Some(self.failure.fate_in(&scenario, &self.run(&scenario)?))
    }

    /// Returns `None` if the scenario is invalid or runs on the wall clock, or if the budget does not allow the run.
    fn run(&self, scenario: &Scenario) -> Option<Outcome> {
        if !is_repeatable(scenario) || validation_error(scenario).is_some() {
            return None;
        }
        let Budget { trials, mut events } = self.spent.get();
        events +=
            scenario.model.external().map_or(0, |_| EVENTS_PER_PROCESS * u64::from(self.record.own_nodes()));
        let left = self.budget.events.saturating_sub(events);
        if trials < self.budget.trials && left > self.record.events && (self.goes_on)(self.spent.get()) {
            let mut limited = ValidScenario::bare(scenario.clone());
            limited.scenario.run.limits.events = Some(scenario.run.limits.events.unwrap_or(left).min(left));
            let outcome = attempt(&limited, self.record.seed);
            self.spent.set(Budget { trials: trials + 1, events: events + outcome.record.events.min(left) });
            if outcome.record.events < left {
                return Some(outcome);
            }
        }
        self.is_exhausted.set(true);
        None
    }
}

/// Removes the fault or the intervention with this `Injection::line`.
pub fn remove_line(scenario: &mut Scenario, line: usize) {
    pin_ids(&mut scenario.faults);
    if let Some(index) = line.checked_sub(scenario.faults.len()) {
        return drop(scenario.changes.remove(index));
    }
    let id = scenario.faults.remove(line).id;
    scenario.changes.retain(|change| match change {
        Change::End { fault, .. } | Change::Reseed { entity: Entity::Fault(fault), .. } => Some(*fault) != id,
        _ => true,
    });
}

/// Removes the faults of some kinds.
pub fn remove_faults(scenario: &mut Scenario, is_removed: fn(&Fault) -> bool) {
    while let Some(line) = scenario.faults.iter().position(|line| is_removed(&line.fault)) {
        remove_line(scenario, line);
    }
}
