//! Random draws for the generators of a hunt. Drawn values have two significant digits, because users read them.

use sim_core::{Rng, SimDuration};

/// Draws a number from the log-uniform distribution between `min` and `max`.
pub(super) fn log_uniform(min: f64, max: f64, rng: &mut Rng) -> f64 {
    min * libm::pow(max / min, rng.unit())
}

/// Draws a duration from the log-uniform distribution between `shortest` and `longest`.
pub(super) fn duration(shortest: SimDuration, longest: SimDuration, rng: &mut Rng) -> SimDuration {
    rounded(SimDuration(log_uniform(shortest.0 as f64, longest.0 as f64, rng) as u64))
}

/// Rounds down to two significant digits.
pub(super) fn rounded(span: SimDuration) -> SimDuration {
    let unit = 10_u64.pow(span.0.checked_ilog10().unwrap_or(0).saturating_sub(1));
    SimDuration(span.0 / unit * unit)
}

pub(super) fn one_of<'a, T>(all: &'a [T], rng: &mut Rng) -> Option<&'a T> {
    all.get(rng.below(all.len() as u64) as usize)
}

/// Items to draw from, each with a probability in proportion to its weight.
#[derive(Debug)]
pub(super) struct Weighted<T> {
    /// Each item, with the sum of the weights up to and including its own.
    items: Vec<(T, f64)>,
}

impl<T> Weighted<T> {
    pub(super) fn new(items: impl Iterator<Item = (T, f64)>) -> Weighted<T> {
        let mut sum = 0.0;
        let add = |(item, weight)| {
            sum += weight;
            (item, sum)
        };
        Weighted { items: items.map(add).collect() }
    }

    pub(super) fn draw(&self, rng: &mut Rng) -> Option<&T> {
        let point = rng.unit() * self.items.last()?.1;
        self.items.get(self.items.partition_point(|(_, sum)| *sum < point)).map(|(item, _)| item)
    }
}

impl<T> Default for Weighted<T> {
    fn default() -> Weighted<T> {
        Weighted { items: Vec::new() }
    }
}
