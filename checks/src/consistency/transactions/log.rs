//! A view of a history as transactions (committed, unknown or aborted) with their steps, and with keys mapped to dense
//! IDs.
//!
//! A single read, write or append counts as a one-step transaction, and a compare-and-set as a two-step transaction.
//! Other calls are skipped.

use std::ops::Deref;

use sim_core::{Answer, Call, Entry, History, Key, MicroOp, Outcome, Value};

use crate::histories::key_names::NamedHistory;
use crate::intern::Table;

/// The outcome of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TxnOutcome {
    Ok,
    Unknown,
    Failed,
}

#[derive(Clone, Debug)]
pub(crate) struct Txn<'h> {
    /// Index into the history's entries.
    pub entry: u32,
    pub end: TxnOutcome,
    pub process: u32,
    /// True for a compare-and-set, which is modeled as an atomic read and write.
    pub is_cas: bool,
    /// History position of the invocation.
    pub invoked: u64,
    pub completed: u64,
    pub steps: Steps<'h>,
    /// Offset of this transaction's keys in [`Log::step_keys`].
    pub first: u32,
}

/// The steps of a transaction. A single read or write, the most common case, needs no allocation.
#[derive(Clone, Debug)]
pub(crate) enum Steps<'h> {
    Recorded(&'h [MicroOp]),
    Single(MicroOp),
    Cas(Box<[MicroOp; 2]>),
}

impl Deref for Steps<'_> {
    type Target = [MicroOp];

    fn deref(&self) -> &[MicroOp] {
        match self {
            Steps::Recorded(steps) => steps,
            Steps::Single(step) => std::slice::from_ref(step),
            Steps::Cas(steps) => &**steps,
        }
    }
}

/// All transactions of a history, in invocation order.
#[derive(Clone, Debug)]
pub(crate) struct Log<'h> {
    pub history: &'h History,
    /// The history with its key names, for messages.
    pub named: NamedHistory<'h>,
    pub txns: Vec<Txn<'h>>,
    /// The key ID of every step, concatenated over all transactions.
    pub step_keys: Vec<u32>,
    /// Maps a key ID to its key.
    pub keys: Vec<Key>,
}

/// A multimap from slots to `u32` items, in compressed sparse row form.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rows {
    starts: Vec<u32>,
    items: Vec<u32>,
}

impl Rows {
    /// Builds the rows from `(slot, item)` pairs, preserving the order of each slot's items.
    pub fn new(slots: usize, pairs: &[(u32, u32)]) -> Rows {
        let mut starts = vec![0u32; slots + 1];
        pairs.iter().for_each(|(slot, _)| starts[*slot as usize + 1] += 1);
        for i in 0..slots {
            starts[i + 1] += starts[i];
        }
        let mut fill = starts.clone();
        let mut items = vec![0u32; pairs.len()];
        for (slot, item) in pairs {
            items[fill[*slot as usize] as usize] = *item;
            fill[*slot as usize] += 1;
        }
        Rows { starts, items }
    }

    pub fn row(&self, slot: u32) -> &[u32] {
        &self.items[self.starts[slot as usize] as usize..self.starts[slot as usize + 1] as usize]
    }
}

/// Maps keys to dense IDs, using an array for small keys and a hash table for the rest.
#[derive(Default)]
struct Keys {
    small: Vec<u32>,
    large: Table<u64, u32>,
    names: Vec<Key>,
}

const SMALL: u64 = 1 << 20;
const NONE: u32 = u32::MAX;

impl Keys {
    fn number(&mut self, key: Key) -> u32 {
        let next = self.names.len() as u32;
        let slot = if key.0 < SMALL {
            let at = key.0 as usize;
            if at >= self.small.len() {
                self.small.resize((at + 1).next_power_of_two(), NONE);
            }
            &mut self.small[at]
        } else {
            self.large.entry(key.0).or_insert(NONE)
        };
        if *slot == NONE {
            *slot = next;
            self.names.push(key);
        }
        *slot
    }
}

impl Keyed for MicroOp {
    fn key(&self) -> Key {
        match self {
            MicroOp::Append(key, _) | MicroOp::Write(key, _) | MicroOp::Read(key, _) => *key,
        }
    }
}

/// Access to the key of any transaction step.
pub(crate) trait Keyed {
    fn key(&self) -> Key;
}

