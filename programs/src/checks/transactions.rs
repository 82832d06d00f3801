//! What Elle cannot infer, but a test knows: every key begins empty, and each transaction ran on a known node.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;

use checks::verdict::Witness;
use sim_core::records::Record;
use sim_core::{Answer, Call, Entry, Key, MicroOp, Outcome, Value};

use super::final_reads::{RECOVERY, final_from, server};
use super::witness;

/// The transactions that write each key, as indexes into the history, with their values.
type Writers<'r> = BTreeMap<Key, Vec<(usize, &'r Value)>>;

/// A successful transaction's read of a key.
struct Read<'r> {
    index: usize,
    entry: &'r Entry,
    key: Key,
    /// The elements of a list, or the value of a register.
    values: &'r [Value],
    is_of_list: bool,
}

fn writers(record: &Record) -> Writers<'_> {
    let mut writers = Writers::new();
    for (index, entry) in record.history.entries.iter().enumerate() {
        let Call::Txn(steps) = &entry.operation.call else { continue };
        for step in steps {
            if let MicroOp::Write(key, value) | MicroOp::Append(key, value) = step {
                writers.entry(*key).or_default().push((index, value));
            }
        }
    }
    writers
}

fn reads(record: &Record) -> Vec<Read<'_>> {
    let mut reads = Vec::new();
    for (index, entry) in record.history.entries.iter().enumerate() {
        let Outcome::Ok(Answer::Txn(steps)) = &entry.outcome else { continue };
        for step in steps {
            let MicroOp::Read(key, Some(value)) = step else { continue };
            let (values, is_of_list) = match value {
                Value::Nil => (&[][..], false),
                Value::List(items) => (&items[..], true),
                value => (slice::from_ref(value), false),
            };
            reads.push(Read { index, entry, key: *key, values, is_of_list });
        }
    }
    reads
}

impl Read<'_> {
    fn writes<'w>(&self, writers: &'w Writers<'_>) -> impl Iterator<Item = (usize, &'w Value)> + Clone {
        writers.get(&self.key).into_iter().flatten().copied()
    }

    fn writer_of(&self, value: &Value, writers: &Writers<'_>) -> Option<usize> {
        self.writes(writers).find(|(_, written)| *written == value).map(|(index, _)| index)
    }
}

fn precedes(first: &Entry, second: &Entry) -> bool {
    first.is_ok() && first.completed_index < second.invoked_index
}

/// Finds a read of a value that no client had asked to write. Every level forbids it.
pub(super) fn garbage_read(record: &Record) -> Option<Witness> {
    let (writers, entries) = (writers(record), &record.history.entries);
    reads(record).iter().find_map(|read| {
        let is_unwritten = |value: &&Value| {
            read.writer_of(value, &writers).is_none_or(|writer| precedes(read.entry, &entries[writer]))
        };
        let (value, node) = (read.values.iter().find(is_unwritten)?, server(record, read.index));
        let headline = format!("{node} read {value} from key {}, where nobody had written it", read.key.0);
        Some(witness(record, "garbage-read", headline, vec![read.index]))
    })
}

