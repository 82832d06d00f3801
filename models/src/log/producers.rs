//! What a log knows of its producers: their latest batches, and their transactions.

use std::collections::VecDeque;

use sim_core::sorted::{SortedMap, SortedSet};

use super::batch::{Batch, Entry, Kind, Stamp};
use super::config::BATCHES_KNOWN;

/// The producers of a log.
#[derive(Clone, Debug, Default)]
pub(super) struct Producers {
    latest: SortedMap<u64, Latest>,
    /// Offsets of the batches of each open transaction.
    open: SortedMap<u64, Vec<u64>>,
    /// Offsets of all batches whose transaction was aborted.
    aborted: SortedSet<u64>,
}

/// Latest batches of a producer.
#[derive(Clone, Debug, Default)]
struct Latest {
    epoch: u64,
    /// Sequence number of its next record.
    next: u64,
    /// Sequence number and offset of each.
    batches: VecDeque<(u64, u64)>,
}

/// What a leader does with a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Append it.
    Append,
    /// Nothing: it is in the log already, from this offset on.
    Known(u64),
    /// Refuse it: batches before it are missing, or its producer has begun a later epoch.
    OutOfOrder,
    /// Refuse it: its transaction has ended.
    Fenced,
}

impl Producers {
    /// What a leader does with a batch if its log ends with this offset.
    pub(super) fn judge(&self, batch: &Batch, end: u64) -> Verdict {
        let Some(stamp) = batch.stamp else { return Verdict::Append };
        let latest = self.latest.get(&stamp.producer);
        if batch.kind.is_marker() {
            let is_there = latest.is_some_and(|latest| latest.epoch >= stamp.epoch);
            return if is_there { Verdict::Known(end.saturating_sub(1)) } else { Verdict::Append };
        }
        let next = match latest {
            Some(latest) if stamp.epoch < latest.epoch && batch.kind == Kind::Transactional => {
                return Verdict::Fenced;
            }
            Some(latest) if stamp.epoch < latest.epoch => return Verdict::OutOfOrder,
            Some(latest) if stamp.epoch == latest.epoch => {
                let known = latest.batches.iter().find(|(sequence, _)| *sequence == stamp.sequence);
                if let Some((_, offset)) = known {
                    return Verdict::Known(*offset);
                }
                latest.next
            }
            _ => 0,
        };
        if stamp.sequence == next { Verdict::Append } else { Verdict::OutOfOrder }
    }

    /// A batch is in the log.
    pub(super) fn note(&mut self, entry: &Entry) {
        let Some(Stamp { producer, epoch, sequence }) = entry.batch.stamp else { return };
        let latest = self.latest.entry(producer).or_default();
        if latest.epoch != epoch {
            *latest = Latest { epoch, ..Latest::default() };
        }
        match entry.batch.kind {
            Kind::Commit | Kind::Abort => {
                let batches = self.open.remove(&producer);
                if entry.batch.kind == Kind::Abort {
                    self.aborted.extend(batches.into_iter().flatten());
                }
                return;
            }
            Kind::Transactional => self.open.entry(producer).or_default().push(entry.offset),
            Kind::Plain => {}
        }
        latest.next = sequence + entry.batch.records.len() as u64;
        if latest.batches.len() == BATCHES_KNOWN {
            latest.batches.pop_front();
        }
        latest.batches.push_back((sequence, entry.offset));
    }

    /// Offset of the first record whose transaction is open.
    pub(super) fn first_open(&self) -> Option<u64> {
        self.open.values().filter_map(|batches| batches.first()).min().copied()
    }

    /// Whether the transaction of the batch at this offset was aborted.
    pub(super) fn is_aborted(&self, offset: u64) -> bool {
        self.aborted.contains(&offset)
    }
}
