//! A broker's disk records: appended batches, truncations, high watermarks, retention and compaction.

use std::sync::Arc;

use sim_core::{Key, Time};

use super::batch::{Batch, Entry, Kind, ProducerSequence, Record};
use super::cleanup::compact;
use super::replica::Log;
use crate::kit::wal::codec::{ByteCounter, Reader, Sink, Writer};

/// A durable change to a partition replica.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Change {
    /// A batch was appended.
    Append(Entry),
    /// All records from this offset onward were discarded.
    Truncate(u64),
    /// A checkpoint of the high watermark.
    HighWatermark(u64),
    /// The log start offset advanced to this offset.
    Start(u64),
    /// The log was compacted.
    Compact {
        /// Offset up to which the log was compacted.
        until: u64,
        /// Time of the compaction.
        now: Time,
        /// Expiry time for the tombstones that this compaction saw for the first time.
        horizon: Time,
    },
}

/// A replica's state as recovered from the disk.
#[derive(Clone, Debug, Default)]
pub(super) struct RecoveredReplica {
    pub(super) log: Log,
    pub(super) high_watermark: u64,
}

impl Change {
    /// Encodes this change as a disk record for `partition`.
    pub(super) fn write(&self, partition: u32, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        // Add 1, because a leading 0 marks the controller's records.
        writer.number(u64::from(partition) + 1);
        match self {
            Change::Truncate(end) => {
                writer.byte(0);
                writer.number(*end);
            }
            Change::HighWatermark(offset) => {
                writer.byte(1);
                writer.number(*offset);
            }
            Change::Append(entry) => {
                // Omit the timestamp in logs that never remove records.
                writer.byte(if entry.at > Time::ZERO { 3 } else { 2 });
                writer.number(entry.epoch);
                if entry.at > Time::ZERO {
                    writer.number(entry.at.0);
                }
                batch(&entry.batch, &mut writer);
            }
            Change::Start(start) => {
                writer.byte(4);
                writer.number(*start);
            }
            Change::Compact { until, now, horizon } => {
                writer.byte(5);
                [*until, now.0, horizon.0].into_iter().for_each(|number| writer.number(number));
            }
        }
    }

    /// Decodes a disk record into (partition, change), or returns `None` for any other record. A decoded entry has
    /// offset 0 until it is appended.
    fn read(record: &[u8]) -> Option<(u32, Change)> {
        let mut reader = Reader(record);
        let partition = u32::try_from(reader.number()?.checked_sub(1)?).ok()?;
        let change = match reader.byte()? {
            0 => Change::Truncate(reader.number()?),
            1 => Change::HighWatermark(reader.number()?),
            kind @ (2 | 3) => {
                let epoch = reader.number()?;
                let at = if kind == 3 { Time(reader.number()?) } else { Time::ZERO };
                Change::Append(Entry { offset: 0, epoch, at, batch: Arc::new(read_batch(&mut reader)?) })
            }
            4 => Change::Start(reader.number()?),
            5 => {
                let (until, now) = (reader.number()?, Time(reader.number()?));
                Change::Compact { until, now, horizon: Time(reader.number()?) }
            }
            _ => return None,
        };
        reader.is_empty().then_some((partition, change))
    }
}

impl RecoveredReplica {
    /// Replays one disk record on the replica that `find` returns for its partition, if any.
    pub(super) fn replay<'r>(record: &[u8], find: impl FnOnce(u32) -> Option<&'r mut RecoveredReplica>) {
        let Some((partition, change)) = Change::read(record) else { return };
        let Some(restored) = find(partition) else { return };
        match change {
            Change::Append(entry) => _ = restored.log.append_at(entry.epoch, entry.at, entry.batch),
            Change::Truncate(end) => _ = restored.log.truncate(end),
            Change::HighWatermark(offset) => restored.high_watermark = offset,
            Change::Start(start) => _ = restored.log.begin_at(start),
            Change::Compact { until, now, horizon } => _ = compact(&mut restored.log, until, now, horizon),
        }
        // Retention removes only committed records, so the high watermark is at least the log start.
        let known = restored.high_watermark.max(restored.log.start());
        restored.high_watermark = known.min(restored.log.end());
    }
}

/// Returns the encoded size of a batch in bytes.
pub(super) fn size(of: &Batch) -> u32 {
    let mut bytes = ByteCounter(0);
    batch(of, &mut Writer(&mut bytes));
    bytes.0 as u32
}

