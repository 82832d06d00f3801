//! Tests whether a failure needs a fact, by running without it.
//!
//! Any edit shifts the timing of a run, and a shift alone can make it pass. A fact therefore counts as needed only if
//! the run also passes with other random draws from the fact's time on. The runs share a budget of events.

use std::cell::Cell;

use checks::verdict::Verdict;
use sim_core::__private::{Change, Entity, Fault, PlannedFault, Record};
use sim_core::{Entry, Ratio, SimDuration, Time, Value};

use super::subject::{Kind, Subject};
use crate::debug::shrink::materialize::injected_fault;
use crate::format::schema::{CheckSpec, Scenario};
use crate::format::validated::ValidScenario;
use crate::format::world_config;
use crate::runner::determinism::is_repeatable;
use crate::runner::verdicts::CheckResult;
use crate::runner::{Outcome, attempt, panics};

/// Maximum number of runs for one story.
const RUNS_MAX: u64 = 96;
/// Maximum number of runs, times the events of the failing run.
const EVENTS_MAX: u64 = 1_000_000;
/// Number of runs that a story gets in any case, unless a single run exceeds `EVENTS_MAX`.
const RUNS_MIN: u64 = 8;
/// `EVENTS_MAX` for a model of processes, and the number of events that cost as much as starting one.
const EXTERNAL_EVENTS_MAX: u64 = 50_000;
const EVENTS_PER_PROCESS: u64 = 600;
/// Number of runs with other random draws that may show that a failure is likely.
const CONTROLS: u64 = 5;
/// Number of runs with other random draws that must pass too.
const RESEEDS: u64 = 2;
/// Number of further runs for a fact that is often harmless.
const CONFIRMATIONS: u64 = 6;

/// The result of running without a fact.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trial {
    /// The failure disappears.
    Cures,
    /// The run passes, but the failure comes back with other random draws.
    Shifts,
    /// The failure remains.
    Fails,
    /// The budget is spent, or the run has no verdict.
    Untested,
}

/// Returns the number of runs that a story of processes gets. A run on the wall clock proves nothing.
fn external_runs(scenario: &Scenario, record: &Record) -> u64 {
    let events = record.events + EVENTS_PER_PROCESS * u64::from(record.own_nodes());
    if is_repeatable(scenario) { EXTERNAL_EVENTS_MAX / events } else { 0 }
}

/// Runs variants of a failing run.
pub(super) struct Trials<'a> {
    record: &'a Record,
    original: &'a Scenario,
    seed: u64,
    check: &'a str,
    subject: &'a Subject,
    /// The scenario that trials edit. It fails like the original, and each of its faults has an id.
    base: Scenario,
    /// For each of the record's faults, the id of the fault in `base` that injects it.
    ids: Vec<Option<u32>>,
    runs_left: Cell<u64>,
}

