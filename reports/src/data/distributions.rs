//! Many runs of one scenario, reduced to what their charts show.

use checks::metric::gossip::infection_curve::Curve;
use checks::stats::summary::percentile;

use crate::draw::axis::Axis;
use crate::draw::number::{fixed, unit_of};

/// The values of failed runs count as one if they are nearer than this share of the axis, which is less than a pixel.
const RESOLUTION: f64 = 1.0 / 4_000.0;

/// Input for the report on many runs of one scenario.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Distributions {
    pub scenario: String,
    /// The seed of each run.
    pub seeds: Vec<u64>,
    /// The indexes of the runs that failed, ascending.
    pub failed: Vec<usize>,
    /// The failures of the first of those.
    pub failures: Vec<Failure>,
    /// The indexes of the runs without a verdict.
    pub undecided: Vec<usize>,
    pub metrics: Vec<Histogram>,
    /// Infection curves (spread of an update across nodes), for the runs that have one.
    pub curves: Vec<Curve>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Failure {
    pub seed: u64,
    /// Name of the failed check.
    pub check: String,
    /// One-line explanation.
    pub detail: String,
    /// Command that replays the run.
    pub replay: String,
}

/// One metric's distribution. All values are in `unit`.
#[derive(Clone, Debug, PartialEq)]
pub struct Histogram {
    /// The metric's name without its unit.
    pub(crate) name: String,
    pub(crate) unit: &'static str,
    /// The number of runs that have the metric.
    pub(crate) runs: usize,
    /// The quantiles of 2.5%, 50% and 97.5%.
    pub(crate) quantiles: (f64, f64, f64),
    pub(crate) axis: Axis,
    pub(crate) bins: Vec<usize>,
    pub(crate) failed_bins: Vec<usize>,
    /// The distinct values of the failed runs, sorted.
    pub(crate) failed: Vec<f64>,
}

impl Histogram {
    /// Takes a metric's value in each run, which is NaN if the run lacks it, and the indexes of the failed runs. Returns
    /// `None` if the values of several runs do not differ.
    #[must_use]
    pub fn of(metric: &str, mut values: Vec<f64>, failed_runs: &[usize]) -> Option<Histogram> {
        let of_failed = failed_runs.iter().filter_map(|run| values.get(*run).copied());
        let mut failed = Vec::from_iter(of_failed.filter(|value| value.is_finite()));
        values.retain(|value| value.is_finite());
        values.sort_unstable_by(f64::total_cmp);
        let (min, max) = (*values.first()?, *values.last()?);
        if values.len() > 1 && min == max {
            return None;
        }
        let (name, unit, size) = unit_of(metric, max.abs().max(min.abs()));
        values.iter_mut().chain(&mut failed).for_each(|value| *value /= size);
        let quantiles = (percentile(&values, 0.025)?, percentile(&values, 0.5)?, percentile(&values, 0.975)?);
        let (axis, columns) = columns(&values);
        let (bins, failed_bins) = (axis.bin(&values, columns), axis.bin(&failed, columns));
        failed.sort_unstable_by(f64::total_cmp);
        failed.dedup_by(|next, kept| axis.position(*next) - axis.position(*kept) < RESOLUTION);
        failed.shrink_to_fit();
        Some(Histogram { name, unit, runs: values.len(), quantiles, axis, bins, failed_bins, failed })
    }
}

/// Returns the x axis and bin count for sorted values: one bin per integer for a small integer range, otherwise 32.
fn columns(values: &[f64]) -> (Axis, usize) {
    let (min, greatest) = (values[0], values[values.len() - 1]);
    let few = greatest - min <= 24.0 && min.abs() < 1e9;
    if !few || values.iter().any(|value| value.fract() != 0.0) {
        return (Axis::spanning(min, greatest, 4, ""), 32);
    }
    let mut axis = Axis::spanning(min - 0.5, greatest + 0.5, 5, "");
    (axis.from, axis.to) = (min - 0.5, greatest + 0.5);
    let step = ((greatest - min) / 5.0).ceil().max(1.0);
    let many = ((greatest - min) / step) as usize;
    let tick = |i: usize| min + step * i as f64;
    axis.ticks = (0..=many).map(|i| (tick(i), fixed(tick(i), 0))).collect();
    (axis, (greatest - min) as usize + 1)
}

#[cfg(test)]
mod tests {
    use super::Histogram;

    #[test]
    fn a_histogram_counts_every_run_and_keeps_few_values() {
        let mut values = Vec::from_iter((1..=20_000).map(f64::from));
        values.push(f64::NAN);
        let all = Vec::from_iter(0..values.len());
        let histogram = Histogram::of("operations", values, &all).expect("values that differ");
        assert_eq!((histogram.runs, histogram.quantiles), (20_000, (500.0, 10_000.0, 19_500.0)));
        assert_eq!(histogram.failed_bins.iter().sum::<usize>(), 20_000);
        assert!(histogram.failed.len() <= 4_001, "{}", histogram.failed.len());
        assert_eq!(Histogram::of("operations", vec![3.0; 2], &[]), None);
    }
}
