//! Recordings of a run for step-by-step replay: its events, and the nodes' state after each.
//!
//! The [`Recorder`] observer produces a recording. The data is columnar, with one entry per event in each column, so it
//! is compact and a web page can read it without building objects. A run may have millions of events, so a recording
//! covers only a [`RecordingRange`] of it.

mod annotations;
mod facts;
mod parts;
mod recorder;
mod rows;
mod series;
mod snapshot;
mod states;
mod texts;
mod window;

use indexmap::IndexSet;
use serde::Serialize;

use crate::types::peer::Peer;
use crate::types::time::Time;

pub use annotations::Annotations;
pub use recorder::Recorder;
pub use series::Track;
pub use snapshot::{Field, LogEntry, StateSnapshot};

/// The time range and event limit of a recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordingRange {
    /// Start of the range, inclusive.
    pub from: Time,
    /// End of the range, inclusive.
    pub until: Time,
    /// Event limit. Once it is reached, the recording ends after the remaining events of the same instant.
    pub events: usize,
}

/// Maximum number of nodes in a run that can be recorded.
pub const NODES_MAX: u32 = 1_000;

/// The events and node states of a time range of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Recording {
    /// Start of the recorded range, inclusive.
    #[cfg_attr(test, ts(as = "u64"))]
    pub from: Time,
    /// End of the recorded range, inclusive.
    #[cfg_attr(test, ts(as = "u64"))]
    pub until: Time,
    /// True if the event limit cut the recording short at `until`.
    pub is_cut: bool,
    /// String table that the columns index into. Entry 0 is the empty string.
    pub texts: IndexSet<String>,
    /// The events, in order.
    pub events: Events,
    /// The state fields that nodes report, as (name, item). A multi-valued field has one entry per item, such as
    /// (`members`, `n2`); a single-valued field has an empty item.
    pub fields: IndexSet<(String, String)>,
    /// Names of the state fields whose changes are key events in a replay.
    pub headlines: IndexSet<String>,
    /// For each node, the history of each of its state fields.
    pub nodes: Vec<Vec<Track>>,
    /// Counts of the messages sent before `from`: (sender, receiver, kind, count). Peers are encoded as in `Events`,
    /// and the kind is an index into `texts`.
    pub sent_before: Vec<(i64, i64, u32, u32)>,
}

/// Events in columnar form. Times and line numbers are delta-encoded to keep them small. A peer is encoded as 0 for
/// none, i + 1 for node i, and −(i + 1) for client i.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Events {
    /// The event's line number in the run's trace, minus that of the previous event.
    pub line: Vec<u64>,
    /// Nanoseconds since the previous event. For the first event, since the start of the run.
    pub at: Vec<u64>,
    /// The event's kind as named in the trace, as an index into `Recording::texts`.
    pub what: Vec<u32>,
    /// The node or client at which the event happened.
    pub who: Vec<i64>,
    /// The other peer of a message, request or reply.
    pub peer: Vec<i64>,
    /// Distance back to the event that caused this one, in events. 0 if there is none.
    pub cause: Vec<u32>,
    /// A short label, such as a message kind, role, mark or outcome, as an index into `Recording::texts`.
    pub word: Vec<u32>,
    /// The event's content, as an index into `Recording::texts`. Empty if it would repeat the content of its cause.
    pub text: Vec<u32>,
    /// A number whose meaning depends on the event's kind:
    /// - Operation, attempt, request or reply: the operation's position in the history, from 1.
    /// - Fault: its position in the record's faults, from 1.
    /// - Sent message: its sequence number among the messages of that kind on that link, from 1.
    /// - Status change: the epoch.
    pub number: Vec<u64>,
    /// For a sent message: 1 plus the nanoseconds until its first arrival, or 0 if it never arrived.
    pub arrived: Vec<u64>,
}

impl Events {
    /// Returns the number of events.
    #[must_use]
    pub fn len(&self) -> usize {
        self.at.len()
    }

    /// Returns true if there are no events.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.at.is_empty()
    }
}

/// Encodes a peer for the columns of `Events`.
fn encode_peer(peer: Option<Peer>) -> i64 {
    match peer {
        None => 0,
        Some(peer) if peer.is_client() => -(peer.index() as i64) - 1,
        Some(peer) => peer.index() as i64 + 1,
    }
}

#[cfg(test)]
mod tests {
    use typescript::Module;

    use super::{Annotations, Recording};
    use crate::records::NodeInfo;

    #[test]
    fn typescript_is_current() {
        Module::default().with::<Recording>().with::<Annotations>().with::<NodeInfo>().check("recording.ts");
    }
}
