//! Lists all keys that violate a per-key check, since a witness shows only one key.

use sim_core::{History, Key};

use crate::consistency::intern::Table;
use crate::histories::KeyNames;

/// Returns a note that lists the violating keys, if there are several. `is_violated` checks the operations of one key.
#[must_use]
pub fn violated(
    history: &History,
    names: &KeyNames,
    is_violated: impl Fn(&History) -> bool,
) -> Option<String> {
    let mut parts: Table<Key, History> = Table::default();
    for entry in &history.entries {
        parts.entry(entry.operation.key?).or_default().entries.push(entry.clone());
    }
    let mut violated: Vec<Key> =
        parts.iter().filter(|(_, part)| is_violated(part)).map(|(key, _)| *key).collect();
    violated.sort();
    let keys: Vec<String> = violated.into_iter().map(|key| names.name(key)).collect();
    (keys.len() > 1).then(|| format!("{} violated keys: {}", keys.len(), keys.join(", ")))
}
