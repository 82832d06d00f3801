//! The 95% intervals of a study's means: binomial for a failure rate, and from Student's t for other metrics.

use checks::metric::failure_rate::FailureRate;
use checks::stats::paired::Difference;
use checks::stats::proportion::Proportion;
use checks::stats::summary::Summary;
use sim_core::types::number::mean_with_interval;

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

/// Formats a mean with its interval.
pub(super) fn text(metric: &str, summary: &Summary) -> String {
    match proportion(metric, summary) {
        Some(rate) => rate.to_string(),
        None => mean_with_interval(summary.mean, summary.ci95, summary.runs),
    }
}

/// Gives a difference of failure rates its interval. That difference is the share of seeds on which only the candidate
/// fails, less the share on which only the baseline fails. Their binomial errors add like those of correlated means.
pub(crate) fn of_difference(metric: &str, difference: Difference) -> Difference {
    if FailureRate::of_metric(metric).is_none() {
        return difference;
    }
    let [worse, better] =
        [difference.greater, difference.smaller].map(|hits| Proportion { hits, runs: difference.worlds });
    let ci95 = error(worse, better).max(error(better, worse));
    Difference { ci95, ci95_unpaired: difference.ci95_unpaired.max(ci95), ..difference }
}

/// Returns how far the first share less the second may be above its estimate. No seed counts for both.
fn error(first: Proportion, second: Proportion) -> f64 {
    let above = first.interval()[1] - first.share();
    let below = second.share() - second.interval()[0];
    let odds = |rate: Proportion| rate.hits as f64 / (rate.runs - rate.hits).max(1) as f64;
    let correlation = libm::sqrt(odds(first) * odds(second));
    libm::sqrt(above * above + below * below + 2.0 * correlation * above * below)
}

#[cfg(test)]
mod tests {
    use super::{Proportion, error};

    #[test]
    fn the_interval_of_a_difference_of_rates_covers_it() {
        const RUNS: u64 = 20;
        let weight = |chance: f64, count: u64| (1..=count).map(|step| chance / step as f64).product::<f64>();
        for (worse, better) in [(0.1, 0.0), (0.3, 0.05), (0.5, 0.5), (0.2, 0.2), (0.9, 0.05)] {
            let mut coverage = 0.0;
            for (a, b) in (0..=RUNS).flat_map(|a| (0..=RUNS - a).map(move |b| (a, b))) {
                let [first, second] = [a, b].map(|hits| Proportion { hits, runs: RUNS });
                let miss = worse - better - (first.share() - second.share());
                if (-error(second, first)..=error(first, second)).contains(&miss) {
                    coverage +=
                        weight(worse, a) * weight(better, b) * weight(1.0 - worse - better, RUNS - a - b)
                            / weight(1.0, RUNS);
                }
            }
            assert!((0.95..1.000_001).contains(&coverage), "{worse} and {better}: {coverage}");
        }
    }
}
