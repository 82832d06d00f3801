//! Finds the highest steady load that meets an objective, healthy and after each single failure.
//!
//! Each `day` gets an `estimate`, for which each seed has a `search` of its own. A `trial` runs the scaled `load` over a
//! `timeline`, with the `bursts` spent, and has to meet the `objective`. `demand` is the hand calculation, which
//! `bottleneck` tests. The healthy system also goes through a `stall`. The results of trials are `stored`.
//! `conclusions` and `method` describe the result, with the `wording` that its tables share.

mod allowance;
mod backlog;
mod bottleneck;
mod bursts;
pub mod conclusions;
mod day;
mod demand;
pub mod document;
mod estimate;
mod load;
pub mod method;
mod objective;
mod result;
mod search;
mod stall;
mod stored;
mod timeline;
mod trial;
pub mod wording;

use std::ops::Range;
use std::sync::atomic::AtomicBool;

use scenarios::campaigns::Progress;
use scenarios::campaigns::log::Log;
use scenarios::catalog::field_paths;
use scenarios::format::error::ScenarioError;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve;
use scenarios::runner::Outcome;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::parallel::{par_map, with_jobs};
use sim_core::SimDuration;

use crate::bad_days::{self, BadDay};
use crate::options::goal::Requirement;
use crate::options::metric_names::{Completion, Resolver};
use crate::options::vacuous;
use crate::refuse;
pub use demand::Demand;
use load::SteadyLoad;
use objective::Objective;
pub use result::{Capacity, DayCapacity, LoadPoint, Stall};
use timeline::{Inertia, Length};
use trial::{Case, Testbed, scaled_out};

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
const DEFAULT_SEEDS: u64 = 6;
const SEEDS_MAX: u64 = 1_000;

/// A question about capacity.
#[derive(Clone, Debug)]
pub struct Request {
    /// Name or path of the scenario.
    pub scenario: String,
    pub overrides: Vec<String>,
    /// The objective. If empty, it comes from the scenario.
    pub bounds: Vec<Requirement>,
    /// Not empty.
    pub seeds: Option<Range<u64>>,
    /// Whether to skip the failures.
    pub only_healthy: bool,
}

/// A valid request, ready to run.
#[derive(Clone, Debug)]
pub struct Study {
    pub loaded: ValidScenario,
    pub seeds: Range<u64>,
    bounds: Vec<Requirement>,
    only_healthy: bool,
}

/// The means to follow, stop and resume a study.
#[derive(Clone, Copy)]
pub struct Control<'a> {
    /// Number of parallel runs, or 0 for one on each CPU.
    pub jobs: usize,
    /// Counts the rows and the stall, not runs.
    pub progress: &'a dyn Progress,
    /// Gets each row as soon as it is known, in any order.
    pub on_row: &'a (dyn Fn(&DayCapacity) + Sync),
    pub stop: &'a AtomicBool,
    /// Keeps the results of finished trials, and has those of an earlier command.
    pub log: Option<&'a Log<'a>>,
}

/// A study while it runs.
struct Runner<'a> {
    study: &'a Study,
    control: Control<'a>,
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

