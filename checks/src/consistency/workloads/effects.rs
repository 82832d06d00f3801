//! Checks that operations take effect exactly once in each of one or more stores, such as task results or the databases
//! of services.
//!
//! Each operation carries a unique value. Reading a store's key returns the list of values that took effect there. At
//! the end, an acknowledged operation must appear once in every store, a failed one in none, and one with an unknown
//! outcome in all or none. Stores are not read atomically, so only the last read of each counts. Takes time linear in
//! the data read.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::records::Record;
use sim_core::{Call, Entry, History, Key, SimDuration, Time, Value};

use crate::consistency::weak::agreement::healed;
use crate::consistency::workloads::backlog;
use crate::histories::key_names::{NamedHistory, format_instant};
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, WitnessEdge, nothing_to_check};

/// The contents of one store, according to its last read.
struct Store<'h> {
    key: Option<Key>,
    read: usize,
    /// Number of occurrences of each value.
    values: Table<&'h Value, u32>,
}

/// The ways in which an operation's effects can be wrong, most severe first.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Anomaly {
    Partial,
    Lost,
    Repeated,
    FailedButApplied,
}

impl Anomaly {
    const ALL: [Anomaly; 4] = [Anomaly::Partial, Anomaly::Lost, Anomaly::Repeated, Anomaly::FailedButApplied];

    fn name(self) -> &'static str {
        match self {
            Anomaly::Partial => "partial effect",
            Anomaly::Lost => "lost effect",
            Anomaly::Repeated => "repeated effect",
            Anomaly::FailedButApplied => "undue effect",
        }
    }

    /// Formats the headline for `count` operations with this anomaly.
    fn headline(self, count: usize) -> String {
        let (one, several) = match self {
            Anomaly::Partial => ("one operation took effect", "operations took effect"),
            Anomaly::Lost => ("one acknowledged operation has", "acknowledged operations have"),
            Anomaly::Repeated => ("one operation took effect twice", "operations took effect twice or more"),
            Anomaly::FailedButApplied => {
                ("one failed operation took effect", "failed operations took effect")
            }
        };
        let end = match self {
            Anomaly::Partial => " in some places and not in others",
            Anomaly::Lost => " no effect",
            Anomaly::Repeated | Anomaly::FailedButApplied => "",
        };
        if count == 1 { format!("{one}{end}") } else { format!("{count} {several}{end}") }
    }
}

/// Returns the value that a call writes or sends, if any.
#[must_use]
pub fn call_value(call: &Call) -> Option<&Value> {
    match call {
        Call::Append(value)
        | Call::Write(value)
        | Call::Insert(value)
        | Call::Enqueue(value)
        | Call::Push(value)
        | Call::Invoke { payload: value, .. } => Some(value),
        _ => None,
    }
}

/// Checks a run. The last reads must begin at least `settle` after the last operation and the last fault.
#[must_use]
pub fn check_run(record: &Record, settle: SimDuration, repeats: bool) -> Verdict {
    judge((&record.history).into(), healed(record), settle, repeats, &Progress::of(record))
}

/// Data for telling late operations from lost ones: the operations still waiting to be processed at the end of the run,
/// and when each operation last took effect.
#[derive(Default)]
struct Progress {
    backlog: BTreeSet<i64>,
    /// Time of each operation's latest effect, keyed by its value.
    changed: BTreeMap<i64, Time>,
}

impl Progress {
    fn of(record: &Record) -> Progress {
        let changes = ["task_done", "effect"].iter().filter_map(|name| record.measures.get(*name)).flatten();
        let changed = changes.map(|change| (change.value, change.at)).collect();
        Progress { backlog: backlog::values(record).unwrap_or_default(), changed }
    }

    fn waits(&self, value: &Value) -> bool {
        value.as_int().is_some_and(|value| self.backlog.contains(&value))
    }

    /// Returns true if the operation with `value` is still in the backlog, or had an effect at or after the time
    /// `read`.
    fn is_late(&self, value: &Value, read: Time) -> bool {
        self.waits(value)
            || value.as_int().and_then(|value| self.changed.get(&value)).is_some_and(|at| *at >= read)
    }
}

