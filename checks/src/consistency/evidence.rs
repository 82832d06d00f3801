//! Detects histories in which no operation could see an update. Every order of such a history explains it.

use sim_core::{Answer, Call, Entry, Key, MicroOp, Outcome, Value};

use crate::histories::key_names::NamedHistory;
use crate::intern::Table;

impl NamedHistory<'_> {
    /// Returns why a check of the order of operations has nothing to judge, and how to get evidence. Returns `None` if
    /// some operation returned the state of a key after another had begun to update it.
    #[must_use]
    pub fn order_vacuity(self) -> Option<&'static str> {
        let entries = &self.history.entries;
        // The history index of the first two operations that update each key. The first may be the reader itself.
        let mut first: Table<Key, (usize, Option<usize>)> = Table::default();
        for (index, entry) in entries.iter().enumerate().filter(|(_, entry)| !entry.is_failed()) {
            for key in updated(entry) {
                let (one, other) = first.entry(key).or_insert((index, None));
                if *one != index {
                    other.get_or_insert(index);
                }
            }
        }
        let (mut has_read, mut shares_key) = (false, false);
        for (index, entry) in entries.iter().enumerate().filter(|(_, entry)| entry.is_ok()) {
            for key in observed(entry) {
                has_read = true;
                let Some(&(one, other)) = first.get(&key) else { continue };
                shares_key = true;
                let update = if one == index { other } else { Some(one) };
                if update.is_some_and(|update| entries[update].invoked_index < entry.completed_index) {
                    return None;
                }
            }
        }
        Some(if !has_read {
            "no operation that reads the state succeeded; add reads to the workload"
        } else if first.is_empty() {
            "no operation changed the state; add writes to the workload"
        } else if shares_key {
            "every read ended before another operation wrote its key; read again after the writes"
        } else {
            "reads and writes have different keys; read the keys that the clients write"
        })
    }
}

/// Returns the keys that an operation may change.
fn updated(entry: &Entry) -> impl Iterator<Item = Key> {
    let steps = steps(entry).iter().filter_map(|step| match step {
        MicroOp::Write(key, _) | MicroOp::Append(key, _) => Some(*key),
        MicroOp::Read(..) => None,
    });
    let call = &entry.operation.call;
    let is_update = !call.is_read_only() && !matches!(call, Call::Txn(_));
    steps.chain(is_update.then(|| entry.operation.key.unwrap_or_default()))
}

/// Returns the keys whose state a successful operation reveals.
fn observed(entry: &Entry) -> impl Iterator<Item = Key> {
    let steps = steps(entry).iter().filter_map(|step| match step {
        MicroOp::Read(key, _) => Some(*key),
        MicroOp::Write(..) | MicroOp::Append(..) => None,
    });
    let is_observer = match entry.operation.call {
        Call::Read | Call::Contains(_) | Call::Cas { .. } | Call::Dequeue | Call::Pop | Call::Acquire => true,
        Call::Write(_) | Call::Delete | Call::Txn(_) => false,
        _ => entry.value().is_some_and(|value| *value != Value::Nil),
    };
    steps.chain(is_observer.then(|| entry.operation.key.unwrap_or_default()))
}

fn steps(entry: &Entry) -> &[MicroOp] {
    match (&entry.outcome, &entry.operation.call) {
        (Outcome::Ok(Answer::Txn(steps)), _) | (_, Call::Txn(steps)) => steps,
        _ => &[],
    }
}
