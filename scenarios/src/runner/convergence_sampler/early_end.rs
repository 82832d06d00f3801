//! Ends a run as soon as its record shows that the rest cannot matter.

use std::sync::Arc;

use sim_core::records::Record;
use sim_core::{SimDuration, Time};

/// A test of a record so far, at the given time.
type Test = dyn Fn(&Record, Time) -> bool + Send + Sync;

/// Looks at a run at fixed simulated times, so the result is the same on any machine.
#[derive(Clone)]
pub struct EarlyEnd {
    pub next: Time,
    pub interval: SimDuration,
    pub is_decided: Arc<Test>,
}

impl EarlyEnd {
    /// Returns whether the run should end at `now`.
    pub(super) fn ends(&mut self, record: &Record, now: Time) -> bool {
        if now < self.next {
            return false;
        }
        self.next = now + self.interval;
        (self.is_decided)(record, now)
    }
}
