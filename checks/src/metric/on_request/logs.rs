//! Counts the lost and the repeated records of append-only logs, by the last read of each log.

use sim_core::records::Record;
use sim_core::{Call, Entry, Key, SimDuration, Time, Value};

use crate::consistency::weak::agreement::healed;
use crate::intern::Table;
use crate::metric::phases::fault_phases;

/// Time in which a healthy log shows an acknowledged record to its readers.
const SETTLE: SimDuration = SimDuration::secs(1);

/// The last read of a log.
struct LastRead<'r> {
    invoked: Time,
    length: usize,
    records: Table<&'r Value, ()>,
}

/// Returns the number of acknowledged records that were sent in a phase, or in the whole run if `part` is empty, and
/// that are lost. The last read must lack the record, and either contain a later one or begin after the log has settled.
pub(super) fn lost(record: &Record, part: &str) -> Option<f64> {
    let (_, from, until) = match part {
        "" => (part, Time::ZERO, Time::NEVER),
        _ => fault_phases(record).into_iter().find(|(word, ..)| *word == part)?,
    };
    let (reads, healed) = (last_reads(record), healed(record));
    let mut newest: Table<Option<Key>, Time> = Table::default();
    let mut missing = Vec::new();
    for entry in &record.history.entries {
        let (Call::Append(value), Some(read)) = (&entry.operation.call, reads.get(&entry.operation.key))
        else {
            continue;
        };
        if read.records.contains_key(value) {
            newest.insert(entry.operation.key, entry.invoked);
        } else if entry.is_ok() && (from..until).contains(&entry.invoked) {
            missing.push((entry, read.invoked));
        }
    }
    let is_lost = |(entry, read_at): &&(&Entry, Time)| {
        let is_passed = newest.get(&entry.operation.key).is_some_and(|sent| *sent > entry.completed);
        is_passed || *read_at >= entry.completed.max(healed) + SETTLE
    };
    let lost = missing.iter().filter(is_lost).count();
    // Earlier reads cannot show what the last fault has lost.
    let is_judged = !newest.is_empty() && reads.values().any(|read| read.invoked >= healed);
    (lost > 0 || is_judged).then_some(lost as f64)
}

/// Returns the number of copies beyond the first of each record, or `None` if no client has read a log.
pub(super) fn repeated(record: &Record) -> Option<f64> {
    let reads = last_reads(record);
    let copies = reads.values().map(|read| read.length - read.records.len());
    copies.reduce(|sum, copies| sum + copies).map(|sum| sum as f64)
}

fn last_reads(record: &Record) -> Table<Option<Key>, LastRead<'_>> {
    let mut reads = Table::default();
    for entry in record.history.entries.iter().rev().filter(|entry| entry.operation.call == Call::Read) {
        if let Some(Value::List(items)) = entry.value() {
            reads.entry(entry.operation.key).or_insert_with(|| LastRead {
                invoked: entry.invoked,
                length: items.len(),
                records: items.iter().map(|item| (item, ())).collect(),
            });
        }
    }
    reads
}
