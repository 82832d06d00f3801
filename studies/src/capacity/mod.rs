//! Finds the highest steady load that meets an objective, healthy and after each single failure.
//!
//! Each `day` gets an `estimate`, for which each seed has a `search` of its own. A `trial` runs the scaled `load` over a
//! `timeline`, with the `bursts` spent, and has to meet the `objective`. `demand` is the hand calculation, which
//! `bottleneck` tests. The healthy system also goes through a `stall`. The results of trials are `stored`.

mod allowance;
mod backlog;
mod bottleneck;
mod bursts;
mod day;
mod demand;
mod estimate;
mod load;
mod objective;
mod result;
mod search;
mod stall;
mod stored;
mod timeline;
mod trial;

use std::ops::Range;
use std::sync::atomic::AtomicBool;

use scenarios::campaigns::Progress;
use scenarios::campaigns::log::Log;
use scenarios::catalog::field_paths;
use scenarios::format::error::ScenarioError;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::parallel::par_map;
use sim_core::SimDuration;

use crate::bad_days::{self, BadDay};
use crate::options::goal::Requirement;
pub use bursts::TOKENS_LEFT;
pub use demand::Demand;
use load::SteadyLoad;
use objective::Objective;
pub use result::{Capacity, DayCapacity, LoadPoint, Stall};
use timeline::{Inertia, Length};
use trial::{Case, Study, scaled_out};

/// A failure, or else the load, comes when the system has started.
const FAILURE_AT: SimDuration = SimDuration::secs(10);
/// A light load is this share of the scenario's, or of the hand calculation's if that is less.
const LIGHT: f64 = 0.1;
/// A trial with fewer operations hides an overload of a tenth.
const FEW_OPERATIONS: f64 = 400.0;
/// The light run lasts until each entry point has this many operations, or this many times as long as a trial.
const RAREST_OPERATIONS: f64 = 300.0;
const STRETCH_MAX: f64 = 20.0;
/// The shares of the capacity at which the latency is drawn.
const CURVE: [f64; 6] = [0.25, 0.5, 0.75, 0.9, 1.0, 1.1];

