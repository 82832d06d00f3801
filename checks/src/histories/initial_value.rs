//! Infers the initial value of registers from values that were read before they were written.
//!
//! Only common initial values are considered: nil, 0 and the empty string. A read of any other unwritten value is left
//! for the checkers to report.

use sim_core::{Call, Entry, History, Key, MicroOp, Outcome, Value};

use crate::intern::Table;

/// Returns the inferred initial value of all keys.
pub(crate) fn infer_initial(history: &History) -> Value {
    let nothing_was_read = |entry: &Entry| observed_values(entry).any(|(_, value)| *value == Value::Nil);
    if history.entries.iter().any(nothing_was_read) {
        return Value::Nil;
    }
    let candidates = [Value::Int(0), Value::Text("".into())];
    candidates.into_iter().find(|value| is_seen_unwritten(history, value)).unwrap_or_default()
}

/// Returns whether some operation saw `value` before any write of that value to the same key had completed. If not,
/// writes can explain every read of `value`, so it need not be the initial value.
fn is_seen_unwritten(history: &History, value: &Value) -> bool {
    let mut written: Table<Option<Key>, u64> = Table::default();
    for entry in &history.entries {
        for (key, _) in writes(entry).filter(|(_, other)| *other == value) {
            let end = written.entry(key).or_insert(u64::MAX);
            *end = (*end).min(entry.completed_index);
        }
    }
    history.entries.iter().any(|entry| {
        let mut its = observed_values(entry).filter(|(_, other)| *other == value);
        its.any(|(key, _)| written.get(&key).is_none_or(|end| entry.invoked_index < *end))
    })
}

/// Returns the (key, value) pairs that a successful operation observed.
fn observed_values(entry: &Entry) -> impl Iterator<Item = (Option<Key>, &Value)> {
    let key = entry.operation.key;
    let single = match (&entry.operation.call, entry.value()) {
        (Call::Read, value) => value,
        (Call::Cas { from, .. }, Some(Value::Bool(true))) => Some(from),
        _ => None,
    };
    let steps = match &entry.outcome {
        Outcome::Ok(sim_core::Answer::Txn(steps)) => steps.as_slice(),
        _ => &[],
    };
    let read = steps.iter().filter_map(|step| match step {
        MicroOp::Read(key, Some(value)) => Some((Some(*key), value)),
        _ => None,
    });
    single.map(|value| (key, value)).into_iter().chain(read)
}

/// Returns the (key, value) pairs that an operation writes if it takes effect.
fn writes(entry: &Entry) -> impl Iterator<Item = (Option<Key>, &Value)> {
    let key = entry.operation.key;
    let (single, steps) = match &entry.operation.call {
        Call::Write(value) | Call::Cas { to: value, .. } => (Some(value), &[][..]),
        Call::Txn(steps) => (None, steps.as_slice()),
        _ => (None, &[][..]),
    };
    let written = steps.iter().filter_map(|step| match step {
        MicroOp::Write(key, value) => Some((Some(*key), value)),
        _ => None,
    });
    single.map(|value| (key, value)).into_iter().chain(written)
}
