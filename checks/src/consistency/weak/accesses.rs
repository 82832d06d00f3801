//! The reads and writes of a history, in the form from which [`super::staleness`] computes ages.
//!
//! Any history can be read through its reads-from relation. Most runs have only single reads and writes, and
//! [`Accesses::of_registers`] reads those directly, several times as fast.

use sim_core::{Call, Entry, Outcome, Time, Value};

use super::reads_from::{INITIAL, ReadsFrom};
use crate::intern::{Keys, Table};

/// The committed reads and writes of a history. Keys are numbered in order of first appearance.
#[derive(Debug)]
pub(super) struct Accesses {
    /// The completed writes of each key, in history order.
    pub writes: Vec<Vec<Write>>,
    /// The reads, sorted by history index and then by key.
    pub reads: Vec<Read>,
}

/// A write of one key: the history positions of its invocation and completion, and its history index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Write {
    pub began: u64,
    pub ended: u64,
    pub entry: usize,
}

/// A read of one key. Writes that began at position `after` or later are certainly newer than the version read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Read {
    pub key: usize,
    pub began: u64,
    pub at: Time,
    pub after: u64,
    pub entry: usize,
}

/// The completion position of an operation that never completed.
const PENDING: u64 = u64::MAX;

impl Accesses {
    /// Collects the accesses of the committed transactions.
    pub fn of_transactions(seen: &ReadsFrom<'_>) -> Accesses {
        let mut writes = vec![Vec::new(); seen.log.keys.len()];
        let mut reads = Vec::new();
        for number in 1..seen.len() as u32 {
            let txn = &seen.log.txns[seen.txns[number as usize] as usize];
            let (began, ended, entry) = (txn.invoked, txn.completed, txn.entry as usize);
            for key in seen.writes(number).iter().filter(|_| ended != PENDING) {
                writes[*key as usize].push(Write { began, ended, entry });
            }
            let (first, at) = (reads.len(), seen.log.history.entries[entry].invoked);
            reads.extend(seen.reads(number).iter().map(|read| {
                let after = if read.from == INITIAL { 0 } else { seen.ended(read.from).saturating_add(1) };
                Read { key: read.key as usize, began, at, after, entry }
            }));
            reads[first..].sort_by_key(|read| read.key);
        }
        Accesses { writes, reads }
    }

    /// Collects the accesses of a history of single reads and writes. Returns `None` if the history has other calls, or
    /// anything else that needs the reads-from relation: a value written twice, or a read of a value that no write can
    /// have stored.
    pub fn of_registers(entries: &[Entry], initial: &Value) -> Option<Accesses> {
        let is_write = |entry: &&Entry| matches!(entry.operation.call, Call::Write(_));
        let count = entries.iter().filter(is_write).count();
        // The completion position of the write of each value, or `None` if it failed.
        let mut ends: Table<(usize, &Value), Option<u64>> =
            Table::with_capacity_and_hasher(count, Default::default());
        let (mut keys, mut writes) = (Keys::default(), Vec::new());
        let mut reads = Vec::with_capacity(entries.len() - count);
        for (index, entry) in entries.iter().enumerate() {
            let key = keys.number(Some(entry.operation.key.unwrap_or_default()));
            if key == writes.len() {
                writes.push(Vec::new());
            }
            let (began, ended) = (entry.invoked_index, entry.completed_index);
            match &entry.operation.call {
                Call::Read if entry.value().is_some() => {
                    reads.push(Read { key, began, at: entry.invoked, after: 0, entry: index });
                }
                Call::Read => {}
                Call::Write(value) => {
                    match entry.outcome {
                        Outcome::Ok(_) if ended != PENDING => {
                            writes[key].push(Write { began, ended, entry: index })
                        }
                        Outcome::Unknown(_) if ended != PENDING => return None,
                        _ => {}
                    }
                    if ends.insert((key, value), (!entry.is_failed()).then_some(ended)).is_some() {
                        return None;
                    }
                }
                _ => return None,
            }
        }
        for read in &mut reads {
            let value = entries[read.entry].value()?;
            let ended = match (ends.get(&(read.key, value)), value) {
                (Some(ended), _) => (*ended)?,
                // A read that returns siblings counts as reading the one whose write completed last.
                (None, Value::List(siblings)) if !siblings.is_empty() => {
                    let later = |last: u64, sibling| Some(last.max((*ends.get(&(read.key, sibling))?)?));
                    siblings.iter().try_fold(0, later)?
                }
                (None, _) if value == initial => continue,
                (None, _) => return None,
            };
            if value == initial {
                return None;
            }
            read.after = ended.saturating_add(1);
        }
        Some(Accesses { writes, reads })
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Answer, Call, Entry, History, Key, Operation, Outcome, Reason, Rng, Time, Value};

    use super::{Accesses, PENDING, ReadsFrom};

    /// Returns a random history of reads and writes. Some have repeated values or impossible reads.
    fn history(rng: &mut Rng) -> History {
        let entry = |index: u64| {
            let value = |rng: &mut Rng| Value::Int(rng.below(index + 2) as i64);
            let (call, answer) = match rng.below(16) {
                0 => (Call::Write(value(rng)), Value::Nil),
                1 => (Call::Read, Value::List(vec![value(rng), value(rng)])),
                2..=4 => (Call::Read, value(rng)),
                5..=6 => (Call::Read, Value::Nil),
                _ => (Call::Write(Value::Int(index as i64)), Value::Nil),
            };
            let ended = 2 * (index + rng.below(3)) + 1;
            let (outcome, ended) = match rng.below(10) {
                0 => (Outcome::Failed(Reason::Rejected), ended),
                1 => (Outcome::Unknown(Reason::EndOfRun), PENDING),
                _ => (Outcome::Ok(Answer::Value(answer)), ended),
            };
            Entry {
                process: index as u32,
                operation: Operation {
                    key: [None, Some(Key(0)), Some(Key(0)), Some(Key(7))][rng.below(4) as usize],
                    call,
                },
                invoked: Time(2 * index),
                invoked_index: 2 * index,
                completed: Time(ended),
                completed_index: ended,
                outcome,
                attempts: 1,
                answered_by: None,
            }
        };
        History { entries: (0..8).map(entry).collect() }
    }

    #[test]
    fn registers_have_the_accesses_of_their_transactions() {
        let mut compared = 0;
        for seed in 0..5_000 {
            let history = history(&mut Rng::from_key(seed));
            let Some(direct) = Accesses::of_registers(&history.entries, &Value::Nil) else { continue };
            let seen = ReadsFrom::new(&history, &Value::Nil).expect("a history without a verdict");
            let twin = Accesses::of_transactions(&seen);
            assert_eq!((&direct.writes, &direct.reads), (&twin.writes, &twin.reads), "seed {seed}");
            compared += u32::from(direct.reads.iter().any(|read| read.after > 0));
        }
        assert!(compared > 200, "only {compared} histories had a read of a written value");
    }
}
