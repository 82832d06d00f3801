//! Summarizes the runs logged in an output directory, grouping failures by cause and keeping the shortest run of each.

use std::collections::BTreeMap;
use std::path::Path;

use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::{RUNS, WORLDS};
use scenarios::campaigns::log_format::{Builds, Lines};
use scenarios::campaigns::manifest::RunManifest;
use scenarios::explore::{LoggedRun, PANIC};
use scenarios::format::error::ScenarioError;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::failure::FailureId;

use crate::hunt::Hunt;
use crate::hunt::shard::HUNTS;

/// Summary of the runs logged in an output directory.
#[derive(Clone, Debug, Default)]
pub struct RunFindings {
    /// Total number of runs.
    pub runs: u64,
    /// Number of failed runs.
    pub failed: u64,
    /// Failures, grouped by check and anomaly.
    pub causes: BTreeMap<FailureId, Cause>,
}

/// A group of failures with the same check and anomaly, represented by its shortest run.
#[derive(Clone, Debug)]
pub struct Cause {
    /// Failure message of the shortest run.
    pub detail: String,
    /// Number of runs that failed with this cause.
    pub runs: u64,
    /// The seed of the run with the fewest events.
    pub seed: u64,
    /// Event count of the shortest run.
    pub events: u64,
    /// Scenario of the shortest run.
    pub loaded: ValidScenario,
}

impl RunFindings {
    /// Reads the logs in `dir`. Runs of comparisons and sweeps count toward `runs`, but their failures are ignored,
    /// because those commands report them.
    ///
    /// # Errors
    /// A file is unreadable, or this build cannot load a logged scenario.
    pub fn read(dir: &Path) -> Result<RunFindings, ScenarioError> {
        let (folder, mut found) = (Folder::to_read(dir), RunFindings::default());
        let log = |name| Lines::read(&folder, name, Builds::All).map(Option::unwrap_or_default);
        found.runs = log(WORLDS)?.sizes(|_| true).0;
        let (runs, hunts, recipe) = (log(RUNS)?, log(HUNTS)?, RunManifest::read(&folder)?);
        for (hash, seeds) in runs.runs() {
            for seed in seeds {
                let Some(ended) = runs.get::<LoggedRun>(hash, seed) else { continue };
                let run = ended.into_seed_run(seed);
                found.runs += 1;
                found.failed += u64::from(run.is_failure());
                let (events, reasons) = match &run.result {
                    Err(panic) => (0, vec![(FailureId::new(PANIC, ""), panic.clone())]),
                    Ok(run) => {
                        let failures = run
                            .failed
                            .iter()
                            .filter_map(|check| Some((check.failure()?, check.detail.clone())));
                        (run.events, failures.collect())
                    }
                };
                for (failure, detail) in reasons {
                    found.add(failure, (1, events), || {
                        Ok(Cause { detail, runs: 1, seed, events, loaded: recipe.scenario(hash)? })
                    })?;
                }
            }
        }
        for (hash, seeds) in hunts.runs() {
            for hunt in seeds.filter_map(|seed| hunts.get::<Hunt>(hash, seed)) {
                found.runs += hunt.runs;
                for bug in hunt.bugs {
                    found.failed += bug.count;
                    let events = bug.events();
                    found.add(bug.id(), (bug.count, events), || {
                        let (seed, loaded) = (bug.capsule.seed, bug.capsule.loaded);
                        Ok(Cause { detail: bug.detail, runs: bug.count, seed, events, loaded })
                    })?;
                }
            }
        }
        Ok(found)
    }

    /// Adds runs to a cause, keeping the run with the fewest events as its representative.
    fn add(
        &mut self,
        failure: FailureId,
        (runs, events): (u64, u64),
        cause: impl FnOnce() -> Result<Cause, ScenarioError>,
    ) -> Result<(), ScenarioError> {
        let known = self.causes.get(&failure).map(|known| (known.runs, known.events));
        let all = runs + known.map_or(0, |(runs, _)| runs);
        if known.is_none_or(|(_, min_events)| events < min_events) {
            self.causes.insert(failure, Cause { runs: all, ..cause()? });
        } else if let Some(known) = self.causes.get_mut(&failure) {
            known.runs = all;
        }
        Ok(())
    }
}
