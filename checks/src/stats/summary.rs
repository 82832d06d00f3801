//! Summary statistics: percentiles, and confidence intervals of means and proportions.

use serde::Serialize;

use super::{half_width, mean_variance};

/// Summary statistics of one metric over several runs.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Summary {
    /// Number of runs that have the metric.
    pub runs: u64,
    pub mean: f64,
    /// Half-width of the mean's 95% confidence interval (Student's t). 0 for a single run.
    pub ci95: f64,
    pub min: f64,
    pub p50: f64,
    pub p90: f64,
    pub p99: f64,
    pub max: f64,
}

impl Summary {
    /// Summarizes `values`. Returns `None` if there are none.
    #[must_use]
    pub fn of(mut values: Vec<f64>) -> Option<Summary> {
        values.sort_unstable_by(f64::total_cmp);
        let (min, max) = (*values.first()?, *values.last()?);
        let (mean, variance) = mean_variance(&values);
        let ci95 = half_width(variance, values.len());
        let at = |share| percentile(&values, share).unwrap_or(max);
        Some(Summary {
            runs: values.len() as u64,
            mean,
            ci95,
            min,
            p50: at(0.5),
            p90: at(0.9),
            p99: at(0.99),
            max,
        })
    }
}

/// Returns the nearest-rank percentile of `sorted`, for `share` between 0 and 1. Returns `None` for an empty slice.
#[must_use]
pub fn percentile<T: Copy>(sorted: &[T], share: f64) -> Option<T> {
    sorted.get(nearest_rank(sorted.len(), share)?).copied()
}

/// Like [`percentile`], for values in any order. It reorders them.
pub fn select_percentile<T: Copy + Ord>(values: &mut [T], share: f64) -> Option<T> {
    Some(*values.select_nth_unstable(nearest_rank(values.len(), share)?).1)
}

/// Returns the index of a percentile in a sorted list of this length.
fn nearest_rank(len: usize, share: f64) -> Option<usize> {
    // Subtract an epsilon so that rounding error cannot turn 0.99 × 100 into rank 100.
    let rank = libm::ceil(share * len as f64 - 1e-9).max(1.0) as usize;
    rank.min(len).checked_sub(1)
}

/// Returns the [`percentile`] of unsorted `values` for each of `shares`, which must ascend. Takes linear time, and
/// reorders `values`. Yields nothing if there are none.
pub(crate) fn select_percentiles<T: Copy + Ord>(
    values: &mut [T],
    shares: impl IntoIterator<Item = f64>,
) -> impl Iterator<Item = T> {
    // No value before `from` is larger than one after it.
    let mut from = 0;
    shares.into_iter().filter_map(move |share| {
        let index = nearest_rank(values.len(), share)?;
        values[from..].select_nth_unstable(index - from);
        from = index;
        Some(values[index])
    })
}

/// Returns the Wilson score interval for the proportion `hits / runs`, at `z` standard errors (1.96 for 95%).
#[must_use]
pub fn wilson(hits: u64, runs: u64, z: f64) -> (f64, f64) {
    if runs == 0 {
        return (0.0, 1.0);
    }
    let (n, p) = (runs as f64, hits as f64 / runs as f64);
    let middle = p + z * z / (2.0 * n);
    let half = z * libm::sqrt(p * (1.0 - p) / n + z * z / (4.0 * n * n));
    let scale = 1.0 + z * z / n;
    (((middle - half) / scale).max(0.0), ((middle + half) / scale).min(1.0))
}

#[cfg(test)]
mod tests {
    use super::{Summary, percentile, select_percentiles, wilson};

    proptest::proptest! {
        #[test]
        fn selecting_percentiles_equals_sorting(mut values in proptest::collection::vec(0u8..60, 0..300)) {
            let shares = [0.0, 0.5, 0.5, 0.9, 0.99, 0.999, 1.0];
            let selected: Vec<u8> = select_percentiles(&mut values, shares).collect();
            values.sort_unstable();
            assert!(shares.iter().filter_map(|share| percentile(&values, *share)).eq(selected));
        }
    }

    #[test]
    fn percentiles_are_nearest_ranks() {
        let values: Vec<u32> = (1..=100).collect();
        for (share, expected) in [(0.0, 1), (0.01, 1), (0.5, 50), (0.99, 99), (0.991, 100), (1.0, 100)] {
            assert_eq!(percentile(&values, share), Some(expected), "{share}");
        }
        assert_eq!(percentile::<u32>(&[], 0.5), None);
    }

    #[test]
    fn a_summary_of_a_few_values() {
        let summary = Summary::of(vec![4.0, 1.0, 3.0, 2.0]).expect("values");
        assert_eq!((summary.min, summary.p50, summary.max, summary.mean), (1.0, 2.0, 4.0, 2.5));
        // The half-width is t(3) × s / √4, with s = 1.2910 and t(3) = 3.1824.
        assert!((summary.ci95 - 2.0542).abs() < 0.001, "{}", summary.ci95);
        assert_eq!(Summary::of(Vec::new()), None);
    }

    #[test]
    fn a_share_has_an_interval() {
        let (low, high) = wilson(0, 100, 1.96);
        assert!(low == 0.0 && (high - 0.037).abs() < 0.001, "{high}");
        let (low, high) = wilson(50, 100, 1.96);
        assert!((low - 0.4038).abs() < 0.001 && (high - 0.5962).abs() < 0.001);
    }
}
