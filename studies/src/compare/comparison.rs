//! The result of a comparison.

use checks::metric::descriptor::Better;
use checks::stats::paired::{Difference, LEVEL};
use checks::stats::summary::Summary;
use indexmap::IndexMap;

use super::gate_result::GateResult;
use crate::looks::{Decision, Looks};

/// The result of comparing candidates on the same seeds.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// Name of the compared scenario or comparison file, as the user gave it.
    pub title: String,
    /// Command line that reproduces the comparison.
    pub command: String,
    /// Candidate labels, in plan order.
    pub labels: Vec<String>,
    /// Scenario name, overrides and hash of each candidate.
    pub scenarios: Vec<(String, Vec<String>, String)>,
    /// Index of the baseline candidate.
    pub baseline: usize,
    /// For each candidate, the indexes of the candidates that are larger versions of the same system, for example with
    /// more nodes.
    pub larger: Vec<Vec<usize>>,
    /// Seeds for which every candidate finished its run.
    pub seeds: Vec<u64>,
    /// The looks that decide the gates and the bounds.
    pub looks: Looks,
    /// For each candidate, the number of runs whose verdict differed from the scenario's expectation.
    pub unexpected: Vec<u64>,
    /// For each candidate, the first seed with an unexpected verdict.
    pub unexpected_first: Vec<Option<u64>>,
    /// For each candidate, the number of runs in which a check failed, expected or not.
    pub failed: Vec<u64>,
    /// For each candidate, the seeds that caused an outage: fewer than half of the operations succeeded.
    pub outages: Vec<Vec<u64>>,
    /// Mean cost of each candidate, if the scenarios define prices.
    pub costs: Option<Vec<f64>>,
    /// Fraction by which a smaller or cheaper candidate may trail the best and still be recommended.
    pub margin: f64,
    /// For each candidate, whether any run panicked. A candidate that panicked is never the best.
    pub panicked: Vec<bool>,
    /// Results by metric name.
    pub metrics: IndexMap<String, MetricComparison>,
    /// The requested bounds, and which candidates satisfy them.
    pub bounds: Vec<Bound>,
    /// Result of each regression gate (a limit on how much worse than the baseline a candidate may be) for each
    /// non-baseline candidate. Empty without gates.
    pub passages: Vec<GateResult>,
    /// Summary sentences: one per metric, then the recommendation, then the gate results.
    pub conclusions: Vec<String>,
    /// True if the comparison was interrupted before all runs finished.
    pub stopped: bool,
}

/// A bound on a metric's mean, and which candidates satisfy it.
#[derive(Clone, Debug)]
pub struct Bound {
    /// The bound as the user wrote it.
    pub text: String,
    /// For each candidate, `Some(true)` if the whole confidence interval of its mean satisfies the bound,
    /// `Some(false)` if the whole interval violates it, and `None` otherwise.
    pub kept: Vec<Option<bool>>,
    /// For each candidate, the decision before any doubt. A metric that no seed has fails.
    pub(crate) by_interval: Vec<Decision>,
    /// For each candidate, the number of individual runs that violate the bound. The mean can hide these.
    pub broken_worlds: Vec<u64>,
}

/// Comparison results for one metric.
#[derive(Clone, Debug)]
pub struct MetricComparison {
    /// Summary statistics for each candidate.
    pub candidates: Vec<Summary>,
    /// For each candidate, the number of runs that lack the metric.
    pub missing: Vec<u64>,
    /// Raw values, indexed by candidate and then by run.
    pub values: Vec<Vec<f64>>,
    /// Paired difference of each candidate from the baseline. The baseline's entry is zero.
    pub differences: Vec<Difference>,
    /// Holm-adjusted p-value of each candidate's difference. The adjustment covers all candidates and metrics of the
    /// comparison.
    pub p_adjusted: Vec<f64>,
    /// Direction in which the metric improves.
    pub better: Better,
    /// Index of the best candidate: one that is significantly better than the baseline, or else the baseline. `None` if
    /// no difference is significant or the metric's direction is unknown.
    pub best: Option<usize>,
    /// Candidates that do not differ significantly from the best. Never includes a baseline that lost to the best. The
    /// test is Bonferroni-corrected over all pairs, because the same runs selected the best.
    pub alike: Vec<usize>,
}

impl MetricComparison {
    /// Returns whether a candidate differs significantly from the baseline.
    #[must_use]
    pub fn is_different(&self, candidate: usize) -> bool {
        self.p_adjusted[candidate] < LEVEL
    }

    /// Returns whether candidates `a` and `b` differ significantly, after a Bonferroni correction for `pairs` tests.
    #[must_use]
    pub fn differ_significantly(&self, a: usize, b: usize, pairs: usize) -> bool {
        Difference::of(&self.values[a], &self.values[b]).p_value * (pairs as f64) < LEVEL
    }

    /// Returns a candidate's mean improvement over the baseline. Positive means better.
    #[must_use]
    pub fn gain(&self, candidate: usize) -> f64 {
        let difference = self.differences[candidate].mean;
        if self.better == Better::Less { -difference } else { difference }
    }
}

impl Comparison {
    /// Returns whether a candidate may be recommended: it never panicked and does as well on its checks as any other
    /// candidate.
    #[must_use]
    pub fn is_sound(&self, candidate: usize) -> bool {
        let kept = failure_counts(self.seeds.len() as u64, &self.unexpected, &self.failed, &self.outages);
        !self.panicked[candidate] && is_sound(&kept, kept[candidate])
    }

    /// Returns whether a candidate conclusively satisfies all bounds.
    #[must_use]
    pub fn meets_bounds(&self, candidate: usize) -> bool {
        self.bounds.iter().all(|bound| bound.kept[candidate] == Some(true))
    }
}

/// Returns the number of pairwise tests: candidate pairs times metrics.
pub(super) fn pairs(candidates: usize, metrics: usize) -> usize {
    metrics * candidates * (candidates - 1) / 2
}

/// Returns whether a candidate does as well on its checks as any other. Each tuple counts a candidate's runs with an
/// unexpected verdict and its runs with a failed check.
///
/// Returns false if another candidate has fewer unexpected verdicts. Also returns false if this candidate has failed
/// checks while another, with equally few unexpected verdicts, has none. This matters when a scenario expects a
/// violation that only some candidates have.
pub(crate) fn is_sound(all: &[(u64, u64)], (surprised, failed): (u64, u64)) -> bool {
    let min = all.iter().map(|(surprised, _)| *surprised).min().unwrap_or(0);
    surprised <= min && (failed == 0 || !all.contains(&(min, 0)))
}

/// Returns each candidate's `(unexpected, failed)` counts for [`is_sound`].
///
/// An outage counts as a failure even if no check reports it. A candidate with an outage in most runs ranks below all
/// others, however often those fail their checks.
pub(super) fn failure_counts(
    runs: u64,
    unexpected: &[u64],
    failed: &[u64],
    outages: &[Vec<u64>],
) -> Vec<(u64, u64)> {
    let count = |((unexpected, failed), outages): ((&u64, &u64), &Vec<u64>)| {
        let outages = outages.len() as u64;
        let is_mostly_out = outages * 2 > runs;
        (unexpected + if is_mostly_out { runs } else { 0 }, (*failed).max(outages))
    };
    unexpected.iter().zip(failed).zip(outages).map(count).collect()
}
