//! Linux's schedule of TCP retransmissions, which decides how soon a link works again after a partition.
//!
//! Source: `tcp_syn_linear_timeouts` in Linux's ip-sysctl.rst. The other timeouts are Linux's defaults.

use sim_core::{SimDuration, Time};

use crate::kit::tcp::{RTO_MAX, RTO_MIN, SYN_TIMEOUT};

/// The retransmission timer of a message that has no reply yet. It runs on the monotonic clock.
#[derive(Clone, Copy, Debug)]
pub(super) struct Retransmission {
    due_at: Time,
    timeout: SimDuration,
    /// Number of further timeouts that do not double.
    linear: u32,
    /// Whether the timer has expired. Later messages then wait behind the lost one.
    pub(super) is_stalled: bool,
}

impl Retransmission {
    pub(super) fn of_data(now: Time) -> Retransmission {
        Retransmission { due_at: now + RTO_MIN, timeout: RTO_MIN, linear: 0, is_stalled: false }
    }

    pub(super) fn of_syn(now: Time, linear: u32) -> Retransmission {
        Retransmission { due_at: now + SYN_TIMEOUT, timeout: SYN_TIMEOUT, linear, is_stalled: false }
    }

    /// Returns whether a retransmission has come due since the last call.
    pub(super) fn poll(&mut self, now: Time) -> bool {
        let is_due = now > self.due_at;
        while now > self.due_at {
            match self.linear.checked_sub(1) {
                Some(linear) => self.linear = linear,
                None => self.timeout = (self.timeout + self.timeout).min(RTO_MAX),
            }
            self.due_at += self.timeout;
        }
        self.is_stalled |= is_due;
        is_due
    }
}
