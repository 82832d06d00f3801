//! Splits a log into segments, and selects the records that retention and compaction remove.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use sim_core::{Key, Time, Value};

use super::config::Cleanup;
use crate::messaging::log::batch::Entry;
use crate::messaging::log::replica::Log;

/// Splits a log into segments, oldest first. Producers append to the last segment.
fn segments<'l>(log: &'l Log, config: &Cleanup) -> Vec<&'l [Entry]> {
    let (mut found, mut rest) = (Vec::new(), log.entries());
    while let Some(first) = rest.first() {
        let belongs = |entry: &&Entry| {
            entry.offset - first.offset < config.segment_records
                && entry.at.since(first.at) < config.segment_time
        };
        let (segment, behind) = rest.split_at(rest.iter().take_while(belongs).count().max(1));
        found.push(segment);
        rest = behind;
    }
    found
}

/// Returns the append time of a segment's newest record.
fn newest(segment: &[Entry]) -> Time {
    segment.iter().map(|entry| entry.at).max().unwrap_or(Time::ZERO)
}

/// Returns the log start offset after removing the segments that exceed the retention time or record count, or `None`
/// if there are none. Only committed records are removed.
pub(super) fn retention_start(log: &Log, config: &Cleanup, committed: u64, now: Time) -> Option<u64> {
    let (mut start, end) = (log.start(), log.end());
    for segment in segments(log, config) {
        let Some(last) = segment.last().filter(|last| last.end() <= committed) else { break };
        let is_old = config.retention.is_some_and(|time| newest(segment) + time <= now);
        let is_too_much = config.retention_records.is_some_and(|max| end - last.end() >= max);
        if !is_old && !is_too_much {
            break;
        }
        start = if last.end() == end { last.offset } else { last.end() };
    }
    (start > log.start()).then_some(start)
}

/// Returns the offset up to which the log should be compacted, if a compaction is due. The last segment is never
/// compacted.
pub(super) fn compaction_end(log: &Log, config: &Cleanup, committed: u64, now: Time) -> Option<u64> {
    let compaction = config.compaction.as_ref()?;
    let mut segments = segments(log, config);
    segments.pop();
    let is_due = |segment: &&&[Entry]| {
        newest(segment) + compaction.min_lag <= now
            && segment.last().is_some_and(|last| last.end() <= committed)
    };
    let until = segments.iter().take_while(is_due).last()?.last()?.end();
    let (clean, dirty) = log.entries().iter().take_while(|entry| entry.end() <= until).fold(
        (0_usize, 0_usize),
        |(clean, dirty), entry| {
            let count = entry.batch.records.iter().filter(|record| !record.is_removed()).count();
            if entry.end() <= log.compacted() { (clean + count, dirty) } else { (clean, dirty + count) }
        },
    );
    let share = dirty as f64 / (clean + dirty).max(1) as f64;
    (dirty > 0 && share >= compaction.dirty_ratio.get()).then_some(until)
}

