//! A run as data that a program can step through: what happened, event by event, and what each node showed of itself.
//!
//! [`Recorder`] is the observer that makes it. Everything is kept in columns, one a property, with an entry for each event:
//! that is small, and a page reads it without building objects. Nothing here judges or prints. A recording covers a
//! [`Part`] of a run and says which, for a run may have millions of events.

mod annotations;
mod glance;
mod recorder;
mod tracks;

use indexmap::IndexSet;
use serde::Serialize;

use crate::peer::Peer;
use crate::time::Time;

pub use self::annotations::Annotations;
pub(crate) use self::glance::COMMITTED;
pub use self::glance::{Field, Glance, LogEntry};
pub use self::recorder::Recorder;
pub use self::tracks::Track;

/// Which part of a run is recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// The first instant.
    pub from: Time,
    /// The last instant.
    pub until: Time,
    /// The most events; the recording ends with the instant at which they are reached.
    pub events: usize,
}

/// The most nodes of a run that is recorded.
pub const NODES_MAX: u32 = 1_000;

/// What happened in a part of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Recording {
    /// The first instant that it covers.
    pub from: Time,
    /// The last instant that it covers.
    pub until: Time,
    /// Whether events after `until` were left out.
    pub is_cut: bool,
    /// The texts that columns point to. The first is empty.
    pub texts: IndexSet<String>,
    /// What happened, in order.
    pub events: Events,
    /// The fields that nodes show: their names, and the item of those that hold several.
    pub fields: IndexSet<(String, String)>,
    /// The names of the fields whose changes are worth a stop.
    pub headlines: IndexSet<String>,
    /// What each node showed, field by field.
    pub nodes: Vec<Vec<Track>>,
    /// How many messages had been sent before `from`: sender, receiver, kind, count.
    pub sent_before: Vec<(i64, i64, u32, u32)>,
}

/// Events in columns. Instants and lines are differences to the event before, so that most numbers are small. A peer is 0
/// for none, i + 1 for the node with index i, and −(i + 1) for a client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Events {
    /// The number of its line in the run's trace, less that of the event before.
    pub line: Vec<u64>,
    /// Nanoseconds since the event before; of the first, since the start of the run.
    pub at: Vec<u64>,
    /// Its kind, in the trace's word: a text.
    pub what: Vec<u32>,
    /// Where it happened.
    pub who: Vec<i64>,
    /// The other party.
    pub peer: Vec<i64>,
    /// How many events back the one is that caused it; 0 for none.
    pub cause: Vec<u32>,
    /// A word on it: a message's or a timer's kind, a role, a mark, the reason of a loss. A text.
    pub word: Vec<u32>,
    /// Its content in words, where it is not that of its cause. A text.
    pub text: Vec<u32>,
    /// Of an operation, an attempt, a request or a reply: the operation's place in the history, from 1. Of a fault: its place
    /// among the record's faults, from 1. Of a status: the epoch. Of a message that is sent: its number among those of its
    /// kind on its link, from 1.
    pub number: Vec<u64>,
    /// Of what is sent: after how many nanoseconds it reached the other party first, plus 1; 0 if it did not.
    pub arrived: Vec<u64>,
}

impl Events {
    /// How many there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.at.len()
    }

    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.at.is_empty()
    }
}

/// A peer as columns hold it.
fn code(peer: Option<Peer>) -> i64 {
    match peer {
        None => 0,
        Some(peer) if peer.is_client() => -(peer.index() as i64) - 1,
        Some(peer) => peer.index() as i64 + 1,
    }
}
