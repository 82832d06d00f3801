//! The 95% intervals of a study's means: binomial for a failure rate, and from Student's t for other metrics.

use checks::__private::{Difference, FailureRate, Proportion};
use checks::Summary;
use sim_core::__private::mean_with_interval;

/// Returns the counts behind the mean of a failure rate, or `None` for another metric.
pub(super) fn proportion(metric: &str, summary: &Summary) -> Option<Proportion> {
    let hits = libm::round(summary.mean * summary.runs as f64) as u64;
    FailureRate::of_metric(metric).map(|_| Proportion { hits, runs: summary.runs })
}

/// Summarizes a metric. The interval of a failure rate is asymmetric, so its `ci95` is that of the longer side.
pub(super) fn summary(metric: &str, values: Vec<f64>) -> Option<Summary> {
    let plain = Summary::of(values)?;
    let Some(rate) = proportion(metric, &plain) else { return Some(plain) };
    let [low, high] = rate.interval();
    let mean = rate.share();
    Some(Summary { mean, ci95: (mean - low).max(high - mean), ..plain })
}

/// Returns the ends of the mean's interval.
pub(super) fn ends(metric: &str, summary: &Summary) -> [f64; 2] {
    let symmetric = [summary.mean - summary.ci95, summary.mean + summary.ci95];
    proportion(metric, summary).map_or(symmetric, Proportion::interval)
}

/// Formats a mean with its interval.
pub(super) fn text(metric: &str, summary: &Summary) -> String {
    match proportion(metric, summary) {
        Some(rate) => rate.to_string(),
        None => mean_with_interval(summary.mean, summary.ci95, summary.runs),
    }
}

/// Gives a difference of failure rates a conservative interval. That difference is the share of seeds on which only
/// the candidate fails, less the share on which only the baseline fails, and each share has a binomial interval.
pub(crate) fn of_difference(metric: &str, difference: Difference) -> Difference {
    if FailureRate::of_metric(metric).is_none() {
        return difference;
    }
    let [worse, better] = [difference.greater, difference.smaller]
        .map(|hits| Proportion { hits, runs: difference.worlds }.interval());
    let ci95 = (worse[1] - better[0] - difference.mean).max(difference.mean - (worse[0] - better[1]));
    Difference { ci95, ci95_unpaired: difference.ci95_unpaired.max(ci95), ..difference }
}
