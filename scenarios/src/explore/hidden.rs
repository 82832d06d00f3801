//! Finds the failures that others hide. A failed assertion ends its run, so the run repeats with that assertion ignored.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use indexmap::IndexMap;
use serde::Serialize;

use crate::format::schema::Scenario;
use crate::format::validated::ValidScenario;
use crate::runner::RunRequest;
use crate::runner::failure::FailureId;
use crate::runner::interrupt::SHARED_PULSE;
use crate::runner::parallel::{par_map, with_jobs};
use crate::runner::replay::command;
use crate::runner::verdicts::program::ignorable;

/// Maximum number of repetitions of a run. Assertions whose names vary would need one each.
const DEPTH_MAX: usize = 16;

/// A failure that shows once the earlier ones of its run are ignored.
#[derive(Clone, Debug, Serialize)]
pub struct HiddenFailure {
    pub seed: u64,
    pub check: String,
    #[serde(skip)]
    pub id: FailureId,
    pub detail: String,
    /// The command that shows it.
    pub replay: String,
}

/// Returns the override with which a scenario also ignores these failures, if one of them is new.
pub fn ignoring(scenario: &Scenario, failures: &BTreeSet<String>) -> Option<String> {
    let (path, own) = scenario.model.external()?.ignored();
    let all = Vec::from_iter(own.iter().chain(failures.iter().filter(|name| !own.contains(name))));
    (all.len() > own.len()).then(|| format!("{path}={}", ron::to_string(&all).unwrap_or_default()))
}

/// Repeats the runs of `found` until none ends at a failure that it could ignore. Each has its seed and its marks.
pub(super) fn behind(
    loaded: &ValidScenario,
    found: impl Iterator<Item = (u64, IndexMap<String, u64>)>,
    jobs: usize,
    stop: &AtomicBool,
) -> Vec<HiddenFailure> {
    let Some(model) = loaded.scenario.model.external() else { return Vec::new() };
    let mut ignored = BTreeSet::from_iter(model.ignored().1.iter().cloned());
    let names =
        |marks: &IndexMap<String, u64>| BTreeSet::from_iter(ignorable(marks.keys()).map(String::from));
    let found = found.map(|(seed, marks)| (seed, names(&marks)));
    let mut runs = Vec::from_iter(found.filter(|(_, failed)| !failed.is_empty()));
    let mut hidden = Vec::new();
    for _ in 0..DEPTH_MAX {
        runs.retain(|(_, failed)| !failed.is_subset(&ignored));
        ignored.extend(runs.iter().flat_map(|(_, failed)| failed.clone()));
        let Some(line) = ignoring(&loaded.scenario, &ignored).filter(|_| !runs.is_empty()) else { break };
        let Ok(patient) = loaded.with(std::slice::from_ref(&line)) else { break };
        let overrides = [&loaded.overrides[..], &[line]].concat();
        let repeat = |(seed, _): &(u64, _)| {
            if stop.load(Ordering::Relaxed) {
                return None;
            }
            let outcome = RunRequest::new(&patient, *seed).pulse(&SHARED_PULSE).attempt();
            Some((*seed, outcome.checks, names(&outcome.record.marks)))
        };
        let results = with_jobs(jobs, || par_map(&runs, repeat));
        runs.clear();
        for (seed, checks, failed) in results.into_iter().flatten() {
            runs.push((seed, failed));
            for check in checks {
                let Some(id) = FailureId::of(&check) else { continue };
                let replay = command("replay", &loaded.name, &overrides, seed);
                hidden.push(HiddenFailure { seed, check: check.name, id, detail: check.detail, replay });
            }
        }
    }
    hidden
}
