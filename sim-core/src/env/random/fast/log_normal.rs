//! Fast sampling of log-normal durations, with an approximation accurate to about ten digits.
//!
//! A sample needs a normal quantile and then an exponential. For the quantile, each binade (power-of-two range) of the
//! tail probability is split into eight intervals. On each interval, a degree-five polynomial interpolates
//! [`normal::quantile`] at the Chebyshev nodes. The exponential is computed as a table value 2^(i/32) times a
//! degree-four polynomial. Tail probabilities below 2⁻²¹ use the exact functions.

use std::sync::OnceLock;

use super::{ROUND, round_if_certain};
use crate::env::random::normal;
use crate::types::time::SimDuration;

/// Number of leading mantissa bits that select an interval within a binade (a power-of-two range).
pub(super) const PART_BITS: u32 = 3;
/// Number of polynomial coefficients per interval.
pub(super) const TERMS: usize = 6;
/// Number of binades (power-of-two ranges) that the table covers, from 2⁻²¹ to 1/2.
const BINADES: usize = 20;
/// The leading bits (exponent and `PART_BITS` mantissa bits) of the `f64` 2⁻²¹, the smallest tail probability in the
/// table.
const FIRST: u64 = (1023 - 21) << PART_BITS;
/// Number of intervals in the table.
const PARTS: usize = BINADES << PART_BITS;

/// Upper bound on the error of the fitted quantile. The worst error on a dense grid is 9.2e-11.
const QUANTILE_ERROR: f64 = 4e-10;
/// Upper bound on the relative error of the fast exponential. The first term that its polynomial omits is below
/// 1.3e-12.
const EXPONENTIAL_ERROR: f64 = 4e-12;

/// Number of entries in the exponential's table per factor of two.
const STEPS: usize = 32;

struct Tables {
    quantiles: [[f64; TERMS]; PARTS],
    /// The f64 bit patterns of 2^(i/32).
    powers: [u64; STEPS],
}

static TABLES: OnceLock<Tables> = OnceLock::new();

/// Returns `median` × exp(`sigma` × z), rounded to the nearest nanosecond, where z is the normal quantile of `p`.
#[inline(never)]
pub(in crate::env::random) fn log_normal(median: SimDuration, sigma: f64, p: f64) -> SimDuration {
    match approximate(TABLES.get_or_init(tables), median.0 as f64, sigma, p) {
        Some(ns) => SimDuration(ns),
        None => exact(median, sigma, p),
    }
}

#[cold]
fn exact(median: SimDuration, sigma: f64, p: f64) -> SimDuration {
    median.times(libm::exp(sigma * normal::quantile(p)))
}

/// Returns the result in nanoseconds, or `None` if the approximation cannot guarantee the exact rounding.
#[inline]
fn approximate(tables: &Tables, median: f64, sigma: f64, p: f64) -> Option<u64> {
    let tail = p.min(1.0 - p);
    let bits = tail.to_bits();
    let terms = tables.quantiles.get((bits >> (52 - PART_BITS)).wrapping_sub(FIRST) as usize)?;
    let within = f64::from_bits(bits & (u64::MAX >> (12 + PART_BITS)) | 1.0f64.to_bits()) - MIDDLE;
    let exponent = sigma * polynomial(terms, within).copysign(p - 0.5);
    if exponent.abs() >= 600.0 || sigma >= 1e6 {
        return None;
    }
    let rounded = exponent * (STEPS as f64 / std::f64::consts::LN_2) + ROUND;
    let rest = exponent - (rounded - ROUND) * (std::f64::consts::LN_2 / STEPS as f64);
    let step = rounded.to_bits();
    let power = tables.powers[step as usize % STEPS].wrapping_add((step / STEPS as u64) << 52);
    let square = rest * rest;
    let growth = (1.0 + rest) + square * ((0.5 + rest * (1.0 / 6.0)) + square * (1.0 / 24.0));
    let value = median * (f64::from_bits(power) * growth);
    let error = value * (sigma * QUANTILE_ERROR + EXPONENTIAL_ERROR);
    round_if_certain(value, error)
}

/// Evaluates a polynomial with its terms grouped in pairs, so the CPU can compute the pairs in parallel.
#[inline(always)]
pub(super) fn polynomial(terms: &[f64; TERMS], x: f64) -> f64 {
    let [a, b, c, d, e, f] = *terms;
    let square = x * x;
    (a + b * x) + square * ((c + d * x) + square * (e + f * x))
}

/// Midpoint of the interval that starts at 1.
const MIDDLE: f64 = 1.0 + WIDTH / 2.0;
pub(super) const WIDTH: f64 = 1.0 / (1 << PART_BITS) as f64;

