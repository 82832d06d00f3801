//! Keeps a candidate from winning by work that it did not do: work that it left unfinished, or operations that failed.

use checks::__private::{Better, better, metric};
use sim_core::__private::percent_trimmed;

use super::{RunKey, RunTable};
use crate::campaigns::run_summary::ERROR_RATE;

/// A candidate is behind if more than one of this many runs is. The test for a growing queue errs less often.
const RUNS_PER_EXCEPTION: u64 = 20;

pub(crate) const ALL_BEHIND: &str = "Every candidate leaves work unfinished: none is recommended. Add capacity, lower the load, or give requests a timeout";

/// The work that one candidate did not do.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Undone {
    pub(crate) runs: u64,
    /// Number of runs whose metrics may look good only because of unfinished work.
    pub(crate) runs_behind: u64,
    /// Number of those that have an overload, or more than a few stragglers.
    runs_far_behind: u64,
    /// Mean share of the operations that did not succeed.
    error_rate: f64,
    /// Mean number of dead letters.
    dead_letters: f64,
}

impl Undone {
    /// Reads a candidate's runs, which are to be judged by `metrics`.
    pub(crate) fn of(
        table: &RunTable,
        seeds: impl Iterator<Item = u64>,
        candidate: usize,
        metrics: &[String],
    ) -> Undone {
        let runs: Vec<_> = seeds.filter_map(|seed| table.logged(RunKey { seed, candidate })).collect();
        let mean = |metric: &str| {
            runs.iter().filter_map(|run| run.summary.value(metric)).sum::<f64>() / runs.len().max(1) as f64
        };
        Undone {
            runs: runs.len() as u64,
            runs_behind: runs.iter().filter(|run| run.is_behind(metrics)).count() as u64,
            runs_far_behind: runs.iter().filter(|run| run.is_behind(&[])).count() as u64,
            error_rate: mean(ERROR_RATE),
            dead_letters: mean("dead_letters"),
        }
    }

    pub(crate) fn is_behind(&self) -> bool {
        self.runs_behind * RUNS_PER_EXCEPTION > self.runs
    }
}

/// Returns for each candidate whether it may win by `metrics`. One that is behind may win only if all are: by metrics of
/// the work done, such as throughput, or if it has only a few stragglers.
pub(crate) fn may_win(all: &[Undone], metrics: &[String]) -> Vec<bool> {
    let counts_work_done = !metrics.is_empty() && metrics.iter().all(|name| better(name) == Better::More);
    let are_all_behind = all.iter().all(Undone::is_behind);
    let is_close = |undone: &Undone| undone.runs_far_behind * RUNS_PER_EXCEPTION <= undone.runs;
    all.iter()
        .map(|undone| !undone.is_behind() || are_all_behind && (counts_work_done || is_close(undone)))
        .collect()
}

/// Returns the end of a sentence about `metric`, if that is a time which leaves out the failures of these candidates.
pub(crate) fn failures_beside(metric: &str, candidates: &[(&str, Undone)]) -> String {
    let list = |what: &str, value: fn(&Undone) -> f64, show: fn(f64) -> String| {
        let each = candidates.iter().map(|(label, undone)| format!("{} with {label}", show(value(undone))));
        if candidates.iter().all(|(_, undone)| value(undone) == 0.0) {
            return String::new();
        }
        format!("; it leaves out {what}: {}", each.collect::<Vec<_>>().join(", "))
    };
    if metric::is_latency(metric) {
        list("failed operations", |undone| undone.error_rate, |rate| percent_trimmed(rate, 3))
    } else if metric::is_delivery_time(metric) {
        list("dead letters", |undone| undone.dead_letters, |count| format!("{count:.1} a run"))
    } else {
        String::new()
    }
}
