//! One run of a hunt.

use std::collections::BTreeSet;

use scenarios::campaigns::coverage::Feature;
use scenarios::explore::hidden::ignoring;
use scenarios::format::capsule::Capsule;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::deadlines::count_from_last_fault;
use scenarios::runner::failure::oracle::{failure_title, validation_error};
use scenarios::runner::interrupt::SHARED_PULSE;
use scenarios::runner::runtime::warmed;
use scenarios::runner::{CheckResult, Outcome, RunRequest};
use sim_core::SimDuration;
use sim_core::faults::PlannedFault;
use sim_core::faults::intervention::Change;

use super::states::Watcher;
use super::strategy::Strategy;
use super::survey::Survey;

/// A scenario and seed to run.
#[derive(Clone, Debug)]
pub(super) struct Trial {
    pub(super) scenario: Scenario,
    pub(super) seed: u64,
    /// The strategy that generated the run. `None` in an exhaustive search.
    pub(super) strategy: Option<Strategy>,
    /// Paths of the model's settings that differ from the original scenario's.
    pub(super) turned: Vec<&'static str>,
    /// The feature of the earlier run that this one is derived from.
    pub(super) origin: Option<Feature>,
    /// Time up to which this run repeats the earlier one.
    pub(super) repeats: SimDuration,
    /// Whether the run has faults besides the scenario's own.
    pub(super) has_added_faults: bool,
}

impl Trial {
    pub(super) fn new(scenario: Scenario, seed: u64) -> Trial {
        Trial {
            scenario,
            seed,
            strategy: None,
            turned: Vec::new(),
            origin: None,
            repeats: SimDuration::ZERO,
            has_added_faults: false,
        }
    }

    /// Appends a fault. It gets an id if one of the scenario's own faults has taken its index.
    pub(super) fn add_fault(&mut self, fault: PlannedFault) {
        let ids = self.scenario.fault_ids();
        let index = ids.len() as u32;
        let id = (index..).find(|id| !ids.contains(id)).filter(|id| *id != index);
        self.scenario.faults.push(PlannedFault { id, ..fault });
        self.has_added_faults = true;
    }

    /// Appends a fault of one message, unless that message has one.
    pub(super) fn add_change(&mut self, change: Change) {
        if self.scenario.interventions.iter().all(|other| other.message() != change.message()) {
            self.scenario.interventions.push(change);
        }
        self.has_added_faults = true;
    }

    /// Lets the run go past these failures of its processes.
    pub(super) fn ignore(&mut self, failures: &BTreeSet<String>) {
        if let Some(line) = ignoring(&self.scenario, failures)
            && let Ok(patient) = ValidScenario::embedded("hunt", &self.scenario.to_text(), &[line])
        {
            self.scenario.model = patient.scenario.model;
        }
    }

    /// Runs the trial. Returns an error if its scenario is invalid.
    pub(super) fn run(&self) -> Result<Outcome, String> {
        Ok(self.request(&self.loaded()?).attempt())
    }

    /// Like `run`, with deadlines that allow for the added faults.
    pub(super) fn run_judged(&self) -> Result<Outcome, String> {
        self.run().map(|outcome| self.allow_for_faults(outcome))
    }

    /// Like `run_judged`, but also collects the run's features and events. A plain run of processes is also surveyed.
    pub(super) fn run_watched(&self, groups: &[u64]) -> Result<(Outcome, Watcher), String> {
        let loaded = self.loaded()?;
        let is_surveyed = self.strategy == Some(Strategy::Seeds) && self.scenario.model.external().is_some();
        let (outcome, mut watcher) = warmed(&self.scenario, &mut || {
            let mut watcher = Watcher::new(&self.scenario, self.repeats, groups);
            watcher.survey = is_surveyed.then(|| Survey::new(&self.scenario, self.seed));
            (self.request(&loaded).outliner(&mut watcher).attempt(), watcher)
        });
        watcher.survey.iter_mut().for_each(|survey| survey.finish(&outcome.record));
        Ok((without_bulk(self.allow_for_faults(outcome)), watcher))
    }

    /// Surveys the fault phase of the run as it is.
    pub(super) fn survey(&self) -> Result<Survey, String> {
        let mut loaded = self.loaded()?;
        loaded.scenario.checks.clear();
        let (outcome, mut survey) = warmed(&self.scenario, &mut || {
            let mut survey = Survey::new(&self.scenario, self.seed);
            (self.request(&loaded).outliner(&mut survey).attempt(), survey)
        });
        survey.finish(&outcome.record);
        Ok(survey)
    }

    fn request<'a>(&self, loaded: &'a ValidScenario) -> RunRequest<'a> {
        RunRequest::new(loaded, self.seed).pulse(&SHARED_PULSE)
    }

    fn allow_for_faults(&self, mut outcome: Outcome) -> Outcome {
        if self.has_added_faults {
            count_from_last_fault(&self.scenario, &mut outcome);
        }
        outcome
    }

    fn loaded(&self) -> Result<ValidScenario, String> {
        validation_error(&self.scenario).map_or_else(|| Ok(ValidScenario::bare(self.scenario.clone())), Err)
    }

    /// Builds a capsule that reproduces the failure of `check`.
    pub(super) fn capsule(&self, loaded: &ValidScenario, outcome: &Outcome, check: &CheckResult) -> Capsule {
        let mut scenario = self.scenario.clone();
        scenario.run.limits = loaded.scenario.run.limits.clone();
        // The original description may be wrong now that the faults differ.
        scenario.description = failure_title(check);
        Capsule {
            loaded: ValidScenario::of(&loaded.name, scenario),
            seed: self.seed,
            fingerprint: Some(outcome.record.fingerprint),
            check: Some(check.name.clone()),
            build: None,
        }
    }
}

/// Drops the large parts of an outcome that a hunt does not read. The thread that made the run then frees them, in
/// parallel with other runs, and reuses their memory for its next run.
pub(super) fn without_bulk(mut outcome: Outcome) -> Outcome {
    let record = &mut outcome.record;
    (record.history, record.measures, record.agreed, outcome.metrics) = Default::default();
    outcome
}
