//! Repeats the failing run with changes, within the budget of a story.

use std::cell::OnceCell;

use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::determinism::is_repeatable;
use scenarios::runner::failure::oracle::validation_error;
use scenarios::runner::{Outcome, attempt};
use sim_core::faults::FaultKind;
use sim_core::records::Record;

use super::failure::{Failure, TrialResult};
use crate::explain::index::Index;
use crate::shrink::materialize::pin_ids;

/// Number of events that cost as much as starting a process.
const EVENTS_PER_PROCESS: u64 = 600;

/// The runs that a story may make to test its claims, and their events in all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Budget {
    pub trials: u64,
    pub events: u64,
}

pub struct Runner<'a> {
    pub run: &'a Index<'a>,
    /// The failing scenario, in which each fault has an id.
    pub base: Scenario,
    base_text: OnceCell<String>,
    pub failure: Failure,
    pub spent: Budget,
    pub is_exhausted: bool,
    budget: Budget,
    goes_on: &'a dyn Fn(Budget) -> bool,
    /// The scenarios that have been compared with the failing run, each with whether it gives the same history.
    compared: Vec<(Scenario, bool)>,
}

impl Budget {
    /// Returns the default, which takes some seconds. An event of a process costs far more than that of a model.
    #[must_use]
    pub fn of(scenario: &Scenario) -> Budget {
        Budget {
            trials: 1_000,
            events: if scenario.model.external().is_some() { 250_000 } else { 5_000_000 },
        }
    }
}

impl<'a> Runner<'a> {
    pub fn new(
        run: &'a Index<'a>,
        failure: Failure,
        budget: Budget,
        goes_on: &'a dyn Fn(Budget) -> bool,
    ) -> Runner<'a> {
        let mut base = run.scenario.clone();
        pin_ids(&mut base.faults);
        Runner {
            run,
            base,
            base_text: OnceCell::new(),
            failure,
            spent: Budget::default(),
            is_exhausted: false,
            budget,
            goes_on,
            compared: Vec::new(),
        }
    }

    /// Returns the brief text of `base`, which takes longer to write than most runs take.
    pub fn base_text(&self) -> &str {
        self.base_text.get_or_init(|| self.base.to_brief_text())
    }

    pub fn has_budget(&self) -> bool {
        !self.is_exhausted && self.budget.trials > 0
    }

    /// Returns about how many more runs the budget allows.
    pub fn runs_left(&self) -> u64 {
        let usual = self.spent.events.checked_div(self.spent.trials).unwrap_or(self.run.record.events);
        let by_events = self.budget.events.saturating_sub(self.spent.events) / usual.max(1);
        by_events.min(self.budget.trials.saturating_sub(self.spent.trials))
    }

    /// Returns whether a scenario gives the failing run's history, violation and partitions.
    pub fn repeats(&mut self, scenario: &Scenario) -> bool {
        if let Some((_, known)) = self.compared.iter().find(|(other, _)| other == scenario) {
            return *known;
        }
        let cuts = |record: &Record| {
            let own = record.faults.iter().filter(|own| own.fault == FaultKind::Partition);
            Vec::from_iter(own.map(|own| (own.at, own.detail.clone())))
        };
        let original = self.run.record;
        let is_same = self.outcome(scenario).is_some_and(|Outcome { record, .. }| {
            record.history == original.history
                && record.violation == original.violation
                && cuts(&record) == cuts(original)
        });
        self.compared.push((scenario.clone(), is_same));
        is_same
    }

    pub fn fate(&mut self, scenario: &Scenario) -> Option<TrialResult> {
        let outcome = self.outcome(scenario)?;
        Some(self.failure.fate_in(scenario, &outcome))
    }

    /// Returns `None` if the scenario is invalid or runs on the wall clock, or if the budget does not allow the run.
    pub fn outcome(&mut self, scenario: &Scenario) -> Option<Outcome> {
        if !is_repeatable(scenario) || validation_error(scenario).is_some() {
            return None;
        }
        let record = self.run.record;
        let processes = if self.run.has_processes() { u64::from(record.own_nodes()) } else { 0 };
        let events = self.spent.events + EVENTS_PER_PROCESS * processes;
        let left = self.budget.events.saturating_sub(events);
        if self.spent.trials < self.budget.trials && left > record.events && (self.goes_on)(self.spent) {
            let mut limited = ValidScenario::bare(scenario.clone());
            limited.scenario.run.limits.events = Some(scenario.run.limits.events.unwrap_or(left).min(left));
            let outcome = attempt(&limited, record.seed);
            self.spent.trials += 1;
            self.spent.events = events + outcome.record.events.min(left);
            if outcome.record.events < left {
                return Some(outcome);
            }
        }
        self.is_exhausted = true;
        None
    }
}
