//! Extracts the records that each operation sent and polled, and reconstructs each key's log from them.

use std::collections::BTreeMap;
use std::fmt;

use sim_core::{Entry, History, Value};

use crate::histories::{Method, REBALANCE};
use crate::intern::Table;

/// The key of a log. JSON map keys are always strings, so `"1"` and `1` count as the same key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Key<'h> {
    Number(i64),
    Other(&'h Value),
}

/// A record as one operation saw it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Record<'h> {
    pub(super) key: Key<'h>,
    pub(super) offset: Option<i64>,
    pub(super) value: &'h Value,
}

/// One operation of the history, parsed into its sent and polled records.
#[derive(Debug)]
pub(super) struct Operation<'h> {
    pub(super) entry: &'h Entry,
    pub(super) method: Option<Method>,
    pub(super) sent: Vec<Record<'h>>,
    pub(super) polled: Vec<Record<'h>>,
    /// The keys that the operation assigned to its consumer, or that were rebalanced during its poll.
    pub(super) keys: Vec<Key<'h>>,
}

/// The reconstructed log of one key. Operations are identified by history index.
#[derive(Debug, Default)]
pub(super) struct Log<'h> {
    /// The values at each offset, each with the first operation that saw it there. Offsets may be sparse.
    pub(super) offsets: BTreeMap<i64, Vec<(&'h Value, usize)>>,
    /// The offsets of each value, in ascending order.
    pub(super) offsets_of: Table<&'h Value, Vec<i64>>,
    pub(super) writer_of: Table<&'h Value, usize>,
    /// The first successful poll of each value.
    pub(super) reader_of: Table<&'h Value, usize>,
}

/// The parsed operations of a history, and the log of each key.
#[derive(Debug)]
pub(super) struct Logs<'h> {
    pub(super) operations: Vec<Operation<'h>>,
    pub(super) keys: Table<Key<'h>, Log<'h>>,
}

impl<'h> Logs<'h> {
    /// Fails if two sends that may both have succeeded have the same key and value.
    pub(super) fn new(history: &'h History) -> Result<Logs<'h>, String> {
        let operations: Vec<Operation<'h>> = history.entries.iter().map(Operation::new).collect();
        let mut keys: Table<Key<'h>, Log<'h>> = Table::default();
        for (index, operation) in operations.iter().enumerate() {
            for record in &operation.sent {
                let writers = &mut keys.entry(record.key).or_default().writer_of;
                match writers.get(record.value).filter(|other| !history.entries[**other].is_failed()) {
                    None => drop(writers.insert(record.value, index)),
                    Some(_) if operation.entry.is_failed() => {}
                    Some(other) => {
                        return Err(format!(
                            "operations {other} and {index} both sent {} to {}; the values of a key must be unique",
                            record.value, record.key
                        ));
                    }
                }
            }
            for record in &operation.polled {
                let log = keys.entry(record.key).or_default();
                if operation.entry.is_ok() {
                    log.reader_of.entry(record.value).or_insert(index);
                }
            }
        }
        let mut logs = Logs { operations, keys };
        logs.index_offsets();
        Ok(logs)
    }

    /// Indexes records by offset. Includes all polled records, even those of an aborted transaction, but sent records
    /// only if the send committed.
    fn index_offsets(&mut self) {
        for (index, operation) in self.operations.iter().enumerate() {
            let sent = if self.is_committed(index) { operation.sent.as_slice() } else { &[] };
            for record in sent.iter().chain(&operation.polled) {
                let Some(offset) = record.offset else { continue };
                let log = &mut self.keys[&record.key];
                let offsets = log.offsets_of.entry(record.value).or_default();
                if let Err(position) = offsets.binary_search(&offset) {
                    offsets.insert(position, offset);
                    log.offsets.entry(offset).or_default().push((record.value, index));
                }
            }
        }
    }

    /// Returns true if an operation succeeded, or has an unknown outcome and a successful poll returned one of its
    /// records.
    pub(super) fn is_committed(&self, index: usize) -> bool {
        let Operation { entry, sent, .. } = &self.operations[index];
        let was_polled = |record: &Record<'h>| self.keys[&record.key].reader_of.contains_key(record.value);
        entry.is_ok() || !entry.is_failed() && sent.iter().any(was_polled)
    }

    /// Returns a record's offset. If the record has none, returns the lowest offset at which any operation saw its
    /// value.
    pub(super) fn offset(&self, record: &Record<'h>) -> Option<i64> {
        record.offset.or_else(|| self.keys[&record.key].offsets_of.get(record.value)?.first().copied())
    }
}

impl<'h> Operation<'h> {
    /// Parses a history entry. The file parser has already validated the shape of its steps.
    fn new(entry: &'h Entry) -> Operation<'h> {
        let (method, payload) = Method::of(&entry.operation.call).unzip();
        let mut operation =
            Operation { entry, method, sent: Vec::new(), polled: Vec::new(), keys: Vec::new() };
        let items_of_payload = payload.map_or(&[][..], items);
        if !method.is_some_and(Method::has_steps) {
            operation.keys = items_of_payload.iter().map(Key::new).collect();
            return operation;
        }
        for step in items_of_payload {
            match items(step) {
                [_, key, sent] => operation.sent.push(Record::new(key, sent)),
                [Value::Text(name), keys] if &**name == REBALANCE => {
                    operation.keys = items(keys).iter().map(Key::new).collect();
                }
                [_, polled @ ..] => {
                    for pair in polled.iter().flat_map(items) {
                        let [key, records] = items(pair) else { continue };
                        operation.polled.extend(items(records).iter().map(|record| Record::new(key, record)));
                    }
                }
                _ => {}
            }
        }
        operation
    }
}

impl<'h> Record<'h> {
    /// Parses `[offset value]`, or the bare value of a send that returned no offset.
    fn new(key: &'h Value, record: &'h Value) -> Record<'h> {
        let (offset, value) = match items(record) {
            [Value::Int(offset), value] => (Some(*offset), value),
            [_, value] => (None, value),
            _ => (None, record),
        };
        Record { key: Key::new(key), offset, value }
    }
}

impl<'h> Key<'h> {
    fn new(key: &'h Value) -> Key<'h> {
        let number = match key {
            Value::Int(number) => Some(*number),
            Value::Text(text) => text.parse().ok().filter(|number: &i64| number.to_string() == **text),
            _ => None,
        };
        number.map_or(Key::Other(key), Key::Number)
    }
}

impl fmt::Display for Key<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Key::Number(number) => write!(f, "key {number}"),
            Key::Other(name) => write!(f, "key {name}"),
        }
    }
}

impl fmt::Display for Record<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.offset {
            Some(offset) => write!(f, "{} at offset {offset} of {}", self.value, self.key),
            None => write!(f, "{} on {}", self.value, self.key),
        }
    }
}

fn items(value: &Value) -> &[Value] {
    if let Value::List(items) = value { items } else { &[] }
}
