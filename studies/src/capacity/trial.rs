//! Runs one trial of a study, and ends it as soon as it is hopeless.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use models::interface::planning::{Component, MarkCounts};
use scenarios::format::error::ScenarioError;
use scenarios::format::limits::{self, ProgressHandle};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::convergence_sampler::early_end::EarlyEnd;
use scenarios::runner::verdicts::load_interval;
use scenarios::runner::{Outcome, RunOptions, RunRequest};
use serde::{Deserialize, Serialize};
use sim_core::records::{Abort, Record};
use sim_core::{SimDuration, Time};

use super::load::SteadyLoad;
use super::objective::Objective;
use super::search::{self, Trial};
use super::timeline::{Inertia, Length, Timeline};
use super::{End, FAILURE_AT, Runner, backlog, ended_early};
use crate::bad_days::BadDay;

/// The number of times that a trial is tested for being hopeless.
const LOOKS: f64 = 10.0;

/// The system, the load and the objective that all trials share.
pub(super) struct Testbed<'a> {
    pub(super) runner: &'a Runner<'a>,
    /// The scenario without its faults, its checks and its bursts.
    pub(super) healthy: ValidScenario,
    pub(super) components: Vec<Component>,
    pub(super) load: SteadyLoad,
    pub(super) inertia: Inertia,
    pub(super) objective: Objective,
    /// The marks of the scenario as written, without its faults.
    pub(super) marks: MarkCounts,
    /// The lowest step that is tried.
    pub(super) light: i32,
}

/// One state of the system, for trials of one length.
pub(super) struct Case<'a> {
    pub(super) testbed: &'a Testbed<'a>,
    pub(super) day: Option<&'a BadDay>,
    pub(super) length: Length,
    overrides: Vec<String>,
    pub(super) loaded: ValidScenario,
}

/// The first way in which a trial misses the objective.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Miss {
    pub(super) words: String,
    /// Whether a growing queue is all that is wrong.
    pub(super) is_backlog: bool,
}

/// Returns the overrides that hold all autoscalers at their maximum.
pub(super) fn scaled_out(components: &[Component]) -> Vec<String> {
    components.iter().flat_map(|part| &part.autoscaler).flat_map(|own| own.at_maximum.clone()).collect()
}

