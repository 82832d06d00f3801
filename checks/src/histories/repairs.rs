//! Records the assumptions and repairs made while reading a history file, and formats them as notes.

use super::pairing::order::SortField;

/// Counts and flags for the assumptions made about individual events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Repairs {
    /// The field that was used in place of `process`, if any.
    pub(crate) client: Option<&'static str>,
    pub(crate) key: Option<&'static str>,
    /// Number of `:ok` operations with the value `false`, which count as failed.
    pub(crate) refused: usize,
    /// Number of successful reads that have no value, not even nil.
    pub(crate) missing_values: usize,
    /// Number of operations without a key in a history of `[key value]` pairs.
    pub(crate) keyless: usize,
    /// Number of events that name no process.
    pub(crate) nameless: usize,
    pub(crate) all_nameless: bool,
    /// Line of the first event with a duplicate index.
    pub(crate) repeated_index: Option<usize>,
    /// Whether only some of the events have a timestamp.
    pub(crate) has_some_times: bool,
    /// Number of completions without an invocation.
    pub(crate) orphans: usize,
    /// Whether any timestamp is neither a number nor a date.
    pub(crate) invalid_times: bool,
}

/// The order in which a file's events were processed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    Lines,
    /// Sorted by a field. The number is the first line that was out of order.
    Sorted(SortField, usize),
    /// In line or index order, although the timestamps disagree. The number is a line whose timestamp contradicts that
    /// order.
    Contradicted(usize),
}

/// Returns one user-facing note for each assumption made.
pub(crate) fn notes(repairs: &Repairs, order: Order) -> Vec<String> {
    let mut notes = Vec::new();
    let plural = |count: usize| if count == 1 { "" } else { "s" };
    if let Some(line) = repairs.repeated_index {
        notes.push(format!("the index on line {line} is that of an earlier event, so `index` is not used"));
    }
    match order {
        Order::Lines if repairs.repeated_index.is_some() => {
            notes.push("events are in the order of the lines".to_owned());
        }
        Order::Lines => {}
        Order::Sorted(by, line) => notes.push(format!(
            "events ordered by their {}, which the lines contradict from line {line} on",
            by.name()
        )),
        Order::Contradicted(line) => {
            notes.push(format!("times contradict the order of events on line {line}; times are not used"))
        }
    }
    if repairs.invalid_times {
        notes.push("non-numeric times are not used; events are in the order of the lines".to_owned());
    }
    if repairs.has_some_times && !repairs.invalid_times {
        notes.push("some events have no time; times are not used".to_owned());
    }
    if repairs.nameless > 0 && !repairs.all_nameless {
        let count = repairs.nameless;
        notes.push(format!("{count} event{} without a process, all of one client", plural(count)));
    }
    for (name, other) in [("process", repairs.client), ("key", repairs.key)] {
        notes.extend(other.map(|other| format!("no field `{name}`; using `{other}` instead")));
    }
    if repairs.orphans > 0 {
        let count = repairs.orphans;
        notes.push(format!(
            "{count} completion{} without an invocation, assumed to have begun before the history",
            plural(count)
        ));
    }
    if repairs.keyless > 0 {
        let count = repairs.keyless;
        notes.push(format!("{count} operation{} without a key among [key value] pairs", plural(count)));
    }
    if repairs.refused > 0 {
        let count = repairs.refused;
        notes.push(format!("{count} operation{} returned false, counted as failed", plural(count)));
    }
    notes
}