impl<'h> Log<'h> {
    pub fn new(named: impl Into<NamedHistory<'h>>) -> Log<'h> {
        Self::of(named.into())
    }

    fn of(named: NamedHistory<'h>) -> Log<'h> {
        let history = named.history;
        let mut keys = Keys::default();
        let mut txns = Vec::with_capacity(history.entries.len());
        let mut step_keys = Vec::with_capacity(history.entries.len() * 3);
        for (index, entry) in history.entries.iter().enumerate() {
            let Some(steps) = steps(entry) else { continue };
            let first = step_keys.len() as u32;
            step_keys.extend(steps.iter().map(|step| keys.number(step.key())));
            let end = match entry.outcome {
                Outcome::Ok(_) => TxnOutcome::Ok,
                Outcome::Failed(_) => TxnOutcome::Failed,
                Outcome::Unknown(_) => TxnOutcome::Unknown,
            };
            txns.push(Txn {
                entry: index as u32,
                end,
                process: entry.process,
                is_cas: matches!(entry.operation.call, Call::Cas { .. }),
                invoked: entry.invoked_index,
                completed: entry.completed_index,
                steps,
                first,
            });
        }
        Log { history, named, txns, step_keys, keys: keys.names }
    }

    /// Returns the steps of a transaction, each with its key ID.
    pub fn steps(&self, txn: u32) -> impl DoubleEndedIterator<Item = (u32, &MicroOp)> {
        let txn = &self.txns[txn as usize];
        let keys = &self.step_keys[txn.first as usize..txn.first as usize + txn.steps.len()];
        keys.iter().copied().zip(txn.steps.iter())
    }

    /// Iterates over the transactions with their indexes.
    pub fn numbered(&self) -> impl Iterator<Item = (u32, &Txn<'h>)> {
        self.txns.iter().enumerate().map(|(i, txn)| (i as u32, txn))
    }

    /// Returns the transaction's index in the history's entries.
    pub fn entry(&self, txn: u32) -> usize {
        self.txns[txn as usize].entry as usize
    }

    /// Formats the key with this ID for messages.
    pub fn key_label(&self, key: u32) -> String {
        self.named.key_label(self.keys[key as usize])
    }

    /// Formats a step for messages, using the key's original name.
    pub fn step(&self, step: &MicroOp) -> String {
        self.named.step(step)
    }

    /// Describes a transaction for messages: its process, outcome and steps, with long steps abbreviated.
    pub fn describe(&self, txn: u32) -> String {
        let it = &self.txns[txn as usize];
        let steps: Vec<String> = it.steps.iter().map(|step| shorten(&self.step(step))).collect();
        let end = match it.end {
            TxnOutcome::Ok => "",
            TxnOutcome::Unknown => ", outcome unknown",
            TxnOutcome::Failed => ", failed",
        };
        format!("operation {} (process {}{end}): {}", it.entry, it.process, steps.join(" "))
    }
}

/// Abbreviates text longer than 80 characters by cutting out the middle. The end stays, because a list's last elements
/// matter most.
pub(crate) fn shorten(text: &str) -> String {
    let count = text.chars().count();
    if count <= 80 {
        return text.to_string();
    }
    let head: String = text.chars().take(24).collect();
    let tail: String = text.chars().skip(count - 48).collect();
    format!("{head} … {tail}")
}

/// The elements that a read of a list saw.
pub(crate) fn elements(read: &Option<Value>) -> &[Value] {
    match read {
        None | Some(Value::Nil) => &[],
        Some(Value::List(items)) => items,
        Some(other) => std::slice::from_ref(other),
    }
}

/// The value that a read of a register saw; `Nil` is the initial state.
pub(crate) fn register(read: &Option<Value>) -> &Value {
    read.as_ref().unwrap_or(&Value::Nil)
}

/// Converts a history entry to transaction steps, with read results where known. Returns `None` for entries that are
/// skipped.
fn steps(entry: &Entry) -> Option<Steps<'_>> {
    let known = match (&entry.operation.call, &entry.outcome) {
        (Call::Txn(_), Outcome::Ok(Answer::Txn(completed))) => return Some(Steps::Recorded(completed)),
        (Call::Txn(requested), _) => return Some(Steps::Recorded(requested)),
        (Call::Append(value), _) => MicroOp::Append(entry.operation.key.unwrap_or_default(), value.clone()),
        (Call::Write(value), _) => MicroOp::Write(entry.operation.key.unwrap_or_default(), value.clone()),
        (Call::Delete, _) => MicroOp::Write(entry.operation.key.unwrap_or_default(), Value::Nil),
        (Call::Read, _) => MicroOp::Read(entry.operation.key.unwrap_or_default(), entry.value().cloned()),
        (Call::Cas { from, to }, _) => {
            // A failed compare-and-set changes nothing and does not reveal the value that it saw.
            if matches!(entry.value(), Some(Value::Bool(false))) {
                return None;
            }
            let key = entry.operation.key.unwrap_or_default();
            return Some(Steps::Cas(Box::new([
                MicroOp::Read(key, Some(from.clone())),
                MicroOp::Write(key, to.clone()),
            ])));
        }
        _ => return None,
    };
    Some(Steps::Single(known))
}
