//! The rule for a message whose delivery has failed: deliver it again after a backoff, or give it up as a dead letter.
//! Topics, task queues and the consumers of logs all follow it.

use sim_core::policy::backoff::Backoff;
use sim_core::{Rng, SimDuration};

/// Limit and backoff of redeliveries.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Redelivery {
    /// Maximum number of deliveries, the first included. `None` means no limit.
    pub(crate) attempts: Option<u32>,
    pub(crate) backoff: Backoff,
}

/// The unsuccessful deliveries of one message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Failures {
    pub(crate) count: u32,
    /// The latest backoff, from which decorrelated jitter draws the next.
    pub(crate) backoff: SimDuration,
}

/// The next step for a message whose delivery has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AfterFailure {
    /// Deliver it again after this time, which may be 0.
    Redeliver(SimDuration),
    DeadLetter,
}

impl AfterFailure {
    /// Returns the mark that records this step.
    pub(crate) fn mark(self) -> &'static str {
        match self {
            AfterFailure::Redeliver(_) => "redelivered",
            AfterFailure::DeadLetter => "dead letter",
        }
    }
}

impl Redelivery {
    /// Counts a failed delivery in `failures`, and returns the next step. A redelivery consumes one random draw.
    pub(crate) fn after_failure(&self, failures: &mut Failures, rng: &mut Rng) -> AfterFailure {
        failures.count = failures.count.saturating_add(1);
        if self.is_exhausted(failures.count) {
            return AfterFailure::DeadLetter;
        }
        failures.backoff = self.backoff.wait(failures.count, failures.backoff, rng);
        AfterFailure::Redeliver(failures.backoff)
    }

    /// Returns the next step for a message whose consumer is gone, after `earlier` other unsuccessful deliveries. The
    /// delivery counts as an attempt, but no backoff applies.
    pub(crate) fn after_loss(&self, earlier: u32) -> AfterFailure {
        match self.is_exhausted(earlier.saturating_add(1)) {
            true => AfterFailure::DeadLetter,
            false => AfterFailure::Redeliver(SimDuration::ZERO),
        }
    }

    /// Returns whether a message is a dead letter after this number of unsuccessful deliveries.
    pub(crate) fn is_exhausted(&self, deliveries: u32) -> bool {
        self.attempts.is_some_and(|attempts| deliveries >= attempts)
    }
}
