//! Keeps a candidate from winning by work that it did not do: work that it left unfinished or lost, or operations that failed.

use checks::__private::{Better, better, metric};
use sim_core::__private::percent_trimmed;

use super::{RunKey, RunTable};
use crate::campaigns::run_summary::ERROR_RATE;

/// A candidate is behind if more than one of this many runs is. The test for a growing queue errs less often.
const RUNS_PER_EXCEPTION: u64 = 20;

/// The share of its operations by which a candidate's lost work may exceed another's.
const LOST_MAX: f64 = 0.01;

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
    /// Mean number of jobs or messages that the system accepted and then gave up.
    pub(crate) lost: f64,
    /// The part of that which the metrics of the comparison do not count.
    unweighed: f64,
    /// Mean number of operations.
    operations: f64,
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
        let most = |is_meant: &dyn Fn(&&str) -> bool| {
            metric::LOST_WORK.into_iter().filter(is_meant).map(mean).fold(0.0, f64::max)
        };
        let lost = most(&|_| true);
        Undone {
            runs: runs.len() as u64,
            runs_behind: runs.iter().filter(|run| run.is_behind(metrics)).count() as u64,
            runs_far_behind: runs.iter().filter(|run| run.is_behind(&[])).count() as u64,
            error_rate: mean(ERROR_RATE),
            lost,
            unweighed: lost - most(&|name| metrics.is_empty() || metrics.iter().any(|metric| metric == name)),
            operations: mean("operations"),
        }
    }

    /// Returns whether this candidate loses a larger share of its work than `other` loses or refuses.
    pub(crate) fn loses_more_than(&self, other: &Undone) -> bool {
        // Without operations, a share is NaN and the result is false.
        self.unweighed / self.operations > other.unweighed / other.operations + other.error_rate + LOST_MAX
    }

    pub(crate) fn is_behind(&self) -> bool {
        self.runs_behind * RUNS_PER_EXCEPTION > self.runs
    }
}

/// Returns for each candidate whether it may win by `metrics`. One that is behind may win only if all are: by metrics of
/// the work done, such as throughput, or if it has only a few stragglers. One that loses more work than another may win
/// only if `metrics` weigh that loss.
pub(crate) fn may_win(all: &[Undone], metrics: &[String]) -> Vec<bool> {
    let counts_work_done = !metrics.is_empty() && metrics.iter().all(|name| better(name) == Better::More);
    let are_all_behind = all.iter().all(Undone::is_behind);
    let is_close = |undone: &Undone| undone.runs_far_behind * RUNS_PER_EXCEPTION <= undone.runs;
    let keeps_up =
        |undone: &Undone| !undone.is_behind() || are_all_behind && (counts_work_done || is_close(undone));
    let loses_more = |own: &Undone| all.iter().any(|other| own.loses_more_than(other) && keeps_up(other));
    all.iter().map(|undone| keeps_up(undone) && (undone.unweighed == 0.0 || !loses_more(undone))).collect()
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
        list("dead letters and lost jobs", |undone| undone.lost, |count| format!("{count:.1} a run"))
    } else {
        String::new()
    }
}