/// Finds two transactions that have overwritten each other's registers on one node: Adya's G0.
///
/// A read shows that its version has replaced the other writes that the node had applied. For a final read those are
/// the writes of every transaction that the node shows at all. For an earlier read they are the node's own acknowledged
/// writes, unless the run shows that a node acknowledges before it applies. Two reads could still see two moments, so
/// they must be in one transaction, or one must come before and after the other.
pub(super) fn dirty_write(record: &Record) -> Option<Witness> {
    let (writers, entries, from) = (writers(record), &record.history.entries, final_from(record, RECOVERY));
    let (mut replaced, mut is_stale) = (BTreeMap::<_, Vec<&Read<'_>>>::new(), false);
    let reads = reads(record);
    for read in reads.iter().filter(|read| !read.is_of_list) {
        let (node, is_final) = (read.entry.answered_by, read.entry.invoked >= from);
        let is_own =
            |index: usize| entries[index].answered_by == node && precedes(&entries[index], read.entry);
        let winner = read.values.first().and_then(|value| read.writer_of(value, &writers));
        for (loser, _) in read.writes(&writers).filter(|(other, _)| Some(*other) != winner) {
            is_stale |= is_own(loser)
                && winner.is_none_or(|winner| is_own(winner) && precedes(&entries[winner], &entries[loser]));
            if let Some(winner) = winner.filter(|winner| is_final || is_own(*winner) && is_own(loser)) {
                replaced.entry((node, is_final, winner, loser)).or_default().push(read);
            }
        }
    }
    replaced.iter().find_map(|(&(node, is_final, one, other), of_one)| {
        let of_other = replaced.get(&(node, is_final, other, one)).filter(|_| is_final || !is_stale)?;
        let (first, second, last) = of_other.iter().find_map(|second| {
            let mut apart = of_one.iter().filter(|read| read.key != second.key);
            if let Some(same) = apart.clone().find(|read| read.index == second.index) {
                return Some((same, second, same));
            }
            Some((
                apart.find(|read| precedes(read.entry, second.entry))?,
                second,
                apart.find(|read| precedes(second.entry, read.entry))?,
            ))
        })?;
        let (x, y, node) = (first.key.0, second.key.0, server(record, first.index));
        let headline = format!(
            "a dirty write: two transactions wrote the keys {x} and {y}, and {node} has kept one key of each"
        );
        let reads = BTreeSet::from([first.index, second.index, last.index]);
        Some(witness(record, "G0", headline, [one, other].into_iter().chain(reads).collect()))
    })
}

pub(super) fn has_final_reads(record: &Record) -> bool {
    let from = final_from(record, RECOVERY);
    reads(record).iter().any(|read| read.entry.invoked >= from)
}

/// Finds an acknowledged write that a final read lacks. In a register, any other value may have replaced it.
pub(super) fn missing_write(record: &Record) -> Option<Witness> {
    let (writers, entries, from) = (writers(record), &record.history.entries, final_from(record, RECOVERY));
    let is_telling =
        |read: &&Read<'_>| read.entry.invoked >= from && (read.is_of_list || read.values.is_empty());
    reads(record).iter().filter(is_telling).find_map(|read| {
        let (writer, value) = read
            .writes(&writers)
            .find(|(index, value)| entries[*index].is_ok() && !read.values.contains(value))?;
        let (here, there, key) = (server(record, read.index), server(record, writer), read.key.0);
        let headline = format!(
            "{here} lacks the {value} that {there} wrote to key {key}, long after the last write and fault"
        );
        Some(witness(record, "unreplicated write", headline, vec![writer, read.index]))
    })
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Answer, Call, Entry, Key, MicroOp, Operation, Outcome, Time, Value};

    /// Two concurrent transactions write 1 and 2 to the keys 0 and 1. Then transactions read these keys and values.
    fn record(reads: &[&[(u64, i64)]]) -> Record {
        let write = |value| [0, 1].map(|key| MicroOp::Write(Key(key), Value::Int(value))).into();
        let read = |pairs: &&[(u64, i64)]| {
            pairs.iter().map(|(key, value)| MicroOp::Read(Key(*key), Some(Value::Int(*value)))).collect()
        };
        let mut record = Record::default();
        for (number, steps) in (0..).zip([write(1), write(2)].into_iter().chain(reads.iter().map(read))) {
            let (begin, end) = if number < 2 { (number, number + 2) } else { (2 * number, 2 * number + 1) };
            record.history.entries.push(Entry {
                process: number as u32,
                operation: Operation { key: None, call: Call::Txn(Vec::clone(&steps)) },
                invoked: Time(begin),
                invoked_index: begin,
                completed: Time(end),
                completed_index: end,
                outcome: Outcome::Ok(Answer::Txn(steps)),
                attempts: 1,
                answered_by: None,
            });
        }
        record
    }

    #[test]
    fn a_late_snapshot_is_no_dirty_write() {
        let is_dirty = |reads| super::dirty_write(&record(reads)).is_some();
        assert!(is_dirty(&[&[(0, 1), (1, 2)]]) && is_dirty(&[&[(0, 1)], &[(1, 2)], &[(0, 1)]]));
        assert!(!is_dirty(&[&[(0, 1)], &[(1, 2)]]) && !is_dirty(&[&[(0, 2), (1, 2)]]));
    }

    #[test]
    fn a_value_needs_a_writer_of_its_key() {
        let is_garbage = |key, value| super::garbage_read(&record(&[&[(key, value)]])).is_some();
        assert_eq!([is_garbage(0, 2), is_garbage(0, 3), is_garbage(2, 1)], [false, true, true]);
    }
}