/// A question about capacity.
pub struct CapacityPlan<'a> {
    pub loaded: &'a ValidScenario,
    /// The objective. If empty, it comes from the scenario.
    pub bounds: &'a [Requirement],
    pub seeds: Range<u64>,
    /// Whether to skip the failures.
    pub only_healthy: bool,
    /// Counts the rows and the stall, not runs.
    pub progress: &'a dyn Progress,
    /// Gets each row as soon as it is known, in any order.
    pub on_row: &'a (dyn Fn(&DayCapacity) + Sync),
    pub stop: &'a AtomicBool,
    /// Keeps the results of finished trials, and has those of an earlier command.
    pub log: Option<&'a Log<'a>>,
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
        let (mut study, days, guess) = self.prepare(found)?;
        self.progress.planned(2 + days.len() as u64);
        let healthy = Case::of(&study, None, Length::Short, Vec::new())?.row(guess, None)?;
        self.report(std::slice::from_ref(&healthy));
        found.days.push(healthy.clone());
        // If no load meets the objective, no failure can tell more.
        let Some(usual) = healthy.capacity else { return Ok(()) };
        found.untried = days.iter().map(|day| day.name.clone()).collect();
        study.light = study.light.min(search::step(LIGHT * usual));
        study.describe(found, &healthy, usual)?;
        self.report(&[]);
        let results = par_map(&days, |day| study.rows(day, &healthy).inspect(|rows| self.report(rows)));
        let mut end = Ok(());
        for (day, result) in days.iter().zip(results) {
            match result {
                Ok(rows) => {
                    found.days.extend(rows);
                    found.untried.retain(|name| *name != day.name);
                }
                Err(reason) => end = end.and(Err(reason)),
            }
        }
        end
    }

    fn report(&self, rows: &[DayCapacity]) {
        rows.iter().for_each(self.on_row);
        self.progress.ended(false, 0);
    }

    /// Returns the study, its failures, and a guess of the healthy capacity.
    fn prepare(&self, found: &mut Capacity) -> Result<(Study<'_>, Vec<BadDay>, f64), End> {
        let planning = self.loaded.scenario.model.get().capabilities().planning;
        let components = planning.map(|model| model.components()).unwrap_or_default();
        let fields = field_paths::of_scenario(self.loaded, "", false).unwrap_or_default();
        let mut lines = bursts::spent(&fields);
        found.has_bursts = !lines.is_empty();
        found.may_hide_bursts = bursts::may_hide(&fields);
        lines.extend(["faults=[]", "checks=[]", "demonstrates=[]", "expect=Holds"].map(String::from));
        let healthy = self.loaded.with(&lines)?;
        let largest = healthy.with(&scaled_out(&components))?;
        let pilot = self.outcome(largest.clone(), SimDuration::ZERO, self.seeds.start)?;
        let latency = pilot.metrics.get("latency_ms_p50").copied().filter(|ms| ms.is_finite()).unwrap_or(0.0);
        let Some(load) = SteadyLoad::of(&healthy.scenario, &pilot.record, latency) else {
            let message = format!("{} has no load to scale; add `load` or `clients`", self.loaded.name);
            return Err(ScenarioError::Comparison(message).into());
        };
        let inertia = Inertia::of(&healthy.scenario, &components);
        let bound = demand::declared(&largest, &load.methods(&healthy.scenario), None, &pilot.record.marks)
            .and_then(|all| Some(all.first()?.rate));
        let (light, lightly) = self.lightly(
            &largest.with(&[load.long_duration()])?,
            (&load, &inertia),
            bound.map_or(load.rate, |bound| bound.min(load.rate)),
        )?;
        let objective = Objective::of(self.bounds, &self.loaded.scenario, &lightly)?;
        found.other_checks.clone_from(&objective.left_out);
        found.exemptions.clone_from(&objective.allowances.exemptions);
        found.light_misses = objective.misses(&lightly);
        (found.load, found.is_steady, found.objective) = (load.rate, load.is_as_written, objective.parts());
        let mut days = bad_days::lasting(&largest.scenario, &pilot.record);
        days.retain(|day| !self.only_healthy && !day.is_optional);
        let is_hopeless = lightly.caveats.iter().any(Caveat::is_overload);
        let guess = if is_hopeless { light } else { bound.map_or(load.rate, |bound| 0.95 * bound) };
        let (marks, light) = (pilot.record.marks, search::step(light));
        let study = Study { plan: self, healthy, components, load, inertia, objective, marks, light };
        found.has_autoscaler = study.has_autoscaler();
        Ok((study, days, guess))
    }

    /// Returns a share of `rate` that is no overload, and a run at that rate.
    fn lightly(
        &self,
        healthy: &ValidScenario,
        (load, inertia): (&SteadyLoad, &Inertia),
        rate: f64,
    ) -> Result<(f64, Outcome), End> {
        let light = LIGHT * rate.min(load.rate_max());
        let mut timeline = inertia.timeline(load, light, Length::Short, false);
        // The rarest entry point needs enough operations to show its usual misses.
        let rarest =
            load.methods(&healthy.scenario).into_iter().filter(|share| *share > 0.0).fold(1.0, f64::min);
        let lack = RAREST_OPERATIONS / (rarest * load.operations(light));
        timeline.judged = timeline.judged.times(lack.clamp(1.0, STRETCH_MAX));
        let outcome = self.outcome(load.trial(healthy, &timeline), timeline.warm_up, self.seeds.start)?;
        let suffers = outcome.caveats.iter().any(Caveat::is_overload)
            || outcome.metrics.get("availability").is_some_and(|share| *share < 0.9);
        let can_be_lighter = light >= 10.0 && load.operations(LIGHT * light) >= FEW_OPERATIONS;
        if suffers && can_be_lighter {
            self.lightly(healthy, (load, inertia), light)
        } else {
            Ok((light, outcome))
        }
    }
}

impl Study<'_> {
    /// Adds the facts about the healthy system at its capacity `usual`.
    fn describe(&self, found: &mut Capacity, healthy: &DayCapacity, usual: f64) -> Result<(), End> {
        let short = Case::of(self, None, Length::Short, Vec::new())?;
        let long = short.of_length(Length::Long)?;
        let timeline = long.timeline(usual);
        (found.trial, found.long_run, found.warm_up) =
            (short.timeline(usual).judged, timeline.judged, timeline.warm_up);
        found.horizon = self.inertia.horizon;
        found.few_operations = Some(self.load.operations(usual)).filter(|count| *count < FEW_OPERATIONS);
        if healthy.high.is_none() {
            return Ok(());
        }
        found.stall = long.stall(healthy, usual)?;
        let deciding = if healthy.briefly.is_some() { &long } else { &short };
        let point = |share: &f64| {
            let (load, seed) = (share * usual, healthy.seed);
            deciding.stored(("point", load), seed, || Ok(LoadPoint::of(load, &deciding.outcome(load, seed)?)))
        };
        for point in par_map(&CURVE, point).into_iter().filter(|point| !matches!(point, Err(End::Limit(_)))) {
            found.curve.push(point?);
        }
        Ok(())
    }
}

fn ended_early(reason: &str) -> ScenarioError {
    ScenarioError::Comparison(format!("a trial ended early, so the capacity is unknown: {reason}"))
}
