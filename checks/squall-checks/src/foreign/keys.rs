//! Lists all keys that violate a per-key check, since a witness shows only one key.

use sim_core::history::History;
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::value::Key;

use crate::format::KeyNames;
use crate::intern::Table;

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
        parts.iter().filter(|(_, part)| is_violated(part)).map(|(key, _)| *key).collect_vec();
    violated.order();
    let keys: Vec<String> = violated.into_iter().map(|key| names.name(key)).collect_vec();
    (keys.len() > 1).then(|| format!("{} violated keys: {}", keys.len(), keys.join(", ")))
}
