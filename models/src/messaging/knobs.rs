//! Rules and helpers for the settings of the brokers that a hunt may vary.
//!
//! Timeouts only get shorter, because checks such as `Consumed` have a deadline. Absent are the settings on which safety
//! rests, such as `acks` or a visibility timeout, and those that decide whether consumers keep up, such as `prefetch`.

use crate::interface::Knob;

/// Factors that bring a failure detector's timeout within the length of a hunt's faults.
pub(super) const SOONER: [f64; 2] = [0.1, 0.3];

/// Largest number of batches in flight with which a producer is idempotent.
pub(super) const IN_FLIGHT_MAX: u32 = 5;

/// Shortens a timeout that a product counts in whole units. Only 0, which often means "never", gives 0.
pub(super) fn sooner(path: &str, timeout: u32) -> Knob {
    Knob::new(path, SOONER.map(|factor| (f64::from(timeout) * factor).ceil()))
}
