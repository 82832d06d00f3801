//! A campaign: scenarios times seeds, run in parallel, kept in a folder, gone on with, done in parts.
//!
//! `explore`, `compare`, `sweep` and `metastable` are readings of one. [`disk`] is the file system, [`folder`] a folder
//! that is locked and written safely, [`lines`] and [`log`] the finished runs in it, [`recipe`] the scenarios that they are
//! runs of, [`part`] the seeds, [`world`] what comparisons keep of a run; here is the runner.

pub mod disk;
pub mod folder;
pub mod lines;
pub mod log;
pub mod part;
pub mod recipe;
pub mod world;

#[cfg(test)]
mod power;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::iter::{ParallelBridge, ParallelIterator};
use serde::Serialize;
use serde::de::DeserializeOwned;
use sim_core::lists::Order as _;

use self::folder::Folder;
use self::log::Log;
use self::part::Seeds;
use self::recipe::{RECIPE, Recipe};
use crate::error::ScenarioError;
use crate::limits::Pulse;
use crate::load::Loaded;
use crate::plain::message;
use crate::run::{Outcome, RunOptions, run_with_pulse};

pub use self::world::{World, WorldKey, Worlds};

/// One policy of a comparison, one point of a sweep.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// What tells it from the others: the scenario's name, or the values that were varied.
    pub label: String,
    /// What is run.
    pub loaded: Loaded,
}

/// What a campaign keeps of a run.
pub trait Kept: Serialize + DeserializeOwned + Send {
    /// What is kept of an outcome.
    fn of(outcome: Outcome) -> Self;
    /// What is kept where the run panicked.
    fn panicked(message: String) -> Self;
    /// Whether progress counts it as failed.
    fn is_failure(&self) -> bool;
}

/// Hears of runs as they end, from any thread, in any order.
pub trait Progress: Sync {
    /// This many more are to be run.
    fn planned(&self, runs: u64);
    /// One begins, and its pulse shows how far it is.
    fn began(&self, loaded: &Loaded, pulse: &Arc<Pulse>) {
        let _ = (loaded, pulse);
    }
    /// One has ended, after so many events.
    fn ended(&self, is_failure: bool, events: u64);
}

/// No progress is shown.
impl Progress for () {
    fn planned(&self, _: u64) {}
    fn ended(&self, _: bool, _: u64) {}
}

/// Runs scenarios with seeds.
pub struct Campaign<'a> {
    jobs: usize,
    progress: &'a dyn Progress,
    stop: &'a AtomicBool,
    out: Option<Out<'a>>,
}

/// Where runs are kept.
struct Out<'a> {
    folder: &'a Folder,
    log: Log<'a>,
    recipe: Recipe,
    /// Whether the recipe has more than its file.
    is_unwritten: bool,
}

impl<'a> Campaign<'a> {
    /// A campaign that keeps nothing. `jobs` is how many runs at once, 0 for as many as there are processors. Set `stop`
    /// from elsewhere to end with what is finished.
    #[must_use]
    pub fn new(jobs: usize, progress: &'a dyn Progress, stop: &'a AtomicBool) -> Campaign<'a> {
        Campaign { jobs, progress, stop, out: None }
    }

    /// The same, kept in a folder: finished runs are taken from the log there, and new ones added to it.
    ///
    /// # Errors
    /// The folder's files cannot be read, or are not squall's.
    pub fn keep_in(
        mut self,
        folder: &'a Folder,
        log: &'static str,
        command: &str,
    ) -> Result<Campaign<'a>, ScenarioError> {
        let mut recipe = Recipe::read(folder)?;
        let is_unwritten = recipe.add_command(command);
        self.out = Some(Out { folder, log: Log::open(folder, log)?, recipe, is_unwritten });
        Ok(self)
    }

    /// The log, if there is one.
    #[must_use]
    pub fn log(&self) -> Option<&Log<'a>> {
        self.out.as_ref().map(|out| &out.log)
    }

    /// Whether it was told to stop.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Runs each scenario with each seed, but for the runs that the log has; answers them all, by seed and by the numbers
    /// that came with the scenarios. Fewer come back if it is stopped.
    pub fn run<T: Kept>(&mut self, scenarios: &[(usize, &Loaded)], seeds: &Seeds) -> Vec<(WorldKey, T)> {
        self.run_by(scenarios, seeds, &|loaded, seed, pulse| {
            run_with_pulse(loaded, seed, &RunOptions::default(), pulse)
        })
    }

    /// The same with any way of making one run.
    pub(crate) fn run_by<T: Kept>(
        &mut self,
        scenarios: &[(usize, &Loaded)],
        seeds: &Seeds,
        one: &(dyn Fn(&Loaded, u64, &Arc<Pulse>) -> Outcome + Sync),
    ) -> Vec<(WorldKey, T)> {
        // Seeds of no scenario would be walked to their end.
        if scenarios.is_empty() {
            return Vec::new();
        }
        if let Some(out) = &mut self.out {
            // What to run is written down before it runs. If that fails, the end reports it.
            scenarios.iter().for_each(|(_, loaded)| out.is_unwritten |= out.recipe.add(loaded));
            let _ = out.write_recipe();
        }
        let log = self.log();
        let found =
            |loaded: &Loaded| log.map_or(0, |log| log.found().seeds(&loaded.hash, seeds).count() as u64);
        let known: u64 = scenarios.iter().map(|(_, loaded)| found(loaded)).sum();
        self.progress.planned(seeds.count().saturating_mul(scenarios.len() as u64) - known);
        let attempt = |(seed, candidate, loaded): (u64, usize, &Loaded)| {
            let key = WorldKey { seed, candidate };
            if let Some(kept) = log.and_then(|log| log.found().get(&loaded.hash, seed)) {
                return (key, kept);
            }
            let pulse = Arc::new(Pulse::default());
            self.progress.began(loaded, &pulse);
            // A run owns all it touches, so nothing half-done outlives its panic.
            let ended = catch_unwind(AssertUnwindSafe(|| {
                let outcome = one(loaded, seed, &pulse);
                (outcome.record.events, T::of(outcome))
            }));
            let (events, kept) = ended.unwrap_or_else(|panic| (0, T::panicked(message(&*panic))));
            // A run that this machine was too small for is tried again, perhaps on another.
            if let Some(log) = log.filter(|_| !pulse.is_short()) {
                log.add(&loaded.hash, seed, &kept);
            }
            self.progress.ended(kept.is_failure(), events);
            (key, kept)
        };
        // Walked as runs begin: seeds that never run cost nothing.
        let all =
            seeds.iter().flat_map(|seed| scenarios.iter().map(move |(place, own)| (seed, *place, *own)));
        let wanted = all.take_while(|_| !self.is_stopped());
        crate::memory::keep_freed();
        let mut runs: Vec<(WorldKey, T)> =
            crate::parallel::with_jobs(self.jobs, || wanted.par_bridge().map(attempt).collect());
        runs.order_by_key(|(key, _)| *key);
        runs
    }

    /// Writes what could not be written before, and puts the log in its lasting order.
    ///
    /// # Errors
    /// Something could not be written.
    pub fn close(&mut self) -> Result<(), ScenarioError> {
        let Some(out) = &mut self.out else { return Ok(()) };
        out.log.close().and(out.write_recipe())
    }
}

impl Out<'_> {
    fn write_recipe(&mut self) -> Result<(), ScenarioError> {
        if self.is_unwritten {
            self.folder.write(RECIPE, self.recipe.to_text().as_bytes())?;
            self.is_unwritten = false;
        }
        Ok(())
    }
}
