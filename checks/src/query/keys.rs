//! Lists all keys that violate a per-key check, since a witness shows only one key.

use sim_core::{History, Key};

use crate::consistency::linearizability::{Model, Options, decide, short_budget};
use crate::histories::KeyNames;
use crate::intern::Table;

/// Returns a note that lists the violating keys, if there are several. `is_violated` checks the operations of one key.
#[must_use]
pub fn violated(
    history: &History,
    names: &KeyNames,
    is_violated: impl Fn(&History) -> bool,
) -> Option<String> {
    note(history, names, &|part| Some(is_violated(part)))
}

/// Like [`violated`], for linearizability. The verdict is known by now, so each key gets only a short search.
#[must_use]
pub fn not_linearizable(history: &History, model: Model, options: &Options) -> Option<String> {
    note(history, &options.names, &|part| {
        let configurations_max = options.configurations_max.min(short_budget(part.entries.len()));
        decide(part, model, &Options { configurations_max, ..options.clone() }).is_violated()
    })
}

fn note(
    history: &History,
    names: &KeyNames,
    is_violated: &dyn Fn(&History) -> Option<bool>,
) -> Option<String> {
    let mut parts: Table<Key, History> = Table::default();
    for entry in &history.entries {
        parts.entry(entry.operation.key?).or_default().entries.push(entry.clone());
    }
    let mut results: Vec<(Key, Option<bool>)> =
        parts.iter().map(|(key, part)| (*key, is_violated(part))).collect();
    results.sort();
    let with = |wanted| results.iter().filter(move |(_, result)| *result == wanted);
    let keys: Vec<String> = with(Some(true)).map(|(key, _)| names.name(*key)).collect();
    let undecided = match with(None).count() {
        0 => String::new(),
        count => format!("; a short search left {count} more undecided"),
    };
    (keys.len() > 1).then(|| format!("{} violated keys: {}{undecided}", keys.len(), keys.join(", ")))
}