impl<'a> Case<'a> {
    pub(super) fn of(
        testbed: &'a Testbed<'a>,
        day: Option<&'a BadDay>,
        length: Length,
        overrides: Vec<String>,
    ) -> Result<Case<'a>, ScenarioError> {
        let mut lines = vec![testbed.load.long_duration()];
        lines.extend(scaled_out(&testbed.components).into_iter().filter(|_| length == Length::Short));
        lines.extend(
            day.iter().flat_map(|day| day.overrides(&testbed.healthy.scenario, FAILURE_AT, FAILURE_AT)),
        );
        let mut loaded = testbed.healthy.with(&[&lines[..], &overrides].concat())?;
        loaded.scenario.checks.clone_from(&testbed.objective.checks);
        // The failure lasts as long as the load.
        loaded.scenario.faults.iter_mut().for_each(|fault| fault.duration = None);
        Ok(Case { testbed, day, length, overrides, loaded })
    }

    pub(super) fn with(&self, more: &[String]) -> Result<Case<'a>, ScenarioError> {
        Case::of(self.testbed, self.day, self.length, [&self.overrides, more].concat())
    }

    pub(super) fn of_length(&self, length: Length) -> Result<Case<'a>, ScenarioError> {
        Case::of(self.testbed, self.day, length, self.overrides.clone())
    }

    /// Returns the highest step that can be tried.
    pub(super) fn top(&self) -> i32 {
        search::step(self.testbed.inertia.rate_max(&self.testbed.load, self.length))
    }

    pub(super) fn timeline(&self, rate: f64) -> Timeline {
        self.testbed.inertia.timeline(&self.testbed.load, rate, self.length, self.day.is_some())
    }

    /// Runs a trial to its end.
    pub(super) fn outcome(&self, rate: f64, seed: u64) -> Result<Outcome, End> {
        let timeline = self.timeline(rate);
        self.testbed.runner.outcome(self.testbed.load.trial(&self.loaded, &timeline), timeline.warm_up, seed)
    }

    pub(super) fn miss(&self, step: i32, seed: u64) -> Result<Option<Miss>, End> {
        self.stored(("miss", search::rate(step)), seed, || self.run_for_miss(step, seed))
    }

    fn run_for_miss(&self, step: i32, seed: u64) -> Result<Option<Miss>, End> {
        let Testbed { runner, load, objective, .. } = self.testbed;
        let timeline = self.timeline(search::rate(step));
        let (from, length) = (Time::ZERO + timeline.start + timeline.warm_up, timeline.judged);
        let allowances = Arc::clone(&objective.allowances);
        let spent = move |record: &Record, now: Time| {
            let progress = now.since(from).as_secs_f64() / length.as_secs_f64();
            (progress > 0.0 && progress < 1.0)
                .then(|| allowances.spent(record, [from, now], progress))
                .flatten()
        };
        let test = spent.clone();
        let is_decided = move |record: &Record, now| test(record, now).is_some();
        let interval = length.times(1.0 / LOOKS);
        let early_end = EarlyEnd { next: from + interval, interval, is_decided: Arc::new(is_decided) };
        let loaded = load.trial(&self.loaded, &timeline);
        let record = runner.record(&loaded, seed, Some(&early_end))?;
        if let Some(words) = spent(&record, record.ended) {
            return Ok(Some(Miss { words, is_backlog: false }));
        }
        let outcome = judge(loaded, record, timeline.warm_up)?;
        let misses = objective.misses(&outcome);
        let is_backlog = misses.len() == outcome.caveats.iter().filter(|caveat| caveat.is_overload()).count();
        Ok(misses.into_iter().next().map(|words| Miss { words, is_backlog }))
    }

    pub(super) fn trial(&self, step: i32, seed: u64) -> Result<Trial, End> {
        match self.miss(step, seed) {
            Err(End::Limit(_)) => Ok(Trial::Undecided),
            miss => Ok(if miss?.is_some() { Trial::Fails } else { Trial::Passes }),
        }
    }
}

impl Runner<'_> {
    /// Runs a scenario, and judges the operations after the load's first `warm_up`.
    pub(super) fn outcome(
        &self,
        loaded: ValidScenario,
        warm_up: SimDuration,
        seed: u64,
    ) -> Result<Outcome, End> {
        let record = self.record(&loaded, seed, None)?;
        judge(loaded, record, warm_up)
    }

    fn record(&self, loaded: &ValidScenario, seed: u64, early_end: Option<&EarlyEnd>) -> Result<Record, End> {
        let go_on = || if self.control.stop.load(Ordering::Relaxed) { Err(End::Stopped) } else { Ok(()) };
        go_on()?;
        let pulse = Arc::new(ProgressHandle::default());
        self.control.progress.run_began(loaded, &pulse);
        let record = RunRequest::new(loaded, seed).pulse(&pulse).early_end(early_end).record();
        go_on()?;
        match limits::reached(&loaded.scenario, &record) {
            None => Ok(record),
            Some(reason) if record.abort == Some(Abort::Policy) => {
                Err(ScenarioError::Comparison(format!("a trial {reason}")).into())
            }
            Some(reason) => Err(End::Limit(reason)),
        }
    }
}

fn judge(mut loaded: ValidScenario, mut record: Record, warm_up: SimDuration) -> Result<Outcome, End> {
    let seed = record.seed;
    if warm_up > SimDuration::ZERO {
        loaded.scenario.clients.iter_mut().for_each(|group| group.start = group.start + warm_up);
        let from = load_interval(&loaded.scenario).start;
        record.history.entries.retain(|entry| entry.invoked >= from);
    }
    let mut outcome = Outcome::of(&loaded, record, &RunOptions::default());
    if !outcome.caveats.iter().any(Caveat::is_overload) {
        outcome.caveats.extend(backlog::growth(&outcome.record, &load_interval(&loaded.scenario)));
    }
    match outcome.checks.last().filter(|_| outcome.metrics.is_empty()) {
        Some(check) => Err(ended_early(&format!("{} (seed {seed})", check.detail)).into()),
        None => Ok(outcome),
    }
}
