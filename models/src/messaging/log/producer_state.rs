//! Per-producer state of a log: recent batches for deduplication, and open and aborted transactions.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::batch::{Batch, Entry, Kind, ProducerSequence};
use super::config::BATCHES_TO_RETAIN;

/// The state of all idempotent and transactional producers of one log.
#[derive(Clone, Debug, Default)]
pub(super) struct ProducerStates {
    latest: BTreeMap<u64, ProducerEntry>,
    /// Offsets of the batches in each open transaction, by producer ID.
    open: BTreeMap<u64, Vec<u64>>,
    /// Offsets of all batches whose transaction was aborted.
    aborted: BTreeSet<u64>,
}

/// One producer's epoch and most recent batches.
#[derive(Clone, Debug, Default)]
struct ProducerEntry {
    epoch: u64,
    /// The next expected sequence number.
    next: u64,
    /// The most recent batches, as (sequence number, offset).
    batches: VecDeque<(u64, u64)>,
}

/// The result of checking a batch's producer epoch and sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The batch is new and in sequence: append it.
    Append,
    /// The batch is a duplicate of the batch at this offset.
    Known(u64),
    /// Reject the batch: there is a sequence gap, or the log already has a newer epoch of the batch's producer.
    OutOfOrder,
    /// Reject the batch: its transaction has ended.
    Fenced,
}

impl ProducerStates {
    /// Checks a batch's epoch and sequence number. `end` is the log end offset.
    pub(super) fn check_batch(&self, batch: &Batch, end: u64) -> Verdict {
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

    /// Updates the producer's state for an appended entry.
    pub(super) fn on_append(&mut self, entry: &Entry) {
        let Some(ProducerSequence { producer, epoch, sequence }) = entry.batch.stamp else { return };
        let latest = self.latest.entry(producer).or_default();
        if latest.epoch != epoch {
            *latest = ProducerEntry { epoch, ..ProducerEntry::default() };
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
        if latest.batches.len() == BATCHES_TO_RETAIN {
            latest.batches.pop_front();
        }
        latest.batches.push_back((sequence, entry.offset));
    }

    /// Returns the first offset of the oldest open transaction.
    pub(super) fn first_open(&self) -> Option<u64> {
        self.open.values().filter_map(|batches| batches.first()).min().copied()
    }

    /// Returns whether the batch at `offset` belongs to an aborted transaction.
    pub(super) fn is_aborted(&self, offset: u64) -> bool {
        self.aborted.contains(&offset)
    }
}
