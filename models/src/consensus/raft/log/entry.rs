//! Log entries and their payloads.
//!
//! An entry is allocated once; logs, messages and snapshots share it by reference. Each entry stores its own hash
//! (digest), so hashing a message need not read the payloads. Each log position has a cumulative digest of all entries
//! up to it, so two logs are compared in constant time.

use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::{fmt, slice};

use sim_core::env::fingerprint::content_hash;

use crate::consensus::raft::membership::Membership;
pub use crate::consensus::raft::types::{Index, Term};
pub use crate::kit::Command;

/// An entry of the Raft log.
#[derive(Debug)]
pub struct Entry {
    /// Position in the log, starting at 1.
    pub index: Index,
    /// Term of the leader that created the entry.
    pub term: Term,
    /// The hash of index, term and payload.
    digest: u64,
    /// A client command, a membership or a no-op.
    pub payload: Payload,
    /// Cached size of the on-disk record, shared by all servers that write it. 0 until first computed.
    on_disk: AtomicU32,
}

impl PartialEq for Entry {
    fn eq(&self, other: &Entry) -> bool {
        (self.index, self.term, &self.payload) == (other.index, other.term, &other.payload)
    }
}

/// A non-empty list of entries, shared by the append messages to all followers. The common single-entry case needs no
/// `Vec`.
#[derive(Clone, Debug, PartialEq)]
pub enum Batch {
    One(Arc<Entry>),
    /// Two or more entries.
    Many(Arc<Vec<Arc<Entry>>>),
}

impl Batch {
    /// Creates a batch, or returns `None` if `entries` is empty.
    #[must_use]
    pub fn of(entries: Vec<Arc<Entry>>) -> Option<Batch> {
        match <[Arc<Entry>; 1]>::try_from(entries) {
            Ok([entry]) => Some(Batch::One(entry)),
            Err(entries) => (!entries.is_empty()).then(|| Batch::Many(Arc::new(entries))),
        }
    }
}

impl Deref for Batch {
    type Target = [Arc<Entry>];

    #[inline]
    fn deref(&self) -> &[Arc<Entry>] {
        match self {
            Batch::One(entry) => slice::from_ref(entry),
            Batch::Many(entries) => entries,
        }
    }
}

impl Hash for Batch {
    /// Hashes the batch as a slice of entries.
    fn hash<H: Hasher>(&self, state: &mut H) {
        (**self).hash(state);
    }
}

#[cold]
fn membership_bytes(membership: &Membership) -> u32 {
    16 + 4 * membership.everyone().count() as u32
}

/// Content of a log entry.
#[derive(Clone, Debug, PartialEq, Hash)]
pub enum Payload {
    /// The empty entry that a new leader appends.
    Noop,
    /// A client's operation.
    Command(Command),
    /// A new membership, in effect from this entry on.
    Membership(Arc<Membership>),
}

/// A log position: index, term, and a digest of all entries up to that index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Position {
    /// Log index; 0 before the first entry.
    pub index: Index,
    /// Term of the entry at `index`; 0 before the first entry.
    pub term: Term,
    /// Digest of all entries up to and including `index`.
    pub chain: u64,
}

impl Entry {
    /// Creates an entry and computes its digest.
    #[must_use]
    #[inline(always)]
    pub fn new(index: Index, term: Term, payload: Payload) -> Entry {
        let digest = content_hash(&(index, term, &payload));
        Entry { index, term, digest, payload, on_disk: AtomicU32::new(0) }
    }

    /// Creates an entry inside an `Arc`.
    #[must_use]
    #[inline(always)]
    pub fn shared(index: Index, term: Term, payload: Payload) -> Arc<Entry> {
        Arc::new(Entry::new(index, term, payload))
    }

    /// Returns the size of the on-disk record, computing it with `count` on first use.
    #[inline(always)]
    pub(crate) fn bytes_on_disk(&self, count: impl FnOnce(&Entry) -> u32) -> u32 {
        if self.on_disk.load(Ordering::Relaxed) == 0 {
            self.on_disk.store(count(self), Ordering::Relaxed);
        }
        self.on_disk.load(Ordering::Relaxed)
    }

    /// Returns the cumulative digest of the log up to and including this entry. `before` is the cumulative digest of
    /// the preceding entries.
    #[must_use]
    #[inline]
    pub fn chain(&self, before: u64) -> u64 {
        content_hash(&(before, self.digest))
    }

    /// Returns the approximate size on the wire.
    #[must_use]
    #[inline(always)]
    pub fn bytes(&self) -> u32 {
        match &self.payload {
            Payload::Noop => 16,
            Payload::Command(_) => 48,
            Payload::Membership(membership) => membership_bytes(membership),
        }
    }
}

impl Hash for Entry {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.digest);
    }
}

impl fmt::Display for Entry {
    /// Formats index, term and payload, such as `7/3 write x1 5`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{} {}", self.index, self.term, self.payload)
    }
}

impl fmt::Display for Payload {
    /// Formats the payload; a no-op is `-`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Payload::Noop => f.write_str("-"),
            Payload::Command(command) => write!(f, "{}", command.operation),
            Payload::Membership(membership) => write!(f, "{membership}"),
        }
    }
}

impl fmt::Display for Position {
    /// Formats index and term, such as `7/3`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.index, self.term)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Call, Operation};

    use super::{Command, Entry, Payload};

    #[test]
    fn an_entry_to_be_shared_is_as_any_other() {
        let operation = Operation { key: None, call: Call::Write("text".into()) };
        for payload in [Payload::Noop, Payload::Command(Command { process: 1, serial: 2, operation })] {
            let (plain, shared) = (Entry::new(3, 4, payload.clone()), Entry::shared(3, 4, payload));
            assert_eq!((&plain, plain.chain(5)), (&*shared, shared.chain(5)));
        }
    }
}
