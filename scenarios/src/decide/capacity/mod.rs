//! Finds the highest steady load that meets an objective, healthy and after each single failure.
//!
//! On each `day`, each seed has a `search` of its own, over trials under the scaled `load`. `demand` is the hand calculation.

mod backlog;
mod day;
mod demand;
mod load;
mod objective;
mod result;
mod search;

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use sim_core::SimDuration;

pub use demand::Demand;
pub use result::{Capacity, DayCapacity};

use crate::campaigns::Progress;
use crate::decide::bad_days::bad_days;
use crate::decide::options::goal::Requirement;
use crate::format::error::ScenarioError;
use crate::format::limits::{self, ProgressHandle};
use crate::format::validated::ValidScenario;
use crate::runner::caveats::Caveat;
use crate::runner::verdicts::load_interval;
use crate::runner::{self, Outcome, RunOptions};
use day::{Case, Study, ends};
use load::SteadyLoad;
use objective::Objective;

/// A failure, or else the load, comes when the system has started.
const FAILURE_AT: SimDuration = SimDuration::secs(10);
/// A light load is this share of the scenario's, or of the hand calculation's if that is less.
const LIGHT: f64 = 0.1;
/// A trial with fewer operations hides an overload of a tenth.
const FEW_OPERATIONS: f64 = 400.0;

/// A question about capacity.
pub struct CapacityPlan<'a> {
    pub loaded: &'a ValidScenario,
    /// The objective. If empty, it comes from the scenario.
    pub bounds: &'a [Requirement],
    pub seeds: Range<u64>,
    /// Whether to skip the failures.
    pub only_healthy: bool,
    /// Counts searches, not runs.
    pub progress: &'a dyn Progress,
    pub stop: &'a AtomicBool,
}

/// The reason why a study ends early.
enum End {
    Stopped,
    /// A run has reached this limit.
    Limit(String),
    Error(ScenarioError),
}

impl From<ScenarioError> for End {
    fn from(error: ScenarioError) -> End {
        End::Error(error)
    }
}

