//! Fast sampling of exponential durations. The logarithm comes from a table for the leading mantissa bits, plus a short
//! polynomial for the remainder.

use std::sync::OnceLock;

use super::round_if_certain;
use crate::types::time::SimDuration;

/// Number of leading mantissa bits that index the table.
const PART_BITS: u32 = 7;
const PARTS: usize = 1 << PART_BITS;

/// Upper bound on the difference between the fast and the exact logarithm. Logarithms here have magnitudes up to 40,
/// and rounding costs each a few units in the last place. The polynomial adds an error of up to (2⁻⁸)⁶/6.
const ERROR: f64 = 4e-14;
/// Upper bound on the relative rounding error of the final product.
const ROUNDING: f64 = 5e-16;

/// A table entry for one subinterval of [1, 2).
#[derive(Clone, Copy)]
struct LogEntry {
    /// Reciprocal of the subinterval's midpoint.
    inverse: f64,
    /// Natural logarithm of the midpoint, computed as −ln(`inverse`).
    logarithm: f64,
}

static LOG_TABLE: OnceLock<[LogEntry; PARTS]> = OnceLock::new();

/// Returns `mean` × −ln(`p`), rounded to the nearest nanosecond, for 0 < `p` ≤ 1.
#[inline(never)]
pub(crate) fn exponential(mean: SimDuration, p: f64) -> SimDuration {
    // Converting i64 to f64 takes fewer instructions than converting u64.
    let Ok(signed) = i64::try_from(mean.0) else { return exact(mean, p) };
    let mean_ns = signed as f64;
    let value = -mean_ns * logarithm(LOG_TABLE.get_or_init(build_table), p);
    match round_if_certain(value, mean_ns * ERROR + value * ROUNDING) {
        Some(ns) => SimDuration(ns),
        None => exact(mean, p),
    }
}

#[cold]
fn exact(mean: SimDuration, p: f64) -> SimDuration {
    mean.times(-libm::log(p))
}

#[inline]
fn logarithm(parts: &[LogEntry; PARTS], p: f64) -> f64 {
    let bits = p.to_bits();
    let exponent = (bits >> 52) as i64 - 1023;
    let LogEntry { inverse, logarithm } = parts[(bits >> (52 - PART_BITS)) as usize % PARTS];
    let rest = f64::from_bits(bits & (u64::MAX >> 12) | 1.0f64.to_bits()) * inverse - 1.0;
    let square = rest * rest;
    let of_rest = rest + square * ((rest * (1.0 / 3.0) - 0.5) + square * (rest * (1.0 / 5.0) - 0.25));
    // Add `of_rest` last, because it takes longest to compute. The CPU can sum the other terms meanwhile.
    (exponent as f64 * std::f64::consts::LN_2 + logarithm) + of_rest
}

#[cold]
fn build_table() -> [LogEntry; PARTS] {
    std::array::from_fn(|i| {
        let inverse = 1.0 / (1.0 + (i as f64 + 0.5) / PARTS as f64);
        LogEntry { inverse, logarithm: -libm::log(inverse) }
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, prop_oneof};

    use super::{ERROR, LOG_TABLE, build_table, exact, exponential, logarithm, round_if_certain};
    use crate::env::random::Rng;
    use crate::types::time::SimDuration;

    proptest::proptest! {
        /// Compares the fast sampler with the exact computation.
        #[test]
        fn every_value_is_that_of_the_exact_functions(
            mean in prop_oneof![0u64..10, 0u64..100_000_000_000, 0u64..100_000_000_000_000, any::<u64>()],
            key in any::<u64>(),
        ) {
            let mut rng = Rng::from_key(key);
            for _ in 0..200 {
                let p = rng.open_unit();
                assert_eq!(exponential(SimDuration(mean), p), exact(SimDuration(mean), p), "{p}");
            }
            for p in [1.0, 1.0 - f64::EPSILON / 2.0, 0.5, f64::EPSILON / 4.0] {
                assert_eq!(exponential(SimDuration(mean), p), exact(SimDuration(mean), p), "{p}");
            }
        }
    }

    #[test]
    fn it_mostly_can_tell_and_is_as_near_as_is_said() {
        let (mut rng, parts) = (Rng::from_key(1), LOG_TABLE.get_or_init(build_table));
        let (mut unknown, mut worst) = (0, 0.0f64);
        for _ in 0..1_000_000 {
            let p = rng.open_unit();
            let length = -logarithm(parts, p);
            unknown += u32::from(round_if_certain(1e9 * length, 1e9 * ERROR).is_none());
            worst = worst.max((length + libm::log(p)).abs());
        }
        assert!(unknown < 200, "{unknown} of 1,000,000 draws took the exact function");
        assert!(worst < ERROR / 4.0, "{worst:e}");
    }
}
