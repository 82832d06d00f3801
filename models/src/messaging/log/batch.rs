//! Record batches, and the log entries that store them.

use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::Arc;

use sim_core::{Key, Time, Value};

/// A key-value record in a partition.
#[derive(Clone, Debug, Default, PartialEq, Hash)]
pub struct Record {
    pub key: Option<Key>,
    pub value: Value,
}

impl Record {
    /// Returns whether compaction has removed this record. Compaction leaves a placeholder with no key and no value,
    /// which is unambiguous because compacted logs require keys.
    #[must_use]
    pub fn is_removed(&self) -> bool {
        self.key.is_none() && self.value == Value::Nil
    }
}

/// An idempotent producer's ID, epoch and sequence number for a batch in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ProducerSequence {
    /// Producer ID, which changes on every restart.
    pub producer: u64,
    /// Epoch of the producer. Each epoch begins with sequence number 0.
    pub epoch: u64,
    /// Sequence number of the batch's first record within this epoch.
    pub sequence: u64,
}

/// Kind of a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Kind {
    /// Records outside transactions.
    #[default]
    Plain,
    /// Records of a transaction.
    Transactional,
    /// Commit marker for this producer's transaction. A marker takes one offset and is hidden from consumers.
    Commit,
    /// Abort marker for this producer's transaction.
    Abort,
}

impl Kind {
    /// Returns whether this is a commit or abort marker.
    #[must_use]
    pub fn is_marker(self) -> bool {
        matches!(self, Kind::Commit | Kind::Abort)
    }
}

/// Records that a producer sends together.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Batch {
    /// Producer ID and sequence number, if the producer is idempotent.
    pub stamp: Option<ProducerSequence>,
    /// Kind of the batch: plain records, records of a transaction, or a commit or abort marker.
    pub kind: Kind,
    /// The records. Never empty.
    pub records: Vec<Record>,
}

impl Hash for Batch {
    /// Hashes `kind` only for transactional batches and markers.
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.stamp.hash(state);
        self.records.hash(state);
        if self.kind != Kind::Plain {
            self.kind.hash(state);
        }
    }
}

/// A batch in a log.
#[derive(Clone, Debug, PartialEq)]
pub struct Entry {
    /// Offset of the batch's first record.
    pub offset: u64,
    /// Epoch of the leader that appended the batch.
    pub epoch: u64,
    /// Append time on the leader's wall clock; 0 in logs that never remove records.
    pub at: Time,
    pub batch: Arc<Batch>,
}

impl Hash for Entry {
    /// Hashes the append time only if it is set.
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.offset.hash(state);
        self.epoch.hash(state);
        self.batch.hash(state);
        if self.at > Time::ZERO {
            self.at.hash(state);
        }
    }
}

impl Entry {
    /// Iterates over the integer values of the records at the given offsets.
    pub(super) fn values(&self, offsets: Range<u64>) -> impl Iterator<Item = i64> {
        let records = (self.offset..).zip(&self.batch.records);
        records
            .filter(move |(offset, _)| offsets.contains(offset))
            .filter_map(|(_, record)| record.value.as_int())
    }

    /// Returns the offset after the last record.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.offset + self.batch.records.len() as u64
    }
}