/// Compacts the log up to offset `until`, and returns the number of records removed. Removes expired tombstones, and
/// every record that is followed by one with the same key before `until`. A tombstone seen for the first time will
/// expire at time `horizon`.
pub(in crate::messaging::log) fn compact(log: &mut Log, until: u64, now: Time, horizon: Time) -> usize {
    let mut deletions = mem::take(&mut log.tombstones);
    let records = || {
        let entries = log.entries().iter().take_while(|entry| entry.end() <= until);
        let records = entries.flat_map(|entry| (entry.offset..).zip(&entry.batch.records));
        records.filter(|(_, record)| !record.is_removed())
    };
    let latest: BTreeMap<Option<Key>, u64> = records().map(|(offset, record)| (record.key, offset)).collect();
    let mut gone = BTreeSet::new();
    for (offset, record) in records() {
        let is_latest = latest.get(&record.key) == Some(&offset);
        let is_expired = record.value == Value::Nil && *deletions.entry(offset).or_insert(horizon) <= now;
        if !is_latest || is_expired {
            deletions.remove(&offset);
            gone.insert(offset);
        }
    }
    log.remove(&gone, until);
    log.tombstones = deletions;
    gone.len()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sim_core::{Key, SimDuration, Time, Value};

    use super::{compact, compaction_end, retention_start};
    use crate::messaging::log::batch::{Batch, Record};
    use crate::messaging::log::cleanup::config::{Cleanup, Compaction};
    use crate::messaging::log::replica::Log;

    /// Builds a log from (key, value) pairs, one record per second. A value of 0 is a tombstone.
    fn log(records: &[(u64, i64)]) -> Log {
        let mut log = Log::default();
        for ((key, value), second) in records.iter().zip(0..) {
            let value = if *value == 0 { Value::Nil } else { Value::Int(*value) };
            let records = vec![Record { key: Some(Key(*key)), value }];
            log.append_at(1, at(second), Arc::new(Batch { records, ..Batch::default() }));
        }
        log
    }

    fn at(second: u64) -> Time {
        Time::ZERO + SimDuration::secs(second)
    }

    /// Returns the offset and value of each remaining record.
    fn left(log: &Log) -> Vec<(u64, i64)> {
        let value = |value: &Value| if let Value::Int(value) = value { *value } else { 0 };
        let records = log.entries().iter().flat_map(|entry| (entry.offset..).zip(&entry.batch.records));
        records
            .filter(|(_, record)| !record.is_removed())
            .map(|(offset, record)| (offset, value(&record.value)))
            .collect()
    }

    #[test]
    fn segments_go_when_their_newest_record_is_too_old() {
        let log = log(&[(1, 1); 10]);
        let config = Cleanup {
            retention: Some(SimDuration::secs(5)),
            segment_time: SimDuration::secs(3),
            ..Cleanup::default()
        };
        // The segments cover seconds 0–2, 3–5, 6–8 and 9.
        for (now, committed, start) in [
            (6, 10, None),
            (7, 10, Some(3)),
            (7, 2, None),
            (10, 10, Some(6)),
            (10, 5, Some(3)),
            (99, 10, Some(9)),
        ] {
            assert_eq!(
                retention_start(&log, &config, committed, at(now)),
                start,
                "{now} s, {committed} committed"
            );
        }
    }

    #[test]
    fn a_partition_keeps_its_number_of_records_at_least() {
        let log = log(&[(1, 1); 10]);
        for (max, start) in [(10, None), (8, None), (7, Some(3)), (4, Some(6)), (1, Some(9)), (0, Some(9))] {
            let config = Cleanup { retention_records: Some(max), segment_records: 3, ..Cleanup::default() };
            assert_eq!(retention_start(&log, &config, 10, at(0)), start, "{max}");
        }
    }

    #[test]
    fn compaction_keeps_the_latest_record_of_each_key_and_deletions_for_a_while() {
        let config =
            Cleanup { compaction: Some(Compaction::default()), segment_records: 6, ..Cleanup::default() };
        let mut log = log(&[(1, 11), (2, 21), (1, 12), (3, 31), (3, 0), (2, 22), (1, 13)]);
        assert_eq!(compaction_end(&log, &config, 5, at(9)), None);
        assert_eq!(compaction_end(&log, &config, 7, at(9)), Some(6));
        compact(&mut log, 6, at(9), at(20));
        // Key 1's newer value is in the active segment, so the older one is kept.
        assert_eq!(left(&log), [(2, 12), (4, 0), (5, 22), (6, 13)]);
        assert_eq!((compaction_end(&log, &config, 7, at(99)), log.end()), (None, 7));
        compact(&mut log, 6, at(19), at(30));
        assert_eq!(left(&log).len(), 4);
        compact(&mut log, 6, at(20), at(31));
        assert_eq!(left(&log), [(2, 12), (5, 22), (6, 13)]);
    }
}
