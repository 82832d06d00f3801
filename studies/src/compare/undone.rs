//! Keeps a candidate from winning by work that it did not do: work that it left unfinished or lost, operations that
//! failed, events that never ended, or nodes that its news never reached.

use checks::metric;
use checks::metric::descriptor::Better;
use checks::metric::direction::better;
use checks::metric::spans::UNREACHED_MAX;
use scenarios::campaigns::run_summary::ERROR_RATE;
use sim_core::types::number::percent_trimmed;

use super::{RunKey, RunTable};

/// A candidate is behind if more than one of this many runs is. The test for a growing queue errs less often.
const RUNS_PER_EXCEPTION: u64 = 20;

/// The share of its operations by which a candidate's lost work may exceed another's, and likewise of its nodes.
const LOST_MAX: f64 = 0.01;

const NONE_FINISHES: &str = "No candidate finishes what the metrics measure: none is recommended. Lengthen the run, or change the settings";

const ALL_BEHIND: &str = "Every candidate leaves work unfinished: none is recommended. Add capacity, lower the load, or give requests a timeout";

/// The work that one candidate did not do.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Undone {
    runs: u64,
    /// Number of runs whose metrics may look good only because of unfinished work.
    runs_behind: u64,
    /// Number of those that have an overload, or more than a few stragglers.
    runs_far_behind: u64,
    /// Mean share of the operations that did not succeed.
    error_rate: f64,
    /// Mean number of jobs or messages that the system accepted and then gave up.
    lost: f64,
    /// The part of that which the metrics of the comparison do not count.
    unweighed: f64,
    /// Mean number of operations.
    operations: f64,
    /// Number of runs in which the event of a metric, such as a failover, never ended.
    runs_unended: u64,
    /// Mean share of the live nodes that a time of gossip leaves out.
    unreached: f64,
    /// True if the metrics of the comparison include that share.
    weighs_reach: bool,
}

impl Undone {
    /// Reads a candidate's runs, which are to be judged by `metrics`.
    pub(crate) fn of(
        table: &RunTable,
        seeds: impl Iterator<Item = u64>,
        candidate: usize,
        metrics: &[String],
    ) -> Undone {
        let runs: Vec<_> = seeds.filter_map(|seed| table.get(RunKey { seed, candidate })).collect();
        let mean = |metric: &str| {
            runs.iter().filter_map(|run| run.value(metric)).sum::<f64>() / runs.len().max(1) as f64
        };
        let most = |is_meant: &dyn Fn(&&str) -> bool| {
            metric::LOST_WORK.into_iter().filter(is_meant).map(mean).fold(0.0, f64::max)
        };
        let lost = most(&|_| true);
        let unreached = |name: &String| {
            runs.iter().map(|run| run.unreached_share(name)).sum::<f64>() / runs.len().max(1) as f64
        };
        let mut reaches = metrics.iter().filter_map(|name| metric::reach_of(name));
        Undone {
            runs: runs.len() as u64,
            runs_behind: runs.iter().filter(|run| run.is_behind(metrics)).count() as u64,
            runs_far_behind: runs.iter().filter(|run| run.is_behind(&[])).count() as u64,
            error_rate: mean(ERROR_RATE),
            lost,
            unweighed: lost - most(&|name| metrics.is_empty() || metrics.iter().any(|metric| metric == name)),
            operations: mean("operations"),
            runs_unended: runs.iter().filter(|run| metrics.iter().any(|name| run.is_unended(name))).count()
                as u64,
            unreached: metrics.iter().map(unreached).fold(0.0, f64::max),
            weighs_reach: reaches.all(|reach| metrics.iter().any(|name| name == reach)),
        }
    }

    /// Returns whether this candidate loses a larger share of its work than `other` loses or refuses.
    pub(crate) fn loses_more_than(&self, other: &Undone) -> bool {
        // Without operations, a share is NaN and the result is false.
        self.unweighed / self.operations > other.unweighed / other.operations + other.error_rate + LOST_MAX
    }

    /// Returns whether this candidate's news misses more nodes than that of `other`, and no metric weighs that.
    pub(crate) fn misses_more_than(&self, other: &Undone) -> bool {
        !self.weighs_reach && self.unreached > other.unreached + LOST_MAX
    }

    fn is_behind(&self) -> bool {
        self.runs_behind * RUNS_PER_EXCEPTION > self.runs
    }

    fn is_unended(&self) -> bool {
        self.runs_unended * RUNS_PER_EXCEPTION > self.runs
    }

    /// Returns whether this candidate's events end, and its news gets about as far as that of any other.
    pub(crate) fn finishes_among(&self, all: &[Undone]) -> bool {
        !self.is_unended()
            && self.unreached <= UNREACHED_MAX
            && !all.iter().any(|other| self.misses_more_than(other))
    }

    /// Says why this candidate may not win among `all`.
    pub(crate) fn objection(&self, all: &[Undone]) -> String {
        let Undone { runs, runs_behind, runs_unended, lost, unreached, .. } = *self;
        if self.is_unended() {
            format!("the measured event has not ended in {runs_unended} of {runs} runs")
        } else if !self.finishes_among(all) {
            format!("its news never reaches {} of the live nodes", percent_trimmed(unreached, 1))
        } else if self.is_behind() {
            format!("leaves work unfinished in {runs_behind} of {runs} runs")
        } else {
            format!("gives up {lost:.1} accepted jobs a run, more than another candidate")
        }
    }
}

/// Returns whether a metric times events that may never end, other than requests and messages.
pub(crate) fn has_events(name: &str) -> bool {
    metric::quantity(name)
        .is_some_and(|quantity| quantity.unended().is_some() && !quantity.kind.has_stragglers())
}

/// Returns the conclusion if none of `all` may win.
pub(crate) fn none_may_win(all: &[Undone]) -> &'static str {
    if all.iter().any(|undone| undone.finishes_among(all)) { ALL_BEHIND } else { NONE_FINISHES }
}

/// Returns for each candidate whether it may win by `metrics`. One that is behind may win only if all are: by metrics of
/// the work done, such as throughput, or if it has only a few stragglers. One that loses more work than another may win
/// only if `metrics` weigh that loss. One whose events never end may not win at all.
pub(crate) fn may_win(all: &[Undone], metrics: &[String]) -> Vec<bool> {
    let counts_work_done = !metrics.is_empty() && metrics.iter().all(|name| better(name) == Better::More);
    let are_all_behind = all.iter().all(Undone::is_behind);
    let is_close = |undone: &Undone| undone.runs_far_behind * RUNS_PER_EXCEPTION <= undone.runs;
    let keeps_up =
        |undone: &Undone| !undone.is_behind() || are_all_behind && (counts_work_done || is_close(undone));
    let loses_more = |own: &Undone| all.iter().any(|other| own.loses_more_than(other) && keeps_up(other));
    let may_win =
        |own: &Undone| keeps_up(own) && own.finishes_among(all) && (own.unweighed == 0.0 || !loses_more(own));
    all.iter().map(may_win).collect()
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
    } else if metric::reach_of(metric).is_some() {
        list("nodes that never heard", |undone| undone.unreached, |share| percent_trimmed(share, 2))
    } else {
        String::new()
    }
}