/// Batch kinds, indexed by their code on disk.
const KINDS: [Kind; 4] = [Kind::Plain, Kind::Transactional, Kind::Commit, Kind::Abort];

fn batch<S: Sink>(batch: &Batch, writer: &mut Writer<'_, S>) {
    let kind = KINDS.iter().position(|kind| *kind == batch.kind).unwrap_or(0);
    writer.byte(u8::from(batch.stamp.is_some()) + 2 * kind as u8);
    if let Some(ProducerSequence { producer, epoch, sequence }) = batch.stamp {
        [producer, epoch, sequence].into_iter().for_each(|number| writer.number(number));
    }
    writer.number(batch.records.len() as u64);
    for record in &batch.records {
        writer.byte(u8::from(record.key.is_some()));
        if let Some(Key(key)) = record.key {
            writer.number(key);
        }
        writer.value(&record.value);
    }
}

fn read_batch(reader: &mut Reader<'_>) -> Option<Batch> {
    let head = reader.byte()?;
    let kind = *KINDS.get(usize::from(head / 2))?;
    let stamp = match head % 2 {
        0 => None,
        _ => Some(ProducerSequence {
            producer: reader.number()?,
            epoch: reader.number()?,
            sequence: reader.number()?,
        }),
    };
    let count = reader.count()?;
    let record = |reader: &mut Reader<'_>| {
        let key = if reader.byte()? == 0 { None } else { Some(Key(reader.number()?)) };
        Some(Record { key, value: reader.value()? })
    };
    let records = (0..count).map(|_| record(reader)).collect::<Option<Vec<Record>>>()?;
    Some(Batch { stamp, kind, records })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sim_core::Key;

    use super::{Batch, Change, Entry, Kind, ProducerSequence, Record, RecoveredReplica, Time};

    #[test]
    fn a_replica_returns_as_it_was_written() {
        let stamp = Some(ProducerSequence { producer: 1 << 40, epoch: 2, sequence: 300 });
        let record = |key| Record { key, value: 5.into() };
        let batches = [
            Batch { stamp, kind: Kind::Abort, records: vec![record(Some(Key(u64::MAX))), record(None)] },
            Batch { records: vec![record(Some(Key(0)))], ..Batch::default() },
        ];
        let append = |batch: &Batch| {
            Change::Append(Entry { offset: 0, epoch: 9, at: Time(70), batch: Arc::new(batch.clone()) })
        };
        let mut restored = RecoveredReplica::default();
        let mut write = |change: Change| {
            let mut bytes = Vec::new();
            change.write(3, &mut bytes);
            RecoveredReplica::replay(&bytes[..bytes.len() - 1], |_| panic!("half a record"));
            RecoveredReplica::replay(&bytes, |partition| (partition == 3).then_some(&mut restored));
        };
        write(append(&batches[0]));
        write(append(&batches[1]));
        write(Change::HighWatermark(3));
        write(Change::Truncate(2));
        write(append(&batches[1]));
        let found: Vec<Batch> = restored.log.entries().iter().map(|entry| (*entry.batch).clone()).collect();
        assert_eq!((found.as_slice(), restored.log.end(), restored.high_watermark), (&batches[..], 3, 2));
    }

    #[test]
    fn removed_records_stay_away() {
        let record = |key, value: i64| Record { key: Some(Key(key)), value: value.into() };
        let mut restored = RecoveredReplica::default();
        let mut write = |change: Change| {
            let mut bytes = Vec::new();
            change.write(0, &mut bytes);
            RecoveredReplica::replay(&bytes, |_| Some(&mut restored));
        };
        for value in 1..=4 {
            let batch = Batch { records: vec![record(7, value), record(8, value)], ..Batch::default() };
            write(Change::Append(Entry {
                offset: 0,
                epoch: 1,
                at: Time(value as u64),
                batch: Arc::new(batch),
            }));
        }
        write(Change::Start(2));
        write(Change::Compact { until: 6, now: Time(9), horizon: Time(99) });
        let left: Vec<Record> = restored.log.records(8).cloned().collect();
        assert_eq!(left, [record(7, 3), record(8, 3), record(7, 4), record(8, 4)]);
        assert_eq!((restored.log.start(), restored.high_watermark, restored.log.end()), (2, 2, 8));
    }
}