#[cold]
fn tables() -> Tables {
    let mut powers = [0; STEPS];
    for (i, power) in powers.iter_mut().enumerate() {
        *power = libm::exp2(i as f64 / STEPS as f64).to_bits();
    }
    let (mut quantiles, nodes) = ([[0.0; TERMS]; PARTS], ChebyshevNodes::new());
    for (i, terms) in quantiles.iter_mut().enumerate() {
        *terms = nodes.fit(nodes.of_part(FIRST + i as u64).map(|tail| -normal::quantile(tail)));
    }
    Tables { quantiles, powers }
}

/// The Chebyshev interpolation nodes of an interval, as offsets from its midpoint.
pub(super) struct ChebyshevNodes([f64; TERMS]);

impl ChebyshevNodes {
    pub(super) fn new() -> ChebyshevNodes {
        let mut nodes = [0.0; TERMS];
        for (i, node) in nodes.iter_mut().enumerate() {
            let angle = std::f64::consts::PI * (2 * i + 1) as f64 / (2 * TERMS) as f64;
            *node = WIDTH / 2.0 * libm::cos(angle);
        }
        ChebyshevNodes(nodes)
    }

    /// Returns the positions of the Chebyshev nodes in one interval. `top` identifies the interval by the exponent and
    /// leading mantissa bits that its `f64` values share.
    pub(super) fn of_part(&self, top: u64) -> [f64; TERMS] {
        let first = f64::from_bits(top << (52 - PART_BITS));
        let binade = f64::from_bits(first.to_bits() >> 52 << 52);
        self.0.map(|within| first + binade * (within + WIDTH / 2.0))
    }

    /// Returns the coefficients of the polynomial through `values` at the nodes, constant term first.
    pub(super) fn fit(&self, values: [f64; TERMS]) -> [f64; TERMS] {
        // Compute Newton's divided differences, then expand them into coefficients.
        let (nodes, mut differences) = (&self.0, values);
        for order in 1..TERMS {
            for i in (order..TERMS).rev() {
                differences[i] = (differences[i] - differences[i - 1]) / (nodes[i] - nodes[i - order]);
            }
        }
        let mut terms = [0.0; TERMS];
        for (node, difference) in nodes.iter().zip(differences).rev() {
            for degree in (0..TERMS).rev() {
                let lower = if degree > 0 { terms[degree - 1] } else { difference };
                terms[degree] = lower - terms[degree] * node;
            }
        }
        terms
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, prop_oneof};

    use super::{QUANTILE_ERROR, TABLES, approximate, exact, log_normal, tables};
    use crate::env::random::Rng;
    use crate::env::random::normal::quantile;
    use crate::types::time::SimDuration;

    proptest::proptest! {
        /// Compares the fast sampler with the exact computation.
        #[test]
        fn every_value_is_that_of_the_exact_functions(
            median in prop_oneof![0u64..10, 0u64..10_000_000, any::<u64>()],
            sigma in prop_oneof![0.0..3.0f64, 0.0..1e-6f64, 0.0..1e6f64],
            key in any::<u64>(),
        ) {
            let mut rng = Rng::from_key(key);
            for _ in 0..200 {
                let p = rng.open_unit();
                assert_eq!(log_normal(SimDuration(median), sigma, p), exact(SimDuration(median), sigma, p), "{p}");
            }
        }
    }

    #[test]
    fn it_mostly_can_tell() {
        let (mut rng, tables) = (Rng::from_key(1), TABLES.get_or_init(tables));
        let known = |p| approximate(tables, 250_000.0, 0.4, p);
        let unknown = (0..100_000).filter(|_| known(rng.open_unit()).is_none()).count();
        assert!(unknown < 100, "{unknown} of 100,000 draws took the exact functions");
        for p in [0.5, 1e-9, 1.0 - 1e-9] {
            assert_eq!(known(p), None, "{p} lies outside the tables");
        }
    }

    /// Checks the error bound of the fitted quantile. This error matters only for medians so large that it exceeds a
    /// nanosecond.
    #[test]
    fn the_fitted_quantile_is_as_near_as_is_said() {
        let tables = TABLES.get_or_init(tables);
        let mut worst = 0.0f64;
        for i in 0..2_000_000u64 {
            let p = (i as f64 + 0.5) / 4_000_000.0;
            let terms = tables.quantiles.get((p.to_bits() >> 49).wrapping_sub(super::FIRST) as usize);
            let Some(terms) = terms else { continue };
            let within = f64::from_bits(p.to_bits() << 15 >> 15 | 1.0f64.to_bits()) - super::MIDDLE;
            let fitted = super::polynomial(terms, within);
            worst = worst.max((fitted + quantile(p)).abs());
        }
        assert!(worst < QUANTILE_ERROR / 4.0, "{worst:e}");
    }
}
