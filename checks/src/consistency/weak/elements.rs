//! Checks the durability of sets: finds acknowledged insertions that were lost and acknowledged removals that were
//! undone.
//!
//! Later reads must contain an element if no removal can have followed its insertion. They must not contain it if no
//! insertion can have followed its removal. If the last insertion and removal were concurrent, either result is
//! allowed.

use sim_core::{Call, Entry, History, Key, SimDuration, Time, Value};

use crate::histories::key_names::{begun_at, ended_at};
use crate::intern::Table;
use crate::verdict::{Witness, WitnessEdge};

/// Returns the element that an operation inserts or removes.
pub(super) fn changed(entry: &Entry) -> Option<&Value> {
    match &entry.operation.call {
        Call::Insert(value) | Call::Remove(value) => Some(value),
        _ => None,
    }
}

/// The latest insertion and removal of one set element.
#[derive(Default)]
struct Element {
    /// History index of the last acknowledged insertion.
    inserted: Option<usize>,
    removed: Option<usize>,
    /// Latest completion time among the insertions that did not fail.
    may_insert: Option<Time>,
    may_remove: Option<Time>,
}

/// The change that determines an element's final state, with its history index.
#[derive(Clone, Copy)]
enum FinalChange {
    Inserted(usize),
    Removed(usize),
}

impl Element {
    fn change(&mut self, i: usize, entry: &Entry) {
        let inserts = matches!(entry.operation.call, Call::Insert(_));
        let (last, until) = match inserts {
            true => (&mut self.inserted, &mut self.may_insert),
            false => (&mut self.removed, &mut self.may_remove),
        };
        *until = Some(entry.completed).max(*until);
        if entry.is_ok() {
            *last = Some(i);
        }
    }

    /// Returns the acknowledged change that began after all opposite changes had ended, if there is one.
    fn last(&self, history: &History) -> Option<FinalChange> {
        let after = |at: Option<usize>, others: Option<Time>| {
            at.filter(|at| others.is_none_or(|ended| history.entries[*at].invoked > ended))
        };
        let inserted = after(self.inserted, self.may_remove).map(FinalChange::Inserted);
        inserted.or_else(|| after(self.removed, self.may_insert).map(FinalChange::Removed))
    }
}

/// Checks set elements against reads that began at least `settle` after their last change. Returns a witness for a
/// violation, or `Ok(false)` if there were no such reads.
pub(super) fn check(history: &History, settle: SimDuration) -> Result<bool, Box<Witness>> {
    let mut elements: Table<(Option<Key>, &Value), Element> = Table::default();
    for (i, entry) in history.entries.iter().enumerate().filter(|(_, entry)| !entry.is_failed()) {
        if let Some(value) = changed(entry) {
            elements.entry((entry.operation.key, value)).or_default().change(i, entry);
        }
    }
    if elements.is_empty() {
        return Ok(false);
    }
    let reads = SetReads::new(history);
    let mut judged = false;
    for ((key, value), element) in &elements {
        let Some(last) = element.last(history) else { continue };
        let (FinalChange::Inserted(at) | FinalChange::Removed(at)) = last;
        let settled = history.entries[at].completed + settle;
        let mut late =
            reads.of(*key, value).filter(|(i, _)| history.entries[*i].invoked >= settled).peekable();
        judged |= late.peek().is_some();
        let wrong = match last {
            // Check only the last read, because a delayed insertion may still appear.
            FinalChange::Inserted(_) => {
                late.max_by_key(|(i, _)| history.entries[*i].invoked).filter(|(_, saw)| !saw)
            }
            FinalChange::Removed(_) => late.find(|(_, saw)| *saw),
        };
        if let Some((read, _)) = wrong {
            return Err(Box::new(witness(history, value, last, read)));
        }
    }
    Ok(judged)
}

/// An index of the successful reads that show whether an element is in a set.
struct SetReads<'h> {
    whole: Table<Option<Key>, Vec<Whole<'h>>>,
    /// `Contains` queries, by key and element.
    single: Table<(Option<Key>, &'h Value), Vec<Single>>,
}

/// A read of a whole set: its history index and the elements returned.
type Whole<'h> = (usize, Table<&'h Value, ()>);
/// A `Contains` query: its history index and its result.
type Single = (usize, bool);

/// Returns the elements that a read of a set has returned, or `None` if its result is no set. Nil is the empty set.
pub(crate) fn elements_of(read: &Value) -> Option<&[Value]> {
    match read {
        Value::List(items) => Some(items),
        Value::Nil => Some(&[]),
        _ => None,
    }
}

impl<'h> SetReads<'h> {
    fn new(history: &'h History) -> SetReads<'h> {
        let mut reads = SetReads { whole: Table::default(), single: Table::default() };
        for (i, entry) in history.entries.iter().enumerate().filter(|(_, entry)| entry.is_ok()) {
            let key = entry.operation.key;
            match (&entry.operation.call, entry.value()) {
                (Call::Read, Some(read)) if let Some(items) = elements_of(read) => {
                    let items = items.iter().map(|item| (item, ())).collect();
                    reads.whole.entry(key).or_default().push((i, items));
                }
                (Call::Contains(value), Some(Value::Bool(saw))) => {
                    reads.single.entry((key, value)).or_default().push((i, *saw));
                }
                _ => {}
            }
        }
        reads
    }

    /// Returns the history index of each read that covers the element, and whether it saw the element.
    fn of<'a>(&'a self, key: Option<Key>, value: &'a Value) -> impl Iterator<Item = (usize, bool)> + 'a {
        let whole = self.whole.get(&key).into_iter().flatten();
        let whole = whole.map(move |(i, items)| (*i, items.contains_key(value)));
        whole.chain(self.single.get(&(key, value)).into_iter().flatten().copied())
    }
}

fn witness(history: &History, value: &Value, last: FinalChange, read: usize) -> Witness {
    let (at, anomaly, headline, change, before, saw) = match last {
        FinalChange::Inserted(at) => (
            at,
            "lost element",
            format!(
                "{value} is missing, although its insertion was acknowledged and it was never removed again"
            ),
            "inserted",
            "No removal of it ended after the insertion began.",
            "did not see it",
        ),
        FinalChange::Removed(at) => (
            at,
            "resurrected element",
            format!("{value} is present, although it was removed and never inserted again"),
            "removed",
            "Every insertion of it had ended before the removal began.",
            "saw it",
        ),
    };
    let (change_entry, read_entry) = (&history.entries[at], &history.entries[read]);
    Witness {
        anomaly: anomaly.to_string(),
        headline,
        story: vec![
            format!(
                "Operation {at} (process {}) {change} {value}, acknowledged at {}.",
                change_entry.process,
                ended_at(change_entry)
            ),
            before.to_string(),
            format!(
                "Operation {read} (process {}), begun at {}, {saw}.",
                read_entry.process,
                begun_at(read_entry)
            ),
        ],
        entries: vec![at, read],
        edges: vec![WitnessEdge { from: at, to: read, why: "realtime".to_string() }],
    }
}
