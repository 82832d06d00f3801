//! The log of one partition replica.
//!
//! Offsets count records from 0, and a log's end is the offset of its next record. A log is truncated only at batch
//! boundaries, because replicas copy whole batches. Compaction replaces records with empty placeholders, so the other
//! records keep their offsets.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sim_core::collections::FxIndexMap;
use sim_core::{Key, Time, Value};

use super::batch::{Batch, Entry, Record};
use super::producer_state::ProducerStates;
pub use super::producer_state::Verdict;

/// The batches of one partition replica, with the producer state derived from them.
#[derive(Clone, Debug, Default)]
pub struct Log {
    /// Offset of the first record.
    start: u64,
    entries: Vec<Entry>,
    producers: ProducerStates,
    /// Producer state as of the log start offset, used to rebuild `producers` after a truncation.
    producers_at_start: ProducerStates,
    /// Offset up to which the log is compacted.
    compacted: u64,
    /// Offsets of the tombstones that compaction has seen, each with its expiry time.
    pub(super) tombstones: BTreeMap<u64, Time>,
    /// The results of earlier reads, which later ones extend. Any change of the log but an append discards them.
    reads: FxIndexMap<Option<Key>, KeyValues>,
}

/// The values of one key in a log's first entries.
#[derive(Clone, Debug, Default)]
struct KeyValues {
    entries: usize,
    values: Vec<Value>,
    /// For each value, the end offset of its batch.
    ends: Vec<u64>,
}

