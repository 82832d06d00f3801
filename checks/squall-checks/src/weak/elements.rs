//! Elements of sets whose acknowledged insertion was lost, or whose acknowledged removal was undone.
//!
//! An element is due if it was inserted and no removal can have come after; it is gone for good if it was removed and no
//! insertion can have come after. Later reads must agree. Not covered: elements whose last insertion and removal
//! were concurrent, which may be there or not.

use sim_core::history::{Entry, History};
use sim_core::time::{Span, Time};
use sim_core::value::{Call, Key, Value};

use crate::intern::Table;
use crate::naming::{begun_at, ended_at};
use crate::verdict::{Witness, WitnessEdge};

/// The element that an operation inserts or removes.
pub(super) fn changed(entry: &Entry) -> Option<&Value> {
    match &entry.operation.call {
        Call::Insert(value) | Call::Remove(value) => Some(value),
        _ => None,
    }
}

/// The acknowledged changes of one element, and until when others may have had an effect.
#[derive(Default)]
struct Element {
    /// The last insertion that was acknowledged, and the last removal.
    inserted: Option<usize>,
    removed: Option<usize>,
    /// The end of the last insertion that did not fail, and of the last removal.
    may_insert: Option<Time>,
    may_remove: Option<Time>,
}

/// What the last word on an element was.
#[derive(Clone, Copy)]
enum Last {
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

    /// The acknowledged change that all changes to the contrary had ended before.
    fn last(&self, history: &History) -> Option<Last> {
        let after = |at: Option<usize>, others: Option<Time>| {
            at.filter(|at| others.is_none_or(|ended| history.entries[*at].invoked > ended))
        };
        let inserted = after(self.inserted, self.may_remove).map(Last::Inserted);
        inserted.or_else(|| after(self.removed, self.may_insert).map(Last::Removed))
    }
}

/// Judges sets: an error if a read that began later than `settle` after an element's last change contradicts it for good,
/// `false` if nobody looked.
pub(super) fn check(history: &History, settle: Span) -> Result<bool, Box<Witness>> {
    let mut elements: Table<(Option<Key>, &Value), Element> = Table::default();
    for (i, entry) in history.entries.iter().enumerate().filter(|(_, entry)| !entry.is_failed()) {
        if let Some(value) = changed(entry) {
            elements.entry((entry.operation.key, value)).or_default().change(i, entry);
        }
    }
    if elements.is_empty() {
        return Ok(false);
    }
    let looks = Looks::new(history);
    let mut judged = false;
    for ((key, value), element) in &elements {
        let Some(last) = element.last(history) else { continue };
        let (Last::Inserted(at) | Last::Removed(at)) = last;
        let settled = history.entries[at].completed + settle;
        let mut late =
            looks.of(*key, value).filter(|(i, _)| history.entries[*i].invoked >= settled).peekable();
        judged |= late.peek().is_some();
        let wrong = match last {
            // One that is late may still come.
            Last::Inserted(_) => {
                late.max_by_key(|(i, _)| history.entries[*i].invoked).filter(|(_, saw)| !saw)
            }
            Last::Removed(_) => late.find(|(_, saw)| *saw),
        };
        if let Some((read, _)) = wrong {
            return Err(Box::new(tell(history, value, last, read)));
        }
    }
    Ok(judged)
}

/// The reads that show whether an element is in its set.
struct Looks<'h> {
    /// By key, reads of the whole set.
    whole: Table<Option<Key>, Vec<Whole<'h>>>,
    /// By key and element, questions for that element.
    single: Table<(Option<Key>, &'h Value), Vec<Single>>,
}

/// A read of a whole set: its place, and what it showed.
type Whole<'h> = (usize, Table<&'h Value, ()>);
/// A question for one element: its place, and whether the element was there.
type Single = (usize, bool);

impl<'h> Looks<'h> {
    fn new(history: &'h History) -> Looks<'h> {
        let mut looks = Looks { whole: Table::default(), single: Table::default() };
        for (i, entry) in history.entries.iter().enumerate().filter(|(_, entry)| entry.is_ok()) {
            let key = entry.operation.key;
            match (&entry.operation.call, entry.value()) {
                (Call::Read, Some(Value::List(items))) => {
                    let items = items.iter().map(|item| (item, ())).collect();
                    looks.whole.entry(key).or_default().push((i, items));
                }
                (Call::Contains(value), Some(Value::Bool(saw))) => {
                    looks.single.entry((key, value)).or_default().push((i, *saw));
                }
                _ => {}
            }
        }
        looks
    }

    /// Each look with whether it saw the element.
    fn of<'a>(&'a self, key: Option<Key>, value: &'a Value) -> impl Iterator<Item = (usize, bool)> + 'a {
        let whole = self.whole.get(&key).into_iter().flatten();
        let whole = whole.map(move |(i, items)| (*i, items.contains_key(value)));
        whole.chain(self.single.get(&(key, value)).into_iter().flatten().copied())
    }
}

fn tell(history: &History, value: &Value, last: Last, read: usize) -> Witness {
    let (at, anomaly, headline, change, before, saw) = match last {
        Last::Inserted(at) => (
            at,
            "lost element",
            format!(
                "{value} is missing, although its insertion was acknowledged and it was never removed again"
            ),
            "inserted",
            "No removal of it ended after the insertion began.",
            "did not see it",
        ),
        Last::Removed(at) => (
            at,
            "resurrected element",
            format!("{value} is present, although it was removed and never inserted again"),
            "removed",
            "Every insertion of it had ended before the removal began.",
            "saw it",
        ),
    };
    let (change_entry, look) = (&history.entries[at], &history.entries[read]);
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
            format!("Operation {read} (process {}), begun at {}, {saw}.", look.process, begun_at(look)),
        ],
        entries: vec![at, read],
        edges: vec![WitnessEdge { from: at, to: read, why: "realtime".to_string() }],
    }
}