impl<'a> Trials<'a> {
    pub(super) fn new(
        original: &'a Scenario,
        record: &'a Record,
        seed: u64,
        check: &'a str,
        subject: &'a Subject,
    ) -> Trials<'a> {
        let (mut base, line_ids) = (original.clone(), original.fault_ids());
        base.faults.iter_mut().zip(&line_ids).for_each(|(line, id)| line.id = Some(*id));
        let ids = record.faults.iter().map(|fault| line_ids.get(fault.line).copied()).collect();
        let runs_left = Cell::new(match EVENTS_MAX / record.events.max(1) {
            _ if original.model.external().is_some() => external_runs(original, record),
            0 => 0,
            runs => runs.clamp(RUNS_MIN, RUNS_MAX),
        });
        let mut trials = Trials { record, original, seed, check, subject, base, ids, runs_left };
        let (separated, ids) = trials.separated();
        if separated.faults != trials.base.faults && trials.fails(&separated) == Some(true) {
            (trials.base, trials.ids) = (separated, ids);
        }
        trials
    }

    /// Returns the base without the faults after the failure, and with a fault of its own for each injection of a
    /// repeated fault. Also returns the new `ids`.
    fn separated(&self) -> (Scenario, Vec<Option<u32>>) {
        let (mut scenario, mut ids) = (self.base.clone(), vec![None; self.ids.len()]);
        let mut next_id = self.base.faults.iter().filter_map(|line| line.id).max().unwrap_or(0);
        scenario.faults.clear();
        for (position, line) in self.base.faults.iter().enumerate() {
            let injections =
                self.record.faults.iter().enumerate().filter(|(_, fault)| fault.line == position);
            let is_single = injections.clone().count() == 1;
            let early: Vec<usize> = injections
                .filter(|(_, fault)| fault.at <= self.subject.until)
                .map(|(index, _)| index)
                .collect();
            if !early.is_empty() && (is_single || draws_by_id(&line.fault)) {
                early.iter().for_each(|index| ids[*index] = line.id);
                scenario.faults.push(line.clone());
                continue;
            }
            for index in early {
                let Some(fault) = injected_fault(&self.base, self.record, index) else { continue };
                next_id = next_id.wrapping_add(1);
                ids[index] = Some(next_id);
                scenario.faults.push(PlannedFault { id: Some(next_id), ..fault });
            }
        }
        drop_orphaned_changes(&mut scenario);
        (scenario, ids)
    }

    /// Returns the fault of the plan behind the record's fault at `injection`. `None` for an intervention.
    pub(super) fn planned(&self, injection: usize) -> Option<&'a Fault> {
        self.original.faults.get(self.record.faults[injection].line).map(|line| &line.fault)
    }

    /// Returns the intervention behind the record's fault at `injection`.
    pub(super) fn intervention(&self, injection: usize) -> Option<&'a Change> {
        self.original.changes.get(self.record.faults[injection].line.checked_sub(self.original.faults.len())?)
    }

    /// Returns whether no further run is allowed.
    pub(super) fn is_exhausted(&self) -> bool {
        self.runs_left.get() == 0
    }

    /// Returns whether trials can edit this injection without editing others.
    pub(super) fn is_separate(&self, injection: usize) -> bool {
        self.ids[injection].is_none_or(|id| self.ids.iter().filter(|other| **other == Some(id)).count() == 1)
    }

    /// Removes the faults and interventions behind `injections` from a scenario.
    pub(super) fn remove(&self, scenario: &mut Scenario, injections: &[usize]) {
        for injection in injections {
            scenario.faults.retain(|line| line.id != self.ids[*injection]);
            scenario.changes.retain(|change| Some(change) != self.intervention(*injection));
        }
        drop_orphaned_changes(scenario);
    }

    /// Replaces the faults behind `injections` in a scenario by `fault`, for the same time.
    pub(super) fn replace(&self, scenario: &mut Scenario, injections: &[usize], fault: &Fault) {
        for line in &mut scenario.faults {
            if injections.iter().any(|injection| self.ids[*injection] == line.id) {
                if line.fault.is_momentary() && line.lasts.is_none() {
                    *line = line.clone().lasting(SimDuration(1));
                }
                line.fault = fault.clone();
            }
        }
    }

    /// Runs with an edit that takes effect at time `from`.
    pub(super) fn with(&self, from: Time, edit: &dyn Fn(&mut Scenario)) -> Trial {
        let edited = self.edited(edit);
        for round in 0..=RESEEDS {
            match self.fails(&self.reseeded(&edited, from, round)) {
                Some(true) if round == 0 => return Trial::Fails,
                Some(true) => return Trial::Shifts,
                Some(false) => {}
                None => return Trial::Untested,
            }
        }
        Trial::Cures
    }

    /// Returns whether the failure comes back despite an edit, with further random draws than those of [`Self::with`].
    pub(super) fn relapses(&self, from: Time, edit: &dyn Fn(&mut Scenario)) -> bool {
        let edited = self.edited(edit);
        (1..=CONFIRMATIONS)
            .any(|round| self.fails(&self.reseeded(&edited, from, RESEEDS + round)) == Some(true))
    }

    /// Returns whether the unedited run also fails with some other random draws after a time. If it does not, any
    /// earlier edit is likely to make it pass.
    pub(super) fn is_likely_after(&self, time: Time) -> bool {
        (1..=CONTROLS)
            .any(|round| self.fails(&self.reseeded(&self.base, time + SimDuration(1), round)) == Some(true))
    }

    /// Returns a scenario with the random draws of a round from a time on. Round 0 has the run's own.
    fn reseeded(&self, scenario: &Scenario, from: Time, round: u64) -> Scenario {
        let (mut scenario, from, seed) =
            (scenario.clone(), SimDuration(from.0), self.seed.wrapping_add(round));
        scenario.changes.extend((round > 0).then_some(Change::Reseed { entity: Entity::All, from, seed }));
        scenario
    }

    /// Returns whether the failure remains after an edit, in a single run.
    pub(super) fn remains(&self, edit: &dyn Fn(&mut Scenario)) -> bool {
        self.fails(&self.edited(edit)) == Some(true)
    }

    /// Returns the value that an operation returns after an edit.
    pub(super) fn answer(&self, to: &Entry, edit: &dyn Fn(&mut Scenario)) -> Option<Value> {
        let entries = self.run(&self.edited(edit))?.record.history.entries;
        let same =
            entries.iter().find(|entry| entry.invoked == to.invoked && entry.operation == to.operation)?;
        same.value().cloned()
    }

    fn edited(&self, edit: &dyn Fn(&mut Scenario)) -> Scenario {
        let mut scenario = self.base.clone();
        edit(&mut scenario);
        scenario
    }

    fn run(&self, scenario: &Scenario) -> Option<Outcome> {
        self.runs_left.set(self.runs_left.get().checked_sub(1)?);
        world_config::validate(scenario).ok()?;
        let mut limited = ValidScenario::bare(scenario.clone());
        limited.scenario.run.limits.events = Some(self.record.events.saturating_mul(3).max(10_000));
        Some(attempt(&limited, self.seed))
    }

    /// Returns whether the check fails, or `None` if that is unknown.
    fn fails(&self, scenario: &Scenario) -> Option<bool> {
        let Outcome { record, checks, .. } = self.run(scenario)?;
        let ends_run = |check: &CheckResult| {
            check.verdict.is_fail()
                && (check.name == panics::CHECK || check.name == CheckSpec::Invariants.name())
        };
        let verdict = checks.iter().find(|check| check.name == self.check).map(|check| &check.verdict);
        match verdict {
            Some(Verdict::Fail(_)) => Some(true),
            _ if checks.iter().any(ends_run) => None,
            // The original run ended at its violation, so a variant may reach the limit of events.
            _ if self.subject.kind != Kind::Replies => (record.ended > self.subject.until).then_some(false),
            Some(Verdict::Pass) if record.violation.is_none() => Some(false),
            _ => None,
        }
    }
}

/// Returns whether a fault's effects depend on random draws that are tied to its id.
fn draws_by_id(fault: &Fault) -> bool {
    match fault {
        Fault::Partition { share, .. } => *share != Ratio::ONE,
        Fault::Crash(_) | Fault::Restart | Fault::Pause | Fault::Slow { .. } | Fault::SlowDisk { .. } => {
            false
        }
        Fault::ClockForward(_) | Fault::ClockBack(_) | Fault::ClockDrift { .. } | Fault::Truncate(_) => false,
        _ => true,
    }
}

/// Removes the interventions that refer to a fault that is gone.
fn drop_orphaned_changes(scenario: &mut Scenario) {
    let ids = scenario.fault_ids();
    scenario.changes.retain(|change| match change {
        Change::End { fault, .. } | Change::Reseed { entity: Entity::Fault(fault), .. } => {
            ids.contains(fault)
        }
        _ => true,
    });
}