impl Log {
    /// Returns the log end offset: the offset of the next record.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.entries.last().map_or(self.start, Entry::end)
    }

    /// Returns the log start offset.
    #[must_use]
    pub fn start(&self) -> u64 {
        self.start
    }

    /// Returns the offset up to which the log is compacted.
    #[must_use]
    pub fn compacted(&self) -> u64 {
        self.compacted
    }

    /// Returns the epoch of the last batch, or 0 if the log is empty.
    #[must_use]
    pub fn last_epoch(&self) -> u64 {
        self.entries.last().map_or(0, |last| last.epoch)
    }

    /// Returns all batches.
    #[must_use]
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns up to `max_batches` batches that end after `from` and no later than `until`. The first may start before
    /// `from`.
    #[must_use]
    pub fn between(&self, from: u64, until: u64, max_batches: usize) -> Vec<Entry> {
        // Most readers have all batches but the last one or two.
        let recent = self.entries.len().saturating_sub(3);
        let start =
            if self.entries.get(recent).is_some_and(|entry| entry.end() <= from) { recent } else { 0 };
        let first = start + self.entries[start..].partition_point(|entry| entry.end() <= from);
        let rest = self.entries[first..].iter().take_while(|entry| entry.end() <= until);
        rest.take(max_batches).cloned().collect()
    }

    /// Iterates over the records of the batches that end at or before `until`, skipping compacted records.
    #[cfg(test)]
    pub fn records(&self, until: u64) -> impl Iterator<Item = &Record> {
        let entries = self.entries.iter().take_while(move |entry| entry.end() <= until);
        entries.flat_map(|entry| &entry.batch.records).filter(|record| !record.is_removed())
    }

    /// Returns the values of the records with this key, in the batches that end at or before `until`.
    pub(super) fn values_of(&mut self, key: Option<Key>, until: u64) -> Vec<Value> {
        let known = self.reads.entry(key).or_default();
        for entry in &self.entries[known.entries..] {
            for record in
                entry.batch.records.iter().filter(|record| record.key == key && !record.is_removed())
            {
                known.values.push(record.value.clone());
                known.ends.push(entry.end());
            }
        }
        known.entries = self.entries.len();
        known.values[..known.ends.partition_point(|end| *end <= until)].to_vec()
    }

    /// Returns the log's latest epoch that is at most `epoch`, and that epoch's end offset (KIP-101's
    /// `OffsetForLeaderEpoch`).
    #[must_use]
    pub fn end_of(&self, epoch: u64) -> (u64, u64) {
        let behind = self.entries.partition_point(|entry| entry.epoch <= epoch);
        behind
            .checked_sub(1)
            .map_or((0, self.start), |last| (self.entries[last].epoch, self.entries[last].end()))
    }

    /// Checks a batch's producer epoch and sequence number against this log.
    #[must_use]
    pub fn check_batch(&self, batch: &Batch) -> Verdict {
        self.producers.check_batch(batch, self.end())
    }

    /// Returns the last stable offset: the start of the oldest open transaction, capped at `high_watermark`.
    #[must_use]
    pub fn last_stable_offset(&self, high_watermark: u64) -> u64 {
        self.producers.first_open().map_or(high_watermark, |open| open.min(high_watermark))
    }

    /// Returns whether consumers see a batch. Commit and abort markers are always hidden. Aborted batches are hidden if
    /// `is_committed` is set, which means that the consumer reads only committed records.
    #[must_use]
    pub fn is_visible(&self, entry: &Entry, is_committed: bool) -> bool {
        !(entry.batch.kind.is_marker() || is_committed && self.producers.is_aborted(entry.offset))
    }

    /// Appends a batch without a timestamp, for logs that never remove records.
    #[cfg(test)]
    pub fn append(&mut self, epoch: u64, batch: Arc<Batch>) -> &Entry {
        self.append_at(epoch, Time::ZERO, batch)
    }

    pub fn append_at(&mut self, epoch: u64, at: Time, batch: Arc<Batch>) -> &Entry {
        let entry = Entry { offset: self.end(), epoch, at, batch };
        self.producers.on_append(&entry);
        self.entries.push(entry);
        &self.entries[self.entries.len() - 1]
    }

    /// Removes the batches that end after offset `end`. Returns the number of records removed.
    pub fn truncate(&mut self, end: u64) -> u64 {
        let before = self.end();
        let kept = self.entries.partition_point(|entry| entry.end() <= end);
        if kept < self.entries.len() {
            self.entries.truncate(kept);
            self.reads.clear();
            self.producers = self.producers_at_start.clone();
            self.entries.iter().for_each(|entry| self.producers.on_append(entry));
        }
        if self.entries.is_empty() {
            self.start = self.start.min(end);
        }
        self.compacted = self.compacted.min(self.end());
        before - self.end()
    }

    /// Advances the log start offset to `start`, and removes the batches that end at or before it. Returns how far the
    /// start advanced.
    pub fn begin_at(&mut self, start: u64) -> u64 {
        let before = self.start;
        let gone = self.entries.partition_point(|entry| entry.end() <= start);
        if gone > 0 {
            self.reads.clear();
        }
        self.entries.drain(..gone).for_each(|entry| self.producers_at_start.on_append(&entry));
        self.start = self.start.max(start);
        self.tombstones = self.tombstones.split_off(&self.start);
        self.start - before
    }

    /// Replaces the records at the given offsets with placeholders, and marks the log as compacted up to `until`.
    pub(super) fn remove(&mut self, gone: &BTreeSet<u64>, until: u64) {
        let end = self.entries.partition_point(|entry| entry.end() <= until);
        for entry in &mut self.entries[..end] {
            if gone.range(entry.offset..entry.end()).next().is_some() {
                let mut batch = (*entry.batch).clone();
                let records = (entry.offset..).zip(&mut batch.records);
                let removed = records.filter(|(offset, _)| gone.contains(offset));
                removed.for_each(|(_, record)| *record = Record::default());
                entry.batch = Arc::new(batch);
                self.reads.clear();
            }
        }
        self.compacted = self.compacted.max(until);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{Log, Verdict};
    use crate::messaging::log::batch::{Batch, Kind, ProducerSequence, Record};

    fn batch(stamp: Option<(u64, u64)>, size: usize) -> Arc<Batch> {
        let stamp = stamp.map(|(epoch, sequence)| ProducerSequence { producer: 7, epoch, sequence });
        let records = vec![Record { key: None, value: 1.into() }; size];
        Arc::new(Batch { stamp, records, ..Batch::default() })
    }

    fn log(epochs: &[u64]) -> Log {
        let mut log = Log::default();
        epochs.iter().for_each(|epoch| _ = log.append(*epoch, batch(None, 2)));
        log
    }

    #[test]
    fn epochs_end_where_the_next_begins() {
        let log = log(&[1, 1, 3, 3, 4]);
        for (epoch, expected) in
            [(0, (0, 0)), (1, (1, 4)), (2, (1, 4)), (3, (3, 8)), (4, (4, 10)), (9, (4, 10))]
        {
            assert_eq!(log.end_of(epoch), expected, "epoch {epoch}");
        }
    }

    #[test]
    fn a_reader_gets_the_batches_after_any_offset() {
        let log = log(&[1; 6]);
        for from in 0..14 {
            let ends = Vec::from_iter(log.between(from, 12, 9).iter().map(super::Entry::end));
            assert_eq!(ends, Vec::from_iter((2..=12).step_by(2).filter(|end| *end > from)), "from {from}");
        }
    }

    proptest::proptest! {
        #[test]
        fn the_values_of_a_key_are_those_that_a_scan_finds(
            steps in proptest::collection::vec((0u8..8, 0u64..40, 0u64..3), 0..60),
        ) {
            let mut log = Log::default();
            for (number, (what, offset, key)) in (0i64..).zip(steps) {
                let key = Some(sim_core::Key(key));
                match what {
                    0 => _ = log.truncate(offset),
                    1 => _ = log.begin_at(offset / 4),
                    2 => log.remove(&[offset / 2].into(), offset),
                    _ => {
                        let records = vec![Record { key, value: number.into() }; 2];
                        log.append(1, Arc::new(Batch { records, ..Batch::default() }));
                    }
                }
                let of_key = log.records(offset).filter(|record| record.key == key);
                let scanned: Vec<_> = of_key.map(|record| record.value.clone()).collect();
                assert_eq!(log.values_of(key, offset), scanned);
            }
        }
    }

    #[test]
    fn a_log_is_cut_between_batches() {
        let mut log = log(&[1, 1, 2]);
        assert_eq!(log.between(2, 6, 9).len(), 2);
        assert_eq!(log.between(2, 5, 9).len(), 1);
        assert_eq!((log.truncate(5), log.end(), log.last_epoch()), (2, 4, 1));
        assert_eq!((log.truncate(4), log.truncate(0), log.end()), (0, 4, 0));
    }

    #[test]
    fn batches_of_a_producer_come_once_and_in_order() {
        let mut log = Log::default();
        let judge = |log: &Log, epoch, sequence| log.check_batch(&batch(Some((epoch, sequence)), 2));
        assert_eq!((judge(&log, 0, 2), judge(&log, 0, 0)), (Verdict::OutOfOrder, Verdict::Append));
        (0..7).for_each(|number| _ = log.append(1, batch(Some((0, 2 * number)), 2)));
        assert_eq!((judge(&log, 0, 14), judge(&log, 0, 16)), (Verdict::Append, Verdict::OutOfOrder));
        // Only the last five batches are remembered for deduplication.
        assert_eq!((judge(&log, 0, 4), judge(&log, 0, 2)), (Verdict::Known(4), Verdict::OutOfOrder));
        assert_eq!((judge(&log, 1, 14), judge(&log, 1, 0)), (Verdict::OutOfOrder, Verdict::Append));
        log.append(1, batch(Some((1, 0)), 2));
        assert_eq!(judge(&log, 0, 14), Verdict::OutOfOrder);
        log.truncate(12);
        assert_eq!((judge(&log, 0, 12), judge(&log, 0, 10)), (Verdict::Append, Verdict::Known(10)));
    }
    #[test]
    fn transactions_hold_back_and_hide_records() {
        let mut log = Log::default();
        let batch = |producer, epoch, kind| {
            let stamp = Some(ProducerSequence { producer, epoch, sequence: 0 });
            Arc::new(Batch { stamp, kind, records: vec![Record::default()] })
        };
        for (producer, epoch, kind) in [
            (1, 1, Kind::Transactional),
            (2, 1, Kind::Transactional),
            (2, 2, Kind::Abort),
            (1, 2, Kind::Commit),
            (2, 2, Kind::Transactional),
        ] {
            assert_eq!(log.check_batch(&batch(producer, epoch, kind)), Verdict::Append);
            log.append(1, batch(producer, epoch, kind));
        }
        assert_eq!((log.last_stable_offset(5), log.last_stable_offset(3)), (4, 3));
        let shown =
            |is_committed| log.entries().iter().map(|entry| log.is_visible(entry, is_committed)).collect();
        let (all, committed): (Vec<bool>, Vec<bool>) = (shown(false), shown(true));
        assert_eq!(all, [true, true, false, false, true]);
        assert_eq!(committed, [true, false, false, false, true]);
        // A late batch of an ended transaction is rejected, and a repeated commit marker is recognised as a duplicate.
        assert_eq!(log.check_batch(&batch(1, 1, Kind::Transactional)), Verdict::Fenced);
        assert_eq!(log.check_batch(&batch(1, 2, Kind::Commit)), Verdict::Known(4));
        log.truncate(2);
        assert_eq!(log.last_stable_offset(2), 0);
    }
}
