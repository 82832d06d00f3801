//! Means and quantiles of samples.

use checks::stats::summary::percentile;

/// Running mean and variance.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Moments {
    pub(crate) count: f64,
    sum: f64,
    squares: f64,
}

impl Moments {
    pub(crate) fn of(samples: &[i64]) -> Moments {
        let mut moments = Moments::default();
        samples.iter().for_each(|sample| moments.add(*sample as f64));
        moments
    }

    pub(crate) fn add(&mut self, value: f64) {
        self.count += 1.0;
        self.sum += value;
        self.squares += value * value;
    }

    pub(crate) fn mean(&self) -> f64 {
        self.sum / self.count.max(1.0)
    }

    pub(crate) fn variance(&self) -> f64 {
        (self.squares / self.count.max(1.0) - self.mean() * self.mean()).max(0.0)
    }

    /// Returns the standard error of the difference between two means.
    pub(crate) fn error_beside(&self, other: &Moments) -> f64 {
        (self.variance() / self.count.max(1.0) + other.variance() / other.count.max(1.0)).sqrt()
    }
}

/// Returns the nearest-rank quantile of sorted samples, or 0 if there are none.
pub(crate) fn quantile(sorted: &[i64], share: f64) -> i64 {
    percentile(sorted, share).unwrap_or(0)
}

pub(crate) fn sorted(samples: impl IntoIterator<Item = i64>) -> Vec<i64> {
    let mut samples: Vec<i64> = samples.into_iter().collect();
    samples.sort_unstable();
    samples
}

/// Returns at most `max` evenly spaced items.
pub(crate) fn thinned<T>(items: &[T], max: usize) -> impl Iterator<Item = &T> {
    items.iter().step_by(items.len().div_ceil(max).max(1))
}

/// Returns the largest number of intervals that overlap. An interval excludes its end.
pub(crate) fn peak_overlap(intervals: impl IntoIterator<Item = (i64, i64)>) -> u32 {
    let mut events: Vec<(i64, i32)> = intervals.into_iter().flat_map(|(a, b)| [(a, 1), (b, -1)]).collect();
    events.sort_unstable();
    let open = events.iter().scan(0, |open, (_, change)| {
        *open += change;
        Some(*open)
    });
    open.max().unwrap_or(0).max(1) as u32
}