/// Checks a history. The last reads must begin at least `settle` after the last operation. With `repeats`, an operation
/// may take effect more than once.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, settle: SimDuration, repeats: bool) -> Verdict {
    judge(history.into(), Time::ZERO, settle, repeats, &Progress::default())
}

fn judge(
    named: NamedHistory<'_>,
    healed: Time,
    settle: SimDuration,
    repeats: bool,
    progress: &Progress,
) -> Verdict {
    let entries = &named.history.entries;
    let mut orders: Table<&Value, usize> = Table::default();
    let (mut reads, mut quiet): (Table<Option<Key>, usize>, Time) = (Table::default(), healed);
    for (i, entry) in entries.iter().enumerate() {
        if let Some(value) = call_value(&entry.operation.call) {
            if let Some(other) = orders.insert(value, i) {
                let reason = "this check requires unique values";
                return Verdict::Unknown(format!("operations {other} and {i} both carry {value}; {reason}"));
            }
            quiet = quiet.max(if entry.completed == Time::NEVER { entry.invoked } else { entry.completed });
        } else if entry.operation.call == Call::Read && entry.is_ok() {
            reads.insert(entry.operation.key, i);
        }
    }
    if !orders.values().any(|order| entries[*order].is_ok()) {
        return Verdict::Unknown(nothing_to_check("no operation succeeded"));
    }
    if reads.is_empty() {
        return Verdict::Unknown(nothing_to_check("nobody read the effects"));
    }
    if let Some((key, _)) = reads.iter().find(|(_, read)| entries[**read].invoked < quiet + settle) {
        let store = store_label(&named, *key);
        return Verdict::Unknown(nothing_to_check(&format!(
            "{store} was not read {settle} after the last operation and the last fault"
        )));
    }
    let stores: Vec<Store<'_>> =
        reads.iter().map(|(key, read)| Store::of(named.history, *key, *read)).collect();
    let stray = stores.iter().find_map(|store| {
        store.values.keys().find(|value| !orders.contains_key(*value)).map(|value| (store, *value))
    });
    if let Some((store, value)) = stray {
        let headline =
            format!("{value} is in {}, and no operation carried it", store_label(&named, store.key));
        return Verdict::Fail(Box::new(witness(
            named.history,
            "phantom effect",
            headline,
            vec![(store.read, "read it")],
        )));
    }
    let anomalies: Vec<(Anomaly, usize)> = orders
        .iter()
        .filter_map(|(value, order)| Some((anomaly(&entries[*order], value, &stores, repeats)?, *order)))
        .collect();
    conclude(&named, anomalies, &stores, progress, settle)
}