impl Study {
    /// # Errors
    /// Fails if the scenario is invalid, a bound decides nothing, or the seeds are too many.
    pub fn new(request: Request, on_completion: &dyn Fn(Completion<'_>)) -> Result<Study, ScenarioError> {
        let Request { scenario, mut overrides, mut bounds, seeds, only_healthy } = request;
        let seeds = seeds.unwrap_or(1..DEFAULT_SEEDS + 1);
        if seeds.end - seeds.start > SEEDS_MAX {
            return refuse(format!("each seed is a search of many runs; use at most --seeds {SEEDS_MAX}"));
        }
        let mut resolver = Resolver::new([(scenario.as_str(), &[][..])], &mut overrides, on_completion);
        bounds.iter_mut().try_for_each(|bound| resolver.bound(bound))?;
        vacuous::check(&bounds)?;
        Ok(Study { loaded: resolve::load(&scenario, &overrides)?, seeds, bounds, only_healthy })
    }

    /// Runs the searches. If it is stopped, the result has the days that are finished.
    ///
    /// # Errors
    /// Fails if the scenario has no load, if a bound names no metric, or if a run under a light load reaches a limit.
    pub fn run(&self, control: Control<'_>) -> Result<Capacity, ScenarioError> {
        let mut found = Capacity::of(self);
        match with_jobs(control.jobs, || Runner { study: self, control }.fill(&mut found)) {
            Err(End::Error(error)) => Err(error),
            Err(End::Limit(reason)) => Err(ended_early(&reason)),
            end => Ok(Capacity { stopped: end.is_err(), ..found }),
        }
    }
}

impl Runner<'_> {
    fn fill(&self, found: &mut Capacity) -> Result<(), End> {
        let (mut testbed, days, guess) = self.prepare(found)?;
        self.control.progress.planned(2 + days.len() as u64);
        let healthy = Case::of(&testbed, None, Length::Short, Vec::new())?.row(guess, None)?;
        self.report(std::slice::from_ref(&healthy));
        found.days.push(healthy.clone());
        // If no load meets the objective, no failure can tell more.
        let Some(usual) = healthy.capacity else { return Ok(()) };
        found.untried = days.iter().map(|day| day.name.clone()).collect();
        testbed.light = testbed.light.min(search::step(LIGHT * usual));
        testbed.describe(found, &healthy, usual)?;
        self.report(&[]);
        let results = par_map(&days, |day| testbed.rows(day, &healthy).inspect(|rows| self.report(rows)));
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
        rows.iter().for_each(self.control.on_row);
        self.control.progress.ended(false, 0);
    }

    /// Returns the testbed, its failures, and a guess of the healthy capacity.
    fn prepare(&self, found: &mut Capacity) -> Result<(Testbed<'_>, Vec<BadDay>, f64), End> {
        let planning = self.study.loaded.scenario.model.get().capabilities().planning;
        let components = planning.map(|model| model.components()).unwrap_or_default();
        let fields = field_paths::of_scenario(&self.study.loaded, "", false).unwrap_or_default();
        let mut lines = bursts::spent(&fields);
        found.has_bursts = !lines.is_empty();
        found.may_hide_bursts = bursts::may_hide(&fields);
        lines.extend(["faults=[]", "checks=[]", "demonstrates=[]", "expect=Holds"].map(String::from));
        lines.extend(planning.and_then(|model| model.warm_start()));
        let healthy = self.study.loaded.with(&lines)?;
        let largest = healthy.with(&scaled_out(&components))?;
        let pilot = self.outcome(largest.clone(), SimDuration::ZERO, self.study.seeds.start)?;
        let latency = pilot.metrics.get("latency_ms_p50").copied().filter(|ms| ms.is_finite()).unwrap_or(0.0);
        let Some(load) = SteadyLoad::of(&healthy.scenario, &pilot.record, latency) else {
            let message = format!("{} has no load to scale; add `load` or `clients`", self.study.loaded.name);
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
        let objective = Objective::of(&self.study.bounds, &self.study.loaded.scenario, &lightly)?;
        found.other_checks.clone_from(&objective.left_out);
        found.exemptions.clone_from(&objective.allowances.exemptions);
        found.light_misses = objective.misses(&lightly);
        (found.load, found.is_steady, found.objective) = (load.rate, load.is_as_written, objective.parts());
        let mut days = bad_days::lasting(&largest.scenario, &pilot.record);
        days.retain(|day| !self.study.only_healthy && !day.is_optional);
        let is_hopeless = lightly.caveats.iter().any(Caveat::is_overload);
        let guess = if is_hopeless { light } else { bound.map_or(load.rate, |bound| 0.95 * bound) };
        let (marks, light) = (pilot.record.marks, search::step(light));
        let testbed = Testbed { runner: self, healthy, components, load, inertia, objective, marks, light };
        found.has_autoscaler = testbed.has_autoscaler();
        Ok((testbed, days, guess))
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
        let outcome =
            self.outcome(load.trial(healthy, &timeline), timeline.warm_up, self.study.seeds.start)?;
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

impl Testbed<'_> {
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
