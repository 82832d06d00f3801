//! Identifies the operations, keys, log entries and nodes that a violation involves.

use checks::verdict::Verdict;
use models::__private::external;
use sim_core::__private::FxIndexSet;
use sim_core::{Call, Entry, Key, MicroOp, SimDuration, Time, Value};

use crate::format::schema::CheckSpec;
use crate::format::validated::ValidScenario;
use crate::runner::involved::involved;
use crate::runner::verdicts::CheckResult;
use crate::runner::{Outcome, panics};

/// Maximum number of a witness's operations in a story.
const OPERATIONS_MAX: usize = 4;

/// The category of a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Invariant,
    Panic,
    /// A check of the finished run failed.
    Replies,
}

/// The parts of a run that a violation is about. Operations are indexes into the history.
#[derive(Clone, Debug)]
pub(super) struct Subject {
    pub(super) kind: Kind,
    /// The operations to tell, in the order of their invocation.
    pub(super) operations: Vec<usize>,
    /// The read with the wrong result.
    pub(super) read: Option<usize>,
    /// The write whose value `read` returns.
    pub(super) origin: Option<usize>,
    /// The write that `read` misses, or that is lost.
    pub(super) missed: Option<usize>,
    /// The write whose value a read returns twice.
    pub(super) repeated: Option<usize>,
    pub(super) keys: Vec<Option<Key>>,
    /// The nodes that the model's invariant names. Only steps from hooks may depend on them.
    pub(super) nodes: Vec<String>,
    /// The log entries that the model's invariant names. Only steps from hooks may depend on them.
    pub(super) entries: Vec<u64>,
    /// Time at which the anomaly begins: the invocation of `missed` or of the first operation, or the violation.
    pub(super) since: Time,
    /// Time after which no event can be a cause.
    pub(super) until: Time,
}

impl Subject {
    /// Determines the subject of a failed check.
    pub(super) fn of(loaded: &ValidScenario, outcome: &Outcome, failed: &CheckResult) -> Subject {
        let record = &outcome.record;
        let end = record.violation.as_ref().map_or(record.ended, |violation| violation.at);
        let mut subject = Subject {
            kind: Kind::Replies,
            operations: Vec::new(),
            read: None,
            origin: None,
            missed: None,
            repeated: None,
            keys: Vec::new(),
            nodes: Vec::new(),
            entries: Vec::new(),
            since: end,
            until: end,
        };
        if failed.name == panics::CHECK {
            subject.kind = Kind::Panic;
        } else if failed.name == external::CHECK {
            subject.kind = Kind::Invariant;
        } else if failed.name == CheckSpec::Invariants.name() {
            let involved = involved(loaded, outcome);
            subject.kind = Kind::Invariant;
            subject.nodes = involved.nodes.iter().map(|node| record.name_of(*node)).collect();
            subject.entries = involved.entries;
        } else if let Verdict::Fail(witness) = &failed.verdict {
            subject.pick_operations(&record.history.entries, &witness.entries);
        }
        subject
    }

