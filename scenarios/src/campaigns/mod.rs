//! The campaign runner: runs scenarios with many seeds in parallel, with support for resuming from an output folder and
//! for sharding.
//!
//! `explore`, `compare`, `sweep` and `metastable` are built on it. [`folder`] is the output folder. `log_format` and
//! [`log`] store finished runs, `premises` the files that those have read, and [`manifest`] their
//! scenarios. [`seeds`] shards the seeds, and `run_summary` is the per-run summary that comparisons store. `caveat_tally` counts the caveats of runs.

pub mod caveat_tally;
pub mod coverage;
#[cfg(test)]
mod crash_disk;
pub mod failures;
pub mod folder;
pub mod log;
pub mod log_format;
pub mod manifest;
pub mod metric_values;
#[cfg_attr(not(feature = "programs"), path = "no_premises.rs")]
pub mod premises;
pub mod property_tally;
pub mod run_summary;
pub mod seeds;
pub mod test_seed;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::iter::{ParallelBridge, ParallelIterator};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::format::error::ScenarioError;
use crate::format::escape::panic_message;
use crate::format::limits::ProgressHandle;
use crate::format::validated::ValidScenario;
use crate::runner::parallel::with_jobs;
use crate::runner::{Outcome, RunRequest};
use folder::Folder;
use log::Log;
use manifest::RunManifest;
use seeds::Seeds;

pub use checks::metric::on_request::MARK_PREFIX;
pub use run_summary::{RunKey, RunSummary, RunTable};

/// A stream holds the results of one batch of runs. Jobs idle at its end, so each gets many runs.
const BATCH_MIN: usize = 1_024;
const BATCH_PER_JOB: usize = 64;

/// A function that makes one run.
type RunOne<'a> = &'a (dyn Fn(&ValidScenario, u64, &Arc<ProgressHandle>) -> Outcome + Sync);

/// One side of a comparison, or one point of a sweep.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// The display name: the scenario's name, or the values that were varied.
    pub label: String,
    /// The scenario to run.
    pub loaded: ValidScenario,
}

/// The summary of a run that a campaign stores.
pub trait Summarize: Serialize + DeserializeOwned + Send {
    /// Whether `of` may look at the values in the history.
    const READS_VALUES: bool = false;
    /// Whether the summary is for a study, which tries the ranges of unknown numbers itself.
    const IS_FOR_STUDY: bool = false;
    /// Summarizes a finished run.
    fn of(outcome: Outcome) -> Self;
    /// Creates the summary of a run that panicked.
    fn panicked(message: String) -> Self;
    /// Returns true if the progress display should count the run as failed.
    fn is_failure(&self) -> bool;
}

/// Receives progress reports from a campaign. Calls come from any thread, in any order.
pub trait Progress: Sync {
    /// Reports that `runs` more runs are planned.
    fn planned(&self, runs: u64);
    /// Reports that a run has started. `pulse` tracks its progress.
    fn run_began(&self, loaded: &ValidScenario, pulse: &Arc<ProgressHandle>) {
        let _ = (loaded, pulse);
    }
    /// Reports that a run has finished after processing `events` events.
    fn ended(&self, is_failure: bool, events: u64);
}

/// Ignores all progress reports.
impl Progress for () {
    fn planned(&self, _: u64) {}
    fn run_began(&self, _: &ValidScenario, _: &Arc<ProgressHandle>) {}
    fn ended(&self, _: bool, _: u64) {}
}

/// Runs scenarios with many seeds in parallel, optionally logging the results.
pub struct Campaign<'a> {
    jobs: usize,
    progress: &'a dyn Progress,
    stop: &'a AtomicBool,
    out: Option<OutputDir<'a>>,
}

/// The output folder of a campaign, with its run log and manifest.
struct OutputDir<'a> {
    folder: &'a Folder,
    log: Log<'a>,
    recipe: RunManifest,
    /// True if `recipe` has changes that are not yet on disk.
    is_dirty: bool,
}

