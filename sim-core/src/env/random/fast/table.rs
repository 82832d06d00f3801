//! A precomputed table for one log-normal distribution, which maps a draw directly to a duration, accurate to about
//! nine digits.
//!
//! [`super::log_normal`] computes a quantile and then an exponential; this table evaluates just one degree-five
//! polynomial. In each tail, every binade (power-of-two range) of the probability is split into eight intervals. Each
//! interval has its own polynomial, interpolated at the Chebyshev nodes.
//!
//! Building the table takes 15 µs, the time of about 600 draws, so it suits distributions that are sampled very often.
//! Tail probabilities below 2⁻¹¹ and distributions with a large `sigma` fall back to [`super::log_normal`].

use std::sync::OnceLock;

use super::log_normal::{ChebyshevNodes, PART_BITS, TERMS, WIDTH, log_normal, polynomial};
use super::round_if_certain;
use crate::env::random::{Rng, normal};
use crate::types::time::SimDuration;

/// Number of binades (power-of-two ranges) per tail, from 2⁻¹¹ to 1/2.
const BINADES: usize = 10;
/// Number of intervals per tail.
const PARTS: usize = BINADES << PART_BITS;
/// Number of random bits in a draw.
const DRAW_BITS: u32 = 53;
/// The leading bits (exponent and `PART_BITS` mantissa bits) of the smallest draw that the table covers, as an `f64`.
/// That draw has tail probability 2⁻¹¹.
const FIRST: u64 = (1023 + (DRAW_BITS as u64 - 11)) << PART_BITS;
/// Largest `sigma` for which a table is built.
const SIGMA_MAX: f64 = 2.0;

/// A fast sampler for one log-normal distribution.
#[derive(Debug)]
pub(crate) struct LogNormalTable {
    median: SimDuration,
    sigma: f64,
    /// Upper bound on the relative error of a table value.
    error: f64,
    /// Polynomial coefficients per interval: the lower tail, then the upper tail.
    parts: Box<[[f64; TERMS]; 2 * PARTS]>,
}

/// Normal quantiles at the interpolation nodes of each interval of the lower tail.
static QUANTILES: OnceLock<[[f64; TERMS]; PARTS]> = OnceLock::new();

impl LogNormalTable {
    /// Builds the table. Returns `None` if `sigma` is above `SIGMA_MAX`.
    pub(crate) fn new(median: SimDuration, sigma: f64) -> Option<LogNormalTable> {
        if !(0.0..=SIGMA_MAX).contains(&sigma) {
            return None;
        }
        let (quantiles, nodes) = (QUANTILES.get_or_init(quantiles), ChebyshevNodes::new());
        let mut parts = Box::new([[0.0; TERMS]; 2 * PARTS]);
        for (half, sigma) in parts.as_chunks_mut::<PARTS>().0.iter_mut().zip([sigma, -sigma]) {
            for (part, at) in half.iter_mut().zip(quantiles) {
                *part = nodes.fit(at.map(|z| median.0 as f64 * libm::exp(sigma * z)));
            }
        }
        Some(LogNormalTable { median, sigma, error: error(sigma), parts })
    }

    /// Samples a duration, with the same result as [`crate::env::random::distribution::Distribution::sample`].
    #[inline(always)]
    pub(crate) fn sample(&self, rng: &mut Rng) -> SimDuration {
        let draw = rng.bits() >> (64 - DRAW_BITS);
        match self.sample_fast(draw) {
            Some(ns) => SimDuration(ns),
            None => self.sample_exact(draw),
        }
    }

    #[cold]
    #[inline(never)]
    fn sample_exact(&self, draw: u64) -> SimDuration {
        log_normal(self.median, self.sigma, (draw as f64 + 0.5) * (1.0 / (1u64 << DRAW_BITS) as f64))
    }

    #[inline(always)]
    fn sample_fast(&self, draw: u64) -> Option<u64> {
        let value = self.value(draw)?;
        round_if_certain(value, value * self.error)
    }

