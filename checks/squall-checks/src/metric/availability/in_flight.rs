//! Operations that were still in flight when a run ended. They have neither succeeded nor failed.

use sim_core::__private::Record;
use sim_core::{Entry, Outcome, Reason, SimDuration, Time};

/// The operations that the end of a run cut off while a reply was still likely.
///
/// A pending operation is in flight until it has waited twice as long as the slowest successful one. After that it
/// counts as unanswered, so that a long timeout cannot hide an outage at the end of a run.
#[derive(Clone, Copy, Debug)]
pub struct InFlight {
    /// Pending operations invoked at or after this time count as in flight.
    since: Time,
}

impl InFlight {
    /// Determines which operations of a run were in flight at its end.
    #[must_use]
    pub fn of(record: &Record) -> InFlight {
        let succeeded = record.history.entries.iter().filter(|entry| entry.is_ok());
        InFlight::with_slowest(record, succeeded.map(|entry| entry.completed.since(entry.invoked)).max())
    }

    /// Like `of`, but takes the precomputed latency of the slowest successful operation.
    pub(crate) fn with_slowest(record: &Record, slowest: Option<SimDuration>) -> InFlight {
        let since = |slowest: SimDuration| Time(record.ended.0.saturating_sub(slowest.0.saturating_mul(2)));
        InFlight { since: slowest.map_or(Time::NEVER, since) }
    }

    /// Returns whether the operation was in flight at the end of the run.
    #[must_use]
    pub fn contains(self, entry: &Entry) -> bool {
        entry.invoked >= self.since && is_open(entry)
    }

    /// Iterates over the operations in flight, oldest first.
    pub fn entries(self, record: &Record) -> impl Iterator<Item = &Entry> {
        let entries = &record.history.entries;
        let first = entries.partition_point(|entry| entry.invoked < self.since);
        entries[first..].iter().filter(|entry| is_open(entry))
    }

    /// Iterates over the operations that were not in flight, in invocation order.
    pub fn others(self, record: &Record) -> impl Iterator<Item = &Entry> + Clone {
        record.history.entries.iter().filter(move |entry| !self.contains(entry))
    }
}

/// Returns the numbers of successful, failed and unknown operations, excluding those in flight.
#[must_use]
pub fn outcomes(record: &Record) -> (u64, u64, u64) {
    let (ok, mut failed, mut unknown) = record.history.counts();
    for entry in InFlight::of(record).entries(record) {
        *(if entry.is_failed() { &mut failed } else { &mut unknown }) -= 1;
    }
    (ok, failed, unknown)
}

/// Returns whether the client was still waiting for this operation when the run ended.
pub(crate) fn is_open(entry: &Entry) -> bool {
    matches!(entry.outcome, Outcome::Failed(Reason::EndOfRun) | Outcome::Unknown(Reason::EndOfRun))
}