impl CapacityPlan<'_> {
    /// Runs the searches on the current thread pool. If it is stopped, the result has the days that are finished.
    ///
    /// # Errors
    /// Fails if the scenario has no load, if a bound names no metric, or if a run under a light load reaches a limit.
    pub fn run(&self) -> Result<Capacity, ScenarioError> {
        let mut found = Capacity::of(self);
        match self.fill(&mut found) {
            Err(End::Error(error)) => Err(error),
            Err(End::Limit(reason)) => Err(ended_early(&reason)),
            end => Ok(Capacity { stopped: end.is_err(), ..found }),
        }
    }

    fn fill(&self, found: &mut Capacity) -> Result<(), End> {
        let planning = self.loaded.scenario.model.get().capabilities().planning;
        let scaled_out =
            planning.iter().flat_map(|model| model.components()).flat_map(|part| part.scaled_out);
        let scaled_out: Vec<String> = scaled_out.collect();
        found.has_autoscaler = !scaled_out.is_empty();
        let healthy = self.loaded.with(
            &[&["faults=[]", "checks=[]", "shows=[]", "expect=Holds"].map(String::from), &scaled_out[..]]
                .concat(),
        )?;
        let pilot = self.outcome(healthy.clone(), SimDuration::ZERO, self.seeds.start)?;
        let latency = pilot.metrics.get("latency_ms_p50").copied().filter(|ms| ms.is_finite()).unwrap_or(0.0);
        let Some(load) = SteadyLoad::of(&healthy.scenario, &pilot.record, latency) else {
            let message = format!("{} has no load to scale; add `load` or `clients`", self.loaded.name);
            return Err(ScenarioError::Comparison(message).into());
        };
        let bound = demand::declared(&healthy, &load.methods(&healthy.scenario), None, &pilot.record.marks)
            .and_then(|all| Some(all.first()?.rate));
        let (light, lightly) =
            self.lightly(&healthy, &load, bound.map_or(load.rate, |bound| bound.min(load.rate)))?;
        let objective = Objective::of(self.bounds, &self.loaded.scenario, &lightly)?;
        found.other_checks.clone_from(&objective.left_out);
        found.light_misses = objective.misses(&lightly);
        (found.load, found.is_steady, found.objective) = (load.rate, load.is_as_written, objective.parts());
        let mut days = bad_days(&healthy.scenario, &pilot.record);
        days.retain(|day| !self.only_healthy && !day.is_total);
        let searches = self.seeds.clone().count() + ends(&found.unknowns).iter().flatten().count();
        self.progress.planned(((1 + days.len()) * searches) as u64);
        let mut study = Study {
            plan: self,
            healthy,
            load,
            objective,
            marks: pilot.record.marks,
            light: search::step(light),
        };
        let is_hopeless = lightly.caveats.iter().any(Caveat::is_overload);
        let guess = if is_hopeless { light } else { bound.map_or(study.load.rate, |bound| 0.95 * bound) };
        let first = study.day(&Case::default(), guess)?;
        // If no load meets the objective, no failure can tell more.
        let Some(usual) = first.capacity else {
            found.days.push(first);
            return Ok(());
        };
        (found.trial, found.warm_up) =
            (SimDuration::from_secs_f64(study.load.seconds(usual)), study.load.warm_up(usual));
        found.few_operations = Some(study.load.operations(usual)).filter(|count| *count < FEW_OPERATIONS);
        study.light = study.light.min(search::step(LIGHT * usual));
        let share = first.by_hand.as_ref().map(|demand| usual / demand.rate);
        found.days.push(first);
        for day in &days {
            let case = Case::on(day);
            let bound = study.busiest(&case)?.map(|demand| demand.rate);
            let guess = bound.zip(share).map_or(usual, |(bound, share)| usual.min(bound * share.min(1.0)));
            let result = study.day(&case, guess)?;
            let remedy = result.capacity.is_none().then(|| study.remedy(day)).flatten();
            found.days.push(result);
            if let Some((case, words)) = remedy {
                self.progress.planned(searches as u64);
                let name = format!("{}, {words}", day.name);
                found.days.push(DayCapacity { name, kind: "removed", ..study.day(&case, guess)? });
            }
        }
        Ok(())
    }

    /// Returns a share of `rate` that is no overload, and a run at that rate.
    fn lightly(&self, healthy: &ValidScenario, load: &SteadyLoad, rate: f64) -> Result<(f64, Outcome), End> {
        let light = LIGHT * rate.min(load.rate_max());
        let outcome =
            self.outcome(load.trial(healthy, light, FAILURE_AT), load.warm_up(light), self.seeds.start)?;
        let suffers = outcome.caveats.iter().any(Caveat::is_overload)
            || outcome.metrics.get("availability").is_some_and(|share| *share < 0.9);
        let can_be_lighter = light >= 10.0 && load.operations(LIGHT * light) >= FEW_OPERATIONS;
        if suffers && can_be_lighter { self.lightly(healthy, load, light) } else { Ok((light, outcome)) }
    }

    /// Runs a scenario, and judges the operations after the load's first `warm_up`.
    fn outcome(&self, mut loaded: ValidScenario, warm_up: SimDuration, seed: u64) -> Result<Outcome, End> {
        let pulse = Arc::new(ProgressHandle::default());
        self.progress.run_began(&loaded, &pulse);
        let mut record = runner::record(&loaded, seed, Some(&pulse));
        if self.stop.load(Ordering::Relaxed) {
            return Err(End::Stopped);
        }
        if let Some(reason) = limits::reached(&loaded.scenario, &record) {
            return Err(End::Limit(reason));
        }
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
}

fn ended_early(reason: &str) -> ScenarioError {
    ScenarioError::Comparison(format!("a trial ended early, so the capacity is unknown: {reason}"))
}