/// Returns the verdict for the most severe anomaly. If operations are merely late, the verdict is unknown.
fn conclude(
    named: &NamedHistory<'_>,
    anomalies: Vec<(Anomaly, usize)>,
    stores: &[Store<'_>],
    progress: &Progress,
    settle: SimDuration,
) -> Verdict {
    let entries = &named.history.entries;
    let value = |order: usize| call_value(&entries[order].operation.call).unwrap_or(&Value::Nil);
    let read = stores.iter().map(|store| entries[store.read].invoked).min().unwrap_or(Time::NEVER);
    let (late, anomalies): (Vec<_>, Vec<_>) = anomalies
        .into_iter()
        .partition(|(kind, order)| *kind != Anomaly::Repeated && progress.is_late(value(*order), read));
    let worst = Anomaly::ALL.into_iter().find(|kind| anomalies.iter().any(|(other, _)| other == kind));
    match worst {
        Some(kind) => {
            let found: Vec<_> =
                anomalies.iter().filter(|(other, _)| *other == kind).map(|(_, order)| *order).collect();
            Verdict::Fail(Box::new(explain(named, kind, found, stores)))
        }
        None if late.is_empty() => Verdict::Pass,
        None => {
            let waiting = late.iter().filter(|(_, order)| progress.waits(value(*order))).count();
            let fate = match waiting {
                0 => "they were carried out after the last read".to_string(),
                _ => format!("{waiting} still wait in the queue"),
            };
            Verdict::Unknown(format!(
                "late: {} operations were not carried out {settle} after the last operation; {fate}. \
                 Raise `run.recovery`, and let clients read until the end",
                late.len()
            ))
        }
    }
}

/// Returns the anomaly of one operation, if any.
fn anomaly(entry: &Entry, value: &Value, stores: &[Store<'_>], repeats: bool) -> Option<Anomaly> {
    let found = stores.iter().filter(|store| store.values.contains_key(value)).count();
    let max_count = stores.iter().filter_map(|store| store.values.get(value)).max().copied().unwrap_or(0);
    if found == 0 {
        entry.is_ok().then_some(Anomaly::Lost)
    } else if found < stores.len() {
        Some(Anomaly::Partial)
    } else if entry.is_failed() {
        Some(Anomaly::FailedButApplied)
    } else {
        (max_count > 1 && !repeats).then_some(Anomaly::Repeated)
    }
}

impl<'h> Store<'h> {
    fn of(history: &'h History, key: Option<Key>, read: usize) -> Store<'h> {
        let items: &[Value] =
            if let Some(Value::List(items)) = history.entries[read].value() { items } else { &[] };
        let mut values: Table<&Value, u32> = Table::default();
        items.iter().for_each(|value| *values.entry(value).or_default() += 1);
        Store { key, read, values }
    }
}

fn store_label(named: &NamedHistory<'_>, key: Option<Key>) -> String {
    key.map_or_else(|| "the only place".to_string(), |key| format!("place {}", named.key_label(key)))
}

/// Builds the witness for an anomaly from its first operation and the reads that show it.
fn explain(named: &NamedHistory<'_>, kind: Anomaly, orders: Vec<usize>, stores: &[Store<'_>]) -> Witness {
    let first = orders[0];
    let entry = &named.history.entries[first];
    let value = call_value(&entry.operation.call).cloned().unwrap_or_default();
    let such = if orders.len() == 1 { ": " } else { ", such as " };
    let mut headline = format!("{}{such}{}", kind.headline(orders.len()), entry.operation);
    let end = if entry.is_ok() {
        "was acknowledged"
    } else if entry.is_failed() {
        "failed"
    } else {
        "has an unknown outcome"
    };
    let mut story = vec![(first, format!("carried {value} and {end}"))];
    let (there, absent): (Vec<&Store<'_>>, Vec<&Store<'_>>) =
        stores.iter().partition(|store| store.values.contains_key(&value));
    if let (Some(there), Some(absent)) = (there.first(), absent.first()) {
        headline += &format!(
            ", which is in {} and not in {}",
            store_label(named, there.key),
            store_label(named, absent.key)
        );
    }
    let times = |store: &Store<'_>| store.values.get(&value).copied().unwrap_or(0);
    let shown = there.iter().max_by_key(|store| times(store)).into_iter().chain(absent.first());
    story.extend(shown.map(|store| {
        let what = match times(store) {
            0 => "is the last read of its place and lacks it".to_string(),
            1 => "is the last read of its place and has it".to_string(),
            times => format!("is the last read of its place and has it {times} times"),
        };
        (store.read, what)
    }));
    let steps: Vec<_> = story.iter().map(|(i, what)| (*i, what.as_str())).collect();
    witness(named.history, kind.name(), headline, steps)
}

fn witness(history: &History, anomaly: &str, headline: String, steps: Vec<(usize, &str)>) -> Witness {
    let line = |(i, what): &(usize, &str)| {
        let Entry { process, invoked, invoked_index, .. } = history.entries[*i];
        format!(
            "Operation {i} (process {process}, begun at {}) {what}.",
            format_instant(invoked, invoked_index)
        )
    };
    let edge =
        |pair: &[(usize, &str)]| WitnessEdge { from: pair[0].0, to: pair[1].0, why: "realtime".to_string() };
    Witness {
        anomaly: anomaly.to_string(),
        headline,
        story: steps.iter().map(line).collect(),
        entries: steps.iter().map(|(i, _)| *i).collect(),
        edges: steps.windows(2).map(edge).collect(),
    }
}
