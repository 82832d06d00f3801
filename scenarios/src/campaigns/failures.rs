//! Counts the runs of each candidate that fail a check, whether or not the scenario expects that.

use checks::metric::failure_rate::FailureRate;
use checks::stats::proportion::Proportion;
use indexmap::{IndexMap, IndexSet};

use super::RunTable;

/// The failures of one candidate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Failures {
    /// The runs that failed, among those with a verdict.
    pub rate: Proportion,
    pub first_seed: Option<u64>,
}

impl Failures {
    /// Returns the failures of the first `candidates` candidates.
    #[must_use]
    pub fn of(runs: &RunTable, checks: FailureRate<'_>, candidates: usize) -> Vec<Failures> {
        let mut all = vec![Failures::default(); candidates];
        let mut silent = vec![0; candidates];
        for (key, run) in runs.table.iter().filter(|(key, _)| key.candidate < candidates) {
            let own = &mut all[key.candidate];
            let verdict = run.fails(checks);
            own.rate.runs += u64::from(verdict.is_some());
            if verdict == Some(true) {
                own.rate.hits += 1;
                own.first_seed.get_or_insert(key.seed);
            }
            let is_undecided =
                run.panic.is_some() || run.undecided_checks.iter().any(|name| checks.counts(name));
            silent[key.candidate] += u64::from(verdict.is_none() && !is_undecided);
        }
        // A run lists some checks only if they fail, such as that of a program's crash.
        for (own, silent) in all.iter_mut().zip(silent).filter(|(own, _)| own.rate.hits > 0) {
            own.rate.runs += silent;
        }
        all
    }

    /// Returns each check that fails in some run, with the failures of every candidate.
    #[must_use]
    pub fn by_check(runs: &RunTable, candidates: usize) -> Vec<(String, Vec<Failures>)> {
        let names: IndexSet<&String> = runs.table.values().flat_map(|run| &run.failed_checks).collect();
        names
            .into_iter()
            .map(|name| (name.clone(), Failures::of(runs, FailureRate::Check(name), candidates)))
            .collect()
    }

    /// Returns each check that has no verdict in some runs, with their number.
    #[must_use]
    pub fn undecided(runs: &RunTable) -> Vec<(String, u64)> {
        let mut counts = IndexMap::new();
        let mut notable = IndexSet::new();
        for run in runs.table.values() {
            run.undecided_checks.iter().for_each(|name| *counts.entry(name.clone()).or_default() += 1);
            // A failure can end a run before other checks decide, which matters only to those that have a rate.
            notable.extend(if run.failed_checks.is_empty() {
                &run.undecided_checks
            } else {
                &run.failed_checks
            });
        }
        counts.into_iter().filter(|(name, _)| notable.contains(name)).collect()
    }
}
