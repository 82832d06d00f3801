//! Progress tracking for work that faults can slow down. When a fault starts or ends, the remaining work continues at
//! the new speed.

use crate::types::time::{SimDuration, Time};

/// The latest time that can be scheduled. No run reaches it. Unlike an event at `Time::NEVER`, an event at this time
/// can still be moved earlier.
pub(crate) const LATEST_TIME: Time = Time(u64::MAX - 1);

/// Work in progress, whose completion is on the event queue.
#[derive(Clone, Debug)]
pub(crate) struct InProgress {
    /// Time at which the remaining work starts.
    pub(crate) begun: Time,
    /// Completion time at the current speed.
    pub(crate) done: Time,
    /// Fraction of the work that remains at `begun`.
    remaining: f64,
    /// Id of the newest fault that applies to this work. Later faults do not affect it.
    pub(crate) newest_fault: u32,
}

impl InProgress {
    /// Creates work that runs from `begun` to `done` under the faults with ids up to `newest`.
    pub(crate) fn new(begun: Time, done: Time, newest: u32) -> InProgress {
        InProgress { begun, done, remaining: 1.0, newest_fault: newest }
    }

    /// Reschedules the remaining work for a new speed, at which the entire work would take `whole`. The remainder
    /// starts at `now`, or at `free` if earlier work occupies the device until then.
    pub(crate) fn reschedule(&mut self, now: Time, free: Time, whole: SimDuration) {
        if self.done <= now {
            return;
        }
        if self.begun < now {
            self.remaining *= self.done.since(now).0 as f64 / self.done.since(self.begun).0 as f64;
        }
        self.begun = now.max(free);
        self.done = (self.begun + whole.times(self.remaining)).min(LATEST_TIME);
    }
}

#[cfg(test)]
mod tests {
    use super::{InProgress, LATEST_TIME};
    use crate::types::time::{SimDuration, Time};

    #[test]
    fn the_rest_proceeds_at_the_new_speed() {
        let mut work = InProgress::new(Time(100), Time(1_100), 1);
        work.reschedule(Time(600), work.begun, SimDuration(10));
        assert_eq!((work.begun, work.done), (Time(600), Time(605)), "half is left");
        work.reschedule(Time(700), work.begun, SimDuration(10));
        assert_eq!(work.done, Time(605), "done is done");
        let mut waits = InProgress::new(Time(900), LATEST_TIME, 1);
        waits.reschedule(Time(600), Time(700), SimDuration(10));
        assert_eq!((waits.begun, waits.done), (Time(700), Time(710)), "nothing of it was done");
    }
}
