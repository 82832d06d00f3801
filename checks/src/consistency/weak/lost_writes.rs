//! Finds acknowledged writes that no replica stores any more, in registers. The check uses samples
//! of replica state, because reads may be stale.
//!
//! A write is lost if, in a sample taken after it completed, all replicas of its key had older versions or none. A
//! version is older than another if its write completed before the other's began.

use sim_core::records::{ConvergedInterval, Record};
use sim_core::{Call, Entry, Key, SimDuration, Time, Value};

use super::agreement::{healed, settled};
use crate::histories::key_names::format_instant;
use crate::intern::Table;
use crate::verdict::{Verdict, Witness};

/// A version of a key: the history index of its write, or `None` for the initial state.
pub(crate) type Version = Option<usize>;

/// A key, and a value that a write stored in it. A delete stores nil.
type Stored<'h> = (Option<Key>, &'h Value);

/// The writes and deletes of a history, as history indexes.
pub(crate) struct Writers<'h> {
    entries: &'h [Entry],
    /// The first write of each value.
    first: Table<Stored<'h>, usize>,
    /// For nil and each repeated value: the writes that may have taken effect, in invocation order. Each comes with the
    /// write that completed last among it and those before it.
    repeated: Table<Stored<'h>, Vec<(usize, usize)>>,
}

impl Writers<'_> {
    /// Returns the newest version that can have had this value at `at`, or `None` if nobody wrote the value.
    pub(crate) fn version(&self, stored: Stored<'_>, at: Time) -> Option<Version> {
        let newest = self.repeated.get(&stored).and_then(|writes| {
            let begun = writes.partition_point(|(write, _)| self.entries[*write].invoked <= at);
            writes[..begun].last().map(|(_, newest)| *newest)
        });
        match stored.1 {
            Value::Nil => Some(newest),
            _ => newest.or_else(|| self.first.get(&stored).copied()).map(Some),
        }
    }

    /// Returns whether the value may belong to several versions.
    pub(crate) fn is_repeated(&self, stored: Stored<'_>) -> bool {
        self.repeated.contains_key(&stored)
    }
}

/// The state of one key on all replicas, as last sampled at `until`.
struct Sample {
    key: Option<Key>,
    until: Time,
    /// The latest completion among the writes of the versions. `None` for the initial state.
    newest: Option<Time>,
}

/// Indexes a history's writes. Returns `None` unless the history has only reads, writes and deletes.
pub(crate) fn writers(entries: &[Entry]) -> Option<Writers<'_>> {
    let count = entries.iter().try_fold(0, |count, entry| match entry.operation.call {
        Call::Read | Call::Delete => Some(count),
        Call::Write(_) => Some(count + 1),
        _ => None,
    })?;
    let first = Table::with_capacity_and_hasher(count, Default::default());
    let mut writers = Writers { entries, first, repeated: Table::default() };
    let add = |writes: &mut Vec<(usize, usize)>, write: usize| {
        if !entries[write].is_failed() {
            let before = writes.last().map(|(_, newest)| *newest);
            let newer = before.filter(|newest| entries[*newest].completed > entries[write].completed);
            writes.push((write, newer.unwrap_or(write)));
        }
    };
    for (i, entry) in entries.iter().enumerate() {
        let value = match &entry.operation.call {
            Call::Write(value) => value,
            Call::Delete => &Value::Nil,
            _ => continue,
        };
        let stored = (entry.operation.key, value);
        let first = *writers.first.entry(stored).or_insert(i);
        if first != i || *value == Value::Nil {
            let writes = writers.repeated.entry(stored).or_default();
            if writes.is_empty() && first != i {
                add(writes, first);
            }
            add(writes, i);
        }
    }
    (count > 0).then_some(writers)
}

/// Returns true if `version` is certainly older than `than`.
pub(crate) fn older(entries: &[Entry], version: Version, than: Version) -> bool {
    match (version, than) {
        (_, None) => false,
        (None, Some(_)) => true,
        (Some(version), Some(than)) => entries[version].completed < entries[than].invoked,
    }
}

/// Returns the versions in a replica's value. If the value is a list that was never written as one value, each item is
/// a separate, concurrent version (a sibling).
fn siblings<'v>(writers: &Writers<'_>, key: Option<Key>, value: &'v Value) -> &'v [Value] {
    match value {
        Value::List(all) if !all.is_empty() && !writers.first.contains_key(&(key, value)) => all,
        value => std::slice::from_ref(value),
    }
}

