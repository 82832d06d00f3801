//! Fast samplers for durations in whole nanoseconds. They use approximations with known error bounds, and fall back to
//! the exact functions when the error could change the rounded result. Results therefore always equal those of the
//! exact functions, on every platform.
//!
//! [`log_normal`] and [`exponential`] each implement one distribution. [`table`] precomputes a log-normal distribution
//! that is sampled very often. The tests compare each with the exact functions.

pub(crate) mod exponential;
pub(crate) mod log_normal;
mod table;

pub(crate) use exponential::exponential;
pub(super) use log_normal::log_normal;
pub(crate) use table::LogNormalTable;

/// 1.5 × 2⁵². Adding it to an f64 leaves the nearest integer in the low mantissa bits.
const ROUND: f64 = 6_755_399_441_055_744.0;

/// Rounds `value` to the nearest integer, or returns `None` if an error of up to `error` could change the result.
#[inline]
fn round_if_certain(value: f64, error: f64) -> Option<u64> {
    if value >= 1e15 {
        return None;
    }
    let rounded = value + ROUND;
    let off = value - (rounded - ROUND);
    (off.abs() + error < 0.5).then(|| rounded.to_bits().wrapping_sub(ROUND.to_bits()))
}
