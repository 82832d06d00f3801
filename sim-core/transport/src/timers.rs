//! Linux's retransmission timer.

use std::time::Duration;

/// Linux's default of `tcp_retries2`: the number of timeouts that a connection survives without an acknowledgement.
pub const RETRIES: u32 = 15;
/// Linux's `TCP_RTO_MIN` and `TCP_RTO_MAX`.
const TIMEOUT_MIN_NS: u64 = 200_000_000;
pub(crate) const TIMEOUT_MAX: Duration = Duration::from_secs(120);

/// Returns the wait for an acknowledgement after a number of consecutive `timeouts`.
#[must_use]
pub fn retransmission_timeout(round_trip_ns: u64, timeouts: u32) -> Duration {
    let first = round_trip_ns.saturating_add(TIMEOUT_MIN_NS.max(round_trip_ns / 2));
    Duration::from_nanos(first.saturating_mul(1 << timeouts.min(16))).min(TIMEOUT_MAX)
}