/// Returns `(history index, is lost)` for each acknowledged write whose key was sampled after the write completed. Uses
/// only the replica samples for which `counts` returns true.
pub(crate) fn classify_writes(
    record: &Record,
    writers: &Writers<'_>,
    counts: impl Fn(&ConvergedInterval) -> bool,
) -> Vec<(usize, bool)> {
    let entries = &record.history.entries;
    let mut samples: Vec<Sample> = Vec::new();
    for agreed in record.agreed.iter().filter(|agreed| counts(agreed)) {
        let later = |newest: Option<Time>, value: &Value| {
            let version = writers.version((agreed.key, value), agreed.until)?;
            Some(newest.max(version.map(|write| entries[write].completed)))
        };
        // A sample without a value may show a delete.
        let nil = agreed.values.is_empty().then_some(&Value::Nil);
        let values = agreed.values.iter().flat_map(|value| siblings(writers, agreed.key, value));
        if let Some(newest) = values.chain(nil).try_fold(None, later) {
            samples.push(Sample { key: agreed.key, until: agreed.until, newest });
        }
    }
    samples.sort_unstable_by_key(|sample| (sample.key, sample.until));
    // Any later sample can show a loss, so each sample takes the oldest state from there on.
    for i in (1..samples.len()).rev() {
        if samples[i - 1].key == samples[i].key {
            samples[i - 1].newest = samples[i - 1].newest.min(samples[i].newest);
        }
    }
    let fate = |(i, entry): (usize, &Entry)| {
        if !entry.is_ok() || !matches!(entry.operation.call, Call::Write(_)) {
            return None;
        }
        let key = entry.operation.key;
        let next = samples.partition_point(|sample| (sample.key, sample.until) <= (key, entry.completed));
        let sample = samples.get(next).filter(|sample| sample.key == key)?;
        Some((i, sample.newest < Some(entry.invoked)))
    };
    entries.iter().enumerate().filter_map(fate).collect()
}

/// Checks the last sample of replica state for lost writes. The sample must be taken at least `settle` after the last
/// fault, and a key counts only if its last write also ended at least `settle` before the sample. Returns `None` if
/// there is nothing to check.
#[must_use]
pub fn check(record: &Record, settle: SimDuration) -> Option<Verdict> {
    let writers = writers(&record.history.entries)?;
    let last = record.agreed.iter().map(|agreed| agreed.until).max()?;
    if last < healed(record) + settle {
        return None;
    }
    let mut quiet: Table<Option<Key>, Time> = Table::default();
    for entry in record.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only()) {
        let at = quiet.entry(entry.operation.key).or_insert(Time::ZERO);
        *at = settled(entry).max(*at);
    }
    let is_quiet = |key: &Option<Key>| quiet.get(key).is_none_or(|at| last >= *at + settle);
    let fates = classify_writes(record, &writers, |agreed| agreed.until == last && is_quiet(&agreed.key));
    let lost: Vec<usize> = fates.iter().filter(|(_, lost)| *lost).map(|(write, _)| *write).collect();
    match lost.last() {
        None => (!fates.is_empty()).then_some(Verdict::Pass),
        Some(gone) => Some(lost_write_verdict(record, last, *gone, lost.len())),
    }
}

fn lost_write_verdict(record: &Record, last: Time, gone: usize, lost: usize) -> Verdict {
    let write = &record.history.entries[gone];
    let held = record.agreed.iter().find(|agreed| agreed.key == write.operation.key && agreed.until == last);
    let values: Vec<String> =
        held.into_iter().flat_map(|agreed| &agreed.values).map(Value::to_string).collect();
    let holds = if values.is_empty() { "nothing".to_string() } else { values.join(" and ") };
    let more = if lost > 1 { format!(" ({lost} lost writes in total)") } else { String::new() };
    Verdict::Fail(Box::new(Witness {
        anomaly: "lost write".to_string(),
        headline: format!("no replica holds an acknowledged write, or anything newer{more}"),
        story: vec![
            format!(
                "Operation {gone} (process {}) was acknowledged at {}: {}.",
                write.process,
                format_instant(write.completed, write.completed_index),
                write.operation
            ),
            format!("At {last}, the replicas of its key held {holds}."),
        ],
        entries: vec![gone],
        edges: Vec::new(),
    }))
}
