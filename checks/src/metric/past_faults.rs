//! Tells the usual time that work takes from the delays of faults that have ended.

use sim_core::records::Record;
use sim_core::{SimDuration, Time};

/// The start and the end of each fault that ended before the run did, in the order of their starts.
///
/// A fault that lasts until the end is not among them: the system may be slower under it, and keep up. One without
/// a recorded end is a single event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PastFaults(Vec<(Time, Time)>);

impl PastFaults {
    pub(crate) fn of(record: &Record) -> PastFaults {
        let spans = record.effective_faults().map(|fault| (fault.at, fault.until.unwrap_or(fault.at)));
        PastFaults(spans.filter(|(_, until)| *until < record.ended).collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the duration of the slowest work that no past fault has delayed, unless that excuses a wait of `age`.
    /// `done` has the start and the end of the finished work, in the order of the starts.
    ///
    /// A fault delays the work that overlaps it, and the work that queues behind that.
    pub(crate) fn slowest_healthy(
        &self,
        done: impl Iterator<Item = (Time, Time)>,
        age: SimDuration,
    ) -> Option<SimDuration> {
        let mut faults = self.0.iter().peekable();
        let (mut slowest, mut delayed_until) = (None, Time::ZERO);
        for (start, end) in done {
            while faults.next_if(|(_, until)| *until < start).is_some() {}
            if faults.peek().is_some_and(|(at, _)| *at <= end) {
                delayed_until = delayed_until.max(end);
            } else if start >= delayed_until {
                let took = end.since(start);
                if took.saturating_add(took) >= age {
                    return None;
                }
                slowest = slowest.max(Some(took));
            }
        }
        slowest
    }
}
