//! A clock that runs only while clients wait for replies, so that idle time does not count as an outage.

use sim_core::{Entry, SimDuration, Time};

/// Gaps up to this long count as normal pauses between operations, not as idle time.
const PAUSE: SimDuration = SimDuration::secs(1);

/// The idle intervals of a run in order, each with the total idle time before it.
#[derive(Clone, Debug, Default)]
pub struct Waiting(Vec<(Time, Time, u64)>);

impl Waiting {
    /// Finds the idle intervals between `entries`, which must be in invocation order.
    pub fn of<'e>(entries: impl Iterator<Item = &'e Entry>) -> Waiting {
        let (mut idle, mut length, mut busy_until) = (Vec::new(), 0, None);
        for entry in entries {
            if let Some(from) = busy_until.filter(|from| entry.invoked > *from)
                && entry.invoked.since(from) > PAUSE
            {
                idle.push((from, entry.invoked, length));
                length += entry.invoked.since(from).0;
            }
            // An operation that never completed has no known waiting time, so treat it as instantaneous.
            let end = if entry.completed == Time::NEVER { entry.invoked } else { entry.completed };
            busy_until = busy_until.max(Some(end.max(entry.invoked)));
        }
        Waiting(idle)
    }

    /// Returns `at` minus all idle time before it.
    #[must_use]
    pub fn clock(&self, at: Time) -> Time {
        let next = self.0.partition_point(|(from, ..)| *from < at);
        let Some((from, until, before)) = next.checked_sub(1).map(|last| self.0[last]) else { return at };
        Time(at.0 - before - until.min(at).since(from).0)
    }
}