impl<'a> Campaign<'a> {
    /// Creates a campaign without an output folder. `jobs` is the number of parallel runs, or 0 for one per CPU.
    /// Setting `stop` ends the campaign early; it then returns the runs finished so far.
    #[must_use]
    pub fn new(jobs: usize, progress: &'a dyn Progress, stop: &'a AtomicBool) -> Campaign<'a> {
        Campaign { jobs, progress, stop, out: None }
    }

    /// Attaches an output folder. Runs already in its log are reused, and new runs are appended.
    ///
    /// # Errors
    /// If the folder's files cannot be read or were not written by squall.
    pub fn keep_in(
        mut self,
        folder: &'a Folder,
        log: &'static str,
        command: &str,
    ) -> Result<Campaign<'a>, ScenarioError> {
        let mut recipe = RunManifest::read(folder)?;
        let is_unwritten = recipe.add_command(command);
        self.out = Some(OutputDir { folder, log: Log::open(folder, log)?, recipe, is_dirty: is_unwritten });
        Ok(self)
    }

    /// Returns the run log, if the campaign has an output folder.
    #[must_use]
    pub fn log(&self) -> Option<&Log<'a>> {
        self.out.as_ref().map(|out| &out.log)
    }

    /// Returns true if the stop flag is set.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Runs each scenario with each seed, reusing logged runs. `scenarios` pairs each scenario with an index; the
    /// results are sorted by seed, then by that index. If the campaign is stopped, the results are partial.
    pub fn run_all<T: Summarize>(
        &mut self,
        scenarios: &[(usize, &ValidScenario)],
        seeds: &Seeds,
    ) -> Vec<(RunKey, T)> {
        self.run_by(scenarios, seeds, &run_for::<T>)
    }

    /// Like `run_all`, but calls the given function to execute each run.
    pub fn run_by<T: Summarize>(
        &mut self,
        scenarios: &[(usize, &ValidScenario)],
        seeds: &Seeds,
        run_one: RunOne<'_>,
    ) -> Vec<(RunKey, T)> {
        // Return early to avoid iterating over a possibly huge range of seeds.
        if scenarios.is_empty() {
            return Vec::new();
        }
        self.plan(scenarios, seeds);
        with_jobs(self.jobs, || self.run_batch(scenarios, &mut seeds.iter(), run_one))
    }

    /// Runs a scenario with each seed, reusing logged runs. Passes the results to `take` in the order of their seeds,
    /// and keeps none.
    pub fn stream<T: Summarize>(
        &mut self,
        loaded: &ValidScenario,
        seeds: &Seeds,
        take: &mut (dyn FnMut(u64, T) + Send),
    ) {
        let scenarios = [(0, loaded)];
        self.plan(&scenarios, seeds);
        with_jobs(self.jobs, || {
            let size = BATCH_MIN.max(BATCH_PER_JOB * rayon::current_num_threads());
            let mut seeds = seeds.iter().peekable();
            while seeds.peek().is_some() && !self.is_stopped() {
                let runs = self.run_batch(&scenarios, &mut seeds.by_ref().take(size), &run_for::<T>);
                runs.into_iter().for_each(|(key, run)| take(key.seed, run));
            }
        });
    }

    /// Stores the scenarios, and announces the runs that the log lacks.
    fn plan(&mut self, scenarios: &[(usize, &ValidScenario)], seeds: &Seeds) {
        if let Some(out) = &mut self.out {
            // Write the manifest before running anything. If that fails, `close` retries and reports the error.
            scenarios.iter().for_each(|(_, loaded)| out.is_dirty |= out.recipe.insert(loaded));
            let _ = out.write_manifest();
        }
        let found = |loaded: &ValidScenario| {
            self.log().map_or(0, |log| log.found().seeds(&loaded.hash, seeds).count() as u64)
        };
        let known: u64 = scenarios.iter().map(|(_, loaded)| found(loaded)).sum();
        self.progress.planned(seeds.count().saturating_mul(scenarios.len() as u64) - known);
    }

    fn run_batch<T: Summarize>(
        &self,
        scenarios: &[(usize, &ValidScenario)],
        seeds: &mut (dyn Iterator<Item = u64> + Send),
        run_one: RunOne<'_>,
    ) -> Vec<(RunKey, T)> {
        // Iterate lazily, so that seeds that never run cost nothing.
        let all = seeds.flat_map(|seed| scenarios.iter().map(move |(index, own)| (seed, *index, *own)));
        let attempt = |(seed, candidate, loaded)| {
            Some((RunKey { seed, candidate }, self.attempt(loaded, seed, run_one)?))
        };
        let mut runs: Vec<(RunKey, T)> =
            all.take_while(|_| !self.is_stopped()).par_bridge().filter_map(attempt).collect();
        runs.sort_by_key(|(key, _)| *key);
        runs
    }

    /// Returns the logged result of a run, or else makes it. Returns `None` if the run is interrupted.
    fn attempt<T: Summarize>(&self, loaded: &ValidScenario, seed: u64, run_one: RunOne<'_>) -> Option<T> {
        let log = self.log();
        if let Some(summary) = log.and_then(|log| log.found().get(&loaded.hash, seed)) {
            return Some(summary);
        }
        let pulse = Arc::new(ProgressHandle::default());
        self.progress.run_began(loaded, &pulse);
        // `AssertUnwindSafe` is sound because a run owns all the state that it mutates.
        let ended = catch_unwind(AssertUnwindSafe(|| {
            let outcome = run_one(loaded, seed, &pulse);
            (outcome.record.events, T::of(outcome))
        }));
        let (events, summary) = ended.unwrap_or_else(|panic| (0, T::panicked(panic_message(&*panic))));
        if pulse.is_stopped() {
            return None;
        }
        // Do not log a run that exhausted this machine's resources, so that it is retried later, perhaps elsewhere.
        if let Some(log) = log.filter(|_| !pulse.is_low_on_memory()) {
            log.add(&loaded.hash, seed, &summary);
        }
        self.progress.ended(summary.is_failure(), events);
        Some(summary)
    }

    /// Flushes pending writes and rewrites the log in canonical order.
    ///
    /// # Errors
    /// If a write fails.
    pub fn close(&mut self) -> Result<(), ScenarioError> {
        let Some(out) = &mut self.out else { return Ok(()) };
        out.log.close().and(out.write_manifest())
    }
}

/// Makes a run with the options that its summary allows.
fn run_for<T: Summarize>(loaded: &ValidScenario, seed: u64, pulse: &Arc<ProgressHandle>) -> Outcome {
    let request = RunRequest::new(loaded, seed).pulse(pulse);
    let request = if T::READS_VALUES { request } else { request.summary_only() };
    if T::IS_FOR_STUDY { request.outcome_at_stated_values() } else { request.outcome() }
}

impl OutputDir<'_> {
    fn write_manifest(&mut self) -> Result<(), ScenarioError> {
        if self.is_dirty {
            self.recipe.write(self.folder)?;
            self.is_dirty = false;
        }
        Ok(())
    }
}
