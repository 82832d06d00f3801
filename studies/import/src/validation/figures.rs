//! An observed value with its 95% interval, and the verdict on a prediction of it.

use serde::Serialize;

use super::samples::{Outcome, RouteSample, Sample};
use crate::statistics::{Moments, quantile, sorted};

/// Smallest difference between error shares that can fail a comparison.
const ERROR_SHARE_FLOOR: f64 = 0.005;

/// Number of consecutive parts of a recording whose variation gives its intervals.
const BATCHES: usize = 20;

/// Points of a distribution, as (nanoseconds, share of the requests that took at most that long).
pub type Curve = Vec<(f64, f64)>;

/// The relative errors that are accepted.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Tolerance {
    pub usual: f64,
    pub p99: f64,
    /// Whether a prediction within the observation's interval is accepted too.
    pub accepts_interval: bool,
}

#[derive(Clone, Copy, Debug, Serialize)]
pub struct Figure {
    pub observed: f64,
    /// The 95% interval of the observation, or a histogram's bucket. The upper end may be unknown.
    pub low: f64,
    pub high: Option<f64>,
    pub predicted: Option<f64>,
    /// The prediction's relative error.
    pub error: Option<f64>,
    pub agrees: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Estimate {
    pub(super) value: f64,
    pub(super) low: f64,
    pub(super) high: f64,
    /// Whether the value is only known to lie in the interval.
    pub(super) is_bucket: bool,
}

impl Estimate {
    pub(super) fn beside(self, predicted: Option<f64>, allowed: f64, tolerance: Tolerance) -> Figure {
        let agrees = |predicted: f64| match self.is_bucket {
            true => (self.low * (1.0 - allowed)..=self.high * (1.0 + allowed)).contains(&predicted),
            false => {
                (predicted - self.value).abs() <= allowed * self.value
                    || (tolerance.accepts_interval && (self.low..=self.high).contains(&predicted))
            }
        };
        Figure {
            observed: self.value,
            low: self.low,
            high: self.high.is_finite().then_some(self.high),
            predicted,
            error: predicted.filter(|_| self.value > 0.0).map(|predicted| predicted / self.value - 1.0),
            agrees: predicted.is_some_and(agrees),
        }
    }

    pub(super) fn beside_errors(self, predicted: Option<f64>, tolerance: Tolerance) -> Figure {
        let figure = self.beside(predicted, tolerance.usual, tolerance);
        Figure {
            agrees: figure.agrees
                || predicted.is_some_and(|share| (share - self.value).abs() <= ERROR_SHARE_FLOOR),
            ..figure
        }
    }

    /// Returns a share with Wilson's interval, for `count` independent requests.
    pub(super) fn share(share: f64, count: f64) -> Estimate {
        let weight = 1.96 * 1.96 / count.max(1.0);
        let (centre, half) =
            (share + weight / 2.0, (weight * share * (1.0 - share) + weight * weight / 4.0).sqrt());
        let (low, high) = ((centre - half) / (1.0 + weight), (centre + half) / (1.0 + weight));
        Estimate { value: share, low: low.clamp(0.0, share), high: high.clamp(share, 1.0), is_bucket: false }
    }
}

/// The observed side of a row.
pub(super) struct Observed {
    pub(super) requests: u64,
    pub(super) by_caller: bool,
    pub(super) rate: Option<Estimate>,
    pub(super) errors: Option<Estimate>,
    pub(super) p50: Estimate,
    pub(super) p99: Estimate,
    pub(super) curve: Curve,
    /// The longest request in nanoseconds, if it is known.
    pub(super) longest: Option<i64>,
}

impl Observed {
    pub(super) fn of_traces(routes: &[&RouteSample], period: Option<f64>) -> Observed {
        let (called, served) = (
            Sample::joined(routes.iter().map(|one| &one.called)),
            Sample::joined(routes.iter().map(|one| &one.served)),
        );
        let by_caller = 10 * called.requests.len() >= 9 * served.requests.len();
        let sample = if by_caller { called } else { served };
        let (count, times) =
            (sample.requests.len() as f64, sorted(sample.requests.iter().map(|request| request.duration)));
        let time = |share: f64| {
            let value = quantile(&times, share);
            let ranks =
                Estimate::share(share, independent_count(&sample, |request| request.duration <= value));
            let high = if ranks.high > 1.0 - 1.0 / count {
                f64::INFINITY
            } else {
                quantile(&times, ranks.high) as f64
            };
            Estimate {
                value: value as f64 / 1e6,
                low: quantile(&times, ranks.low) as f64 / 1e6,
                high: high / 1e6,
                is_bucket: false,
            }
        };
        let rate = period.map(|period| {
            let (value, spread) = (sample.weight() / period, 1.96 / count.sqrt());
            Estimate {
                value,
                low: value * (1.0 - spread).max(0.0),
                high: value * (1.0 + spread),
                is_bucket: false,
            }
        });
        let errors =
            Some(Estimate::share(sample.error_share(), independent_count(&sample, |request| request.failed)));
        Observed {
            requests: count as u64,
            by_caller,
            rate,
            errors,
            p50: time(0.5),
            p99: time(0.99),
            curve: curve(&times),
            longest: times.last().copied(),
        }
    }
}

/// Returns the number of independent requests that would measure a share as precisely. Neighbours in a queue are slow
/// together, so it is often far below the real number (the method of batch means).
fn independent_count(sample: &Sample, has: impl Fn(&Outcome) -> bool) -> f64 {
    let (count, mut shares) = (sample.requests.len(), Moments::default());
    if count < 5 * BATCHES {
        return count as f64;
    }
    for batch in sample.requests.chunks_exact(count / BATCHES).take(BATCHES) {
        shares.add(batch.iter().filter(|request| has(request)).count() as f64 / batch.len() as f64);
    }
    let variance = shares.variance() / (BATCHES - 1) as f64;
    if variance > 0.0 {
        (shares.mean() * (1.0 - shares.mean()) / variance).min(count as f64)
    } else {
        count as f64
    }
}

/// Returns points of sorted times that are evenly spaced on an axis of nines.
pub(super) fn curve(times: &[i64]) -> Curve {
    let last = 1.0 - 1.0 / times.len().max(2) as f64;
    let mut shares: Vec<f64> = (0..=240).map(|step| 1.0 - libm::pow(10.0, -f64::from(step) / 60.0)).collect();
    shares.extend([0.1, 0.5]);
    shares.sort_by(f64::total_cmp);
    shares.retain(|share| *share <= last && !times.is_empty());
    shares.into_iter().map(|share| (quantile(times, share) as f64, share)).collect()
}