    fn pick_operations(&mut self, all: &[Entry], witness: &[usize]) {
        let mut picked = representatives(all, witness);
        let reads: Vec<usize> = picked.iter().copied().filter(|index| is_read(&all[*index])).collect();
        self.repeated = reads.iter().find_map(|read| writer(all, *read, duplicate(all[*read].value()?)?));
        let origin = |read: usize| writer(all, read, all[read].value()?);
        picked.extend(reads.iter().filter_map(|read| origin(*read)).chain(self.repeated));
        picked.sort_unstable();
        picked.dedup();
        let writes =
            || picked.iter().rev().copied().filter(|index| !all[*index].operation.call.is_read_only());
        let missed_by = |read: usize| {
            let is_missed = |write: &usize| Some(*write) != origin(read) && misses(&all[read], &all[*write]);
            writes().find(is_missed).map(|write| (read, write))
        };
        // Prefer a read that returns something older than the write that it misses.
        let pairs = reads.iter().filter_map(|read| missed_by(*read));
        let pair = pairs.max_by_key(|(read, write)| (origin(*read) < Some(*write), all[*read].completed));
        if self.repeated.is_none() {
            (self.read, self.missed) = pair.unzip();
            self.origin = self.read.and_then(origin);
            if reads.is_empty() {
                self.missed = writes()
                    .next_back()
                    .filter(|write| all[*write].value().is_none_or(|value| *value == Value::Nil));
            }
        }
        if let Some(first) = self.missed.or(self.repeated).or(picked.first().copied()) {
            self.since = all[first].invoked;
        }
        // A write that no read misses may have been lost at any later time.
        if !reads.is_empty() || self.missed.is_none() {
            let ends = picked.iter().map(|index| &all[*index]).filter(|entry| entry.is_ok());
            let last = self.read.map(|read| all[read].completed).or(ends.map(|entry| entry.completed).max());
            self.until = last.unwrap_or(self.until);
        }
        for key in picked.iter().flat_map(|index| keys(&all[*index])) {
            if !self.keys.contains(&key) {
                self.keys.push(key);
            }
        }
        self.operations = picked;
    }

    /// Returns the values that the subject's operations wrote or read, except nil and lists.
    pub(super) fn values<'a>(&self, all: &'a [Entry]) -> Vec<&'a Value> {
        let entries = self.operations.iter().map(|index| &all[*index]);
        let values = entries.flat_map(|entry| entry.operation.call.value().into_iter().chain(entry.value()));
        values.filter(|value| !matches!(value, Value::Nil | Value::List(_))).collect()
    }
}

fn is_read(entry: &Entry) -> bool {
    entry.is_ok() && entry.operation.call.is_read_only()
}

/// Returns whether `read` ended after `write` began, and does not show the write's effect.
fn misses(read: &Entry, write: &Entry) -> bool {
    let shows = match (read.value(), write.operation.call.value()) {
        (Some(Value::List(items)), Some(value)) => items.contains(value),
        (Some(Value::Nil), None) => write.operation.call == Call::Delete,
        _ => false,
    };
    !shows && write.invoked < read.completed && write.operation.key == read.operation.key
}

/// Returns the first item that a list contains twice.
fn duplicate(value: &Value) -> Option<&Value> {
    let Value::List(items) = value else { return None };
    let mut seen = FxIndexSet::default();
    items.iter().find(|item| !seen.insert(*item))
}

/// Returns the last operation before the end of `read` that wrote `value` under its key.
fn writer(all: &[Entry], read: usize, value: &Value) -> Option<usize> {
    all.iter().rposition(|entry| {
        entry.operation.key == all[read].operation.key
            && entry.invoked <= all[read].completed
            && entry.operation.call.value() == Some(value)
    })
}

/// Picks a few operations of a witness: the last to complete, plus the slowest of the rest if it took over a second.
fn representatives(all: &[Entry], witness: &[usize]) -> Vec<usize> {
    let mut rest: Vec<usize> = witness.iter().copied().filter(|index| *index < all.len()).collect();
    if rest.len() <= OPERATIONS_MAX {
        return rest;
    }
    rest.sort_by_key(|index| (all[*index].is_ok(), all[*index].completed));
    let mut picked = rest.split_off(rest.len() - (OPERATIONS_MAX - 1));
    let took = |index: &usize| all[*index].completed.since(all[*index].invoked);
    let slowest = rest.into_iter().filter(|index| all[*index].is_ok()).max_by_key(took);
    picked.extend(slowest.filter(|index| took(index) > SimDuration::secs(1)));
    picked
}

/// Returns the keys that an operation accesses.
fn keys(entry: &Entry) -> Vec<Option<Key>> {
    let key = |step: &MicroOp| match step {
        MicroOp::Append(key, _) | MicroOp::Write(key, _) | MicroOp::Read(key, _) => Some(*key),
    };
    match &entry.operation.call {
        Call::Txn(steps) => steps.iter().map(key).collect(),
        _ => vec![entry.operation.key],
    }
}