    /// Returns the approximate duration in nanoseconds, or `None` if the draw is outside the table.
    #[inline(always)]
    fn value(&self, draw: u64) -> Option<f64> {
        let upper = draw >> (DRAW_BITS - 1);
        let tail = draw ^ (upper.wrapping_neg() >> (64 - DRAW_BITS));
        let bits = (tail as f64 + 0.5).to_bits();
        let part = (bits >> (52 - PART_BITS)).wrapping_sub(FIRST) as usize;
        if part >= PARTS {
            return None;
        }
        let terms = &self.parts[part + if upper == 0 { 0 } else { PARTS }];
        let within = f64::from_bits(bits & (u64::MAX >> (12 + PART_BITS)) | 1.0f64.to_bits());
        Some(polynomial(terms, within - (1.0 + WIDTH / 2.0)))
    }
}

/// Returns an upper bound on the relative error of a table value. The bound is at least 1.7 times the worst error
/// measured on a dense grid, plus the error of the exact functions.
fn error(sigma: f64) -> f64 {
    6e-10 * sigma * (1.0 + sigma) + 4e-12
}

#[cold]
fn quantiles() -> [[f64; TERMS]; PARTS] {
    let (mut quantiles, nodes) = ([[0.0; TERMS]; PARTS], ChebyshevNodes::new());
    for (i, at) in quantiles.iter_mut().enumerate() {
        let draws = nodes.of_part(FIRST + i as u64);
        *at = draws.map(|draw| normal::quantile(draw / (1u64 << DRAW_BITS) as f64));
    }
    quantiles
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, prop_oneof};

    use super::{DRAW_BITS, LogNormalTable, error};
    use crate::env::random::distribution::Distribution;
    use crate::env::random::{Rng, normal};
    use crate::types::time::SimDuration;

    proptest::proptest! {
        /// Compares the table with sampling the distribution directly.
        #[test]
        fn every_value_is_the_distributions(
            median in prop_oneof![0u64..10, 0u64..10_000_000, any::<u64>()],
            sigma in prop_oneof![0.0..2.0f64, 0.0..1e-6f64, proptest::strategy::Just(2.0)],
            key in any::<u64>(),
        ) {
            let table = LogNormalTable::new(SimDuration(median), sigma).expect("it is narrow");
            let whole = Distribution::LogNormal { median: SimDuration(median), sigma };
            let (mut rng, mut twin) = (Rng::from_key(key), Rng::from_key(key));
            for _ in 0..200 {
                assert_eq!(table.sample(&mut rng), whole.sample(&mut twin));
            }
            assert_eq!(rng, twin);
        }
    }

    #[test]
    fn a_wide_distribution_has_none() {
        assert!(LogNormalTable::new(SimDuration::ms(1), 2.1).is_none());
        assert!(LogNormalTable::new(SimDuration::ms(1), f64::NAN).is_none());
    }

    #[test]
    fn it_mostly_can_tell() {
        let table = LogNormalTable::new(SimDuration::us(250), 0.4).expect("it is narrow");
        let mut rng = Rng::from_key(1);
        let unknown = (0..100_000).filter(|_| table.sample_fast(rng.bits() >> 11).is_none()).count();
        // About 98 of the draws fall in the tails below 2⁻¹¹, which the table does not cover.
        assert!(unknown < 150, "{unknown} of 100,000 draws took the other way");
    }

    /// Uses a very large median, so that rounding to nanoseconds does not hide the table's error.
    #[test]
    fn values_are_as_near_as_is_said() {
        for sigma in [1e-3, 0.1, 0.4, 1.0, 1.5, 2.0] {
            let table = LogNormalTable::new(SimDuration(1 << 40), sigma).expect("it is narrow");
            let (mut worst, mut known) = (0.0f64, 0);
            for i in 0..400_000u64 {
                let draw = (i << (DRAW_BITS - 19)) + (1 << 30);
                let Some(value) = (draw < 1 << DRAW_BITS).then(|| table.value(draw)).flatten() else {
                    continue;
                };
                let p = (draw as f64 + 0.5) / (1u64 << DRAW_BITS) as f64;
                let exact = (1u64 << 40) as f64 * libm::exp(sigma * normal::quantile(p));
                worst = worst.max((value / exact - 1.0).abs());
                known += 1;
            }
            assert!(known > 390_000 && worst < error(sigma) / 1.7, "sigma {sigma}: {worst:e} of {known}");
        }
    }
}
