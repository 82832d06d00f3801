//! Checks how often, and in which order, each consumer group processes the records that clients append.
//!
//! When a consumer has processed a record, it reports the measure `handled` with the record's value. This is called an
//! effect of the record. If a consumer loses its partition or crashes before it commits, its successor may repeat or
//! miss records. The anomalies match those of Jepsen's Kafka workload: lost writes, duplicates, nonmonotonic polls and
//! aborted reads. Each node group is treated as one consumer group.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::records::Record;
use sim_core::{Call, Entry, History, Key, Measure, SimDuration, Time, Value};

use crate::consistency::anomalies::LATE_EFFECT;
use crate::consistency::weak::agreement::healed;
use crate::consistency::workloads::backlog;
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, nothing_to_check};

/// The delivery guarantee of a consumer group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeliveryGuarantee {
    /// Deadline for a record to take effect, counted from its acknowledgement or the end of the last fault, whichever
    /// is later.
    pub after: SimDuration,
    /// Allows a record to take effect more than once.
    pub may_repeat: bool,
    /// Allows a record to never take effect.
    pub may_lose: bool,
}

/// The effects of one record in one consumer group. Each time a consumer processes the record is one effect.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Effects<'r> {
    pub(crate) first: &'r Measure,
    last: &'r Measure,
    pub(crate) times: u64,
}

/// One group's effects, keyed by the history index of the record's append, in order of first effect.
pub(crate) type EffectsByAppend<'r> = Table<usize, Effects<'r>>;

/// Maps each appended value to the history index of its append.
pub(crate) fn appends(history: &History) -> Table<i64, usize> {
    let value = |(index, entry): (usize, &Entry)| match entry.operation.call {
        Call::Append(Value::Int(value)) | Call::Write(Value::Int(value)) => Some((value, index)),
        _ => None,
    };
    history.entries.iter().enumerate().filter_map(value).collect()
}

/// Returns the effects of each group, and separately the effects of values that nobody appended.
pub(crate) fn groups<'r>(
    record: &'r Record,
    appends: &Table<i64, usize>,
) -> (BTreeMap<&'r str, EffectsByAppend<'r>>, Vec<&'r Measure>) {
    let (mut groups, mut unknown) = (BTreeMap::<&str, EffectsByAppend<'_>>::new(), Vec::new());
    for effect in record.measures.get("handled").into_iter().flatten() {
        let effects = groups.entry(record.group_of(effect.node)).or_default();
        let Some(append) = appends.get(&effect.value) else {
            unknown.push(effect);
            continue;
        };
        let record_effects =
            effects.entry(*append).or_insert(Effects { first: effect, last: effect, times: 0 });
        (record_effects.last, record_effects.times) = (effect, record_effects.times + 1);
    }
    // Include groups that have a backlog but have not handled anything yet.
    for waiting in backlog::of(record).filter(|_| !groups.is_empty()).unwrap_or_default() {
        groups.entry(record.group_of(waiting.node)).or_default();
    }
    (groups, unknown)
}

/// Returns the name of the node that recorded `effect`.
fn name<'r>(record: &'r Record, effect: &Measure) -> &'r str {
    record.nodes.get(effect.node.index()).map_or("", |node| &node.name)
}

/// Checks every consumer group of a run against the delivery guarantee.
#[must_use]
pub fn check_run(record: &Record, guarantee: &DeliveryGuarantee) -> Verdict {
    let history = &record.history;
    let appends = appends(history);
    let (groups, unknown) = groups(record, &appends);
    if groups.is_empty() {
        return Verdict::Unknown(nothing_to_check("no consumer handled a record"));
    }
    if let Some(effect) = unknown.first() {
        let (value, name) = (effect.value, name(record, effect));
        let story = vec![format!("{name} handled {value} at {}.", effect.at)];
        return fail(
            "phantom record",
            format!("{name} handled {value}, and nobody appended it"),
            story,
            Vec::new(),
        );
    }
    let mut late = None;
    for (name, effects) in &groups {
        let group_backlog = backlog::of(record)
            .unwrap_or_default()
            .iter()
            .filter(|waiting| record.group_of(waiting.node) == *name);
        let waiting: BTreeSet<i64> = group_backlog.map(|waiting| waiting.value).collect();
        let overdue = appends.iter().filter(|(_, append)| {
            !guarantee.may_lose
                && !effects.contains_key(*append)
                && is_due(record, &history.entries[**append], guarantee.after)
        });
        let (waits, gone): (Vec<_>, Vec<_>) =
            overdue.map(|(value, append)| (*value, *append)).partition(|(value, _)| waiting.contains(value));
        late = late.or_else(|| Some((overdue_backlog(record, &waits, guarantee.after)?, name)));
        if !guarantee.may_lose {
            late = late.or_else(|| Some((handled_late(record, effects, guarantee.after)?, name)));
        }
        let found = aborted(record, effects)
            .or_else(|| repeated(record, effects).filter(|_| !guarantee.may_repeat))
            .or_else(|| lost(record, &gone))
            .or_else(|| reordered(record, effects));
        if let Some(found) = found {
            return found.in_group(name);
        }
    }
    if let Some((found, name)) = late {
        return found.in_group(name);
    }
    let must_be_done = |entry: &Entry| is_due(record, entry, guarantee.after);
    if guarantee.may_lose || appends.values().any(|append| must_be_done(&history.entries[*append])) {
        return Verdict::Pass;
    }
    let after = guarantee.after;
    Verdict::Unknown(nothing_to_check(&format!(
        "the run ended less than {after} after the first acknowledged record or the end of the last fault; raise \
         `run.recovery`"
    )))
}

struct Anomaly {
    anomaly: &'static str,
    headline: String,
    story: Vec<String>,
    entries: Vec<usize>,
}

impl Anomaly {
    fn in_group(self, group: &str) -> Verdict {
        fail(self.anomaly, format!("{} (group {group})", self.headline), self.story, self.entries)
    }
}

fn fail(anomaly: &str, headline: String, story: Vec<String>, entries: Vec<usize>) -> Verdict {
    let anomaly = anomaly.to_string();
    Verdict::Fail(Box::new(Witness { anomaly, headline, story, entries, ..Witness::default() }))
}

/// Returns true if a record must have taken effect by the end of the run.
fn is_due(record: &Record, entry: &Entry, after: SimDuration) -> bool {
    entry.is_ok() && entry.completed.max(healed(record)) + after <= record.ended
}

fn value(entry: &Entry) -> String {
    match &entry.operation.call {
        Call::Append(value) | Call::Write(value) => value.to_string(),
        _ => String::new(),
    }
}

/// Formats a headline: "{value} {one}" for a count of 1, otherwise "{count} {many}, among them {value}".
fn count_headline(count: u64, one: &str, many: &str, value: &str) -> String {
    if count == 1 { format!("{value} {one}") } else { format!("{count} {many}, among them {value}") }
}

/// Finds a record that took effect although its append failed.
fn aborted(record: &Record, effects: &EffectsByAppend<'_>) -> Option<Anomaly> {
    let entries = &record.history.entries;
    let (append, record_effects) = effects.iter().find(|(append, _)| entries[**append].is_failed())?;
    let (value, name) = (value(&entries[*append]), name(record, record_effects.first));
    Some(Anomaly {
        anomaly: "aborted read",
        headline: format!("{name} handled {value}, whose append had failed"),
        story: vec![format!("{name} handled {value} at {}.", record_effects.first.at)],
        entries: vec![*append],
    })
}

fn repeated(record: &Record, effects: &EffectsByAppend<'_>) -> Option<Anomaly> {
    let count = effects.values().filter(|record_effects| record_effects.times > 1).count() as u64;
    let (append, record_effects) = effects.iter().find(|(_, record_effects)| record_effects.times > 1)?;
    let value = value(&record.history.entries[*append]);
    let step = |effect: &Measure| format!("{} handled {value} at {}.", name(record, effect), effect.at);
    Some(Anomaly {
        anomaly: "repeated effect",
        headline: count_headline(
            count,
            "took effect more than once",
            "records took effect more than once",
            &value,
        ),
        story: vec![step(record_effects.first), step(record_effects.last)],
        entries: vec![*append],
    })
}

/// Reports records that missed their deadline but are still in the backlog. `waiting` has `(value, append index)`
/// pairs.
fn overdue_backlog(record: &Record, waiting: &[(i64, usize)], after: SimDuration) -> Option<Anomaly> {
    let (value, append) = waiting.first()?;
    let acknowledged = record.history.entries[*append].completed;
    let many = format!("acknowledged records were not handled within {after} and still wait in the log");
    let one = format!("was not handled within {after} and still waits in the log");
    Some(Anomaly {
        anomaly: LATE_EFFECT,
        headline: count_headline(waiting.len() as u64, &one, &many, &value.to_string()),
        story: vec![format!("{value} was acknowledged at {acknowledged}. The group has not reached it yet.")],
        entries: vec![*append],
    })
}

/// Reports records whose first effect came after their deadline.
fn handled_late(record: &Record, effects: &EffectsByAppend<'_>, after: SimDuration) -> Option<Anomaly> {
    let (entries, healed) = (&record.history.entries, healed(record));
    let mut late = effects.iter().filter(|(append, own)| {
        let entry = &entries[**append];
        entry.is_ok() && own.first.at.since(entry.completed.max(healed)) > after
    });
    let (append, own) = late.next()?;
    let entry = &entries[*append];
    let value = value(entry);
    let one = format!("was not handled within {after}");
    let many = format!("acknowledged records were not handled within {after}");
    Some(Anomaly {
        anomaly: LATE_EFFECT,
        headline: count_headline(1 + late.count() as u64, &one, &many, &value),
        story: vec![
            format!("{value} was acknowledged at {}.", entry.completed),
            format!("{} handled {value} at {}.", name(record, own.first), own.first.at),
        ],
        entries: vec![*append],
    })
}

/// Reports records that were never handled and are not in the backlog. `gone` has `(value, append index)` pairs.
fn lost(record: &Record, gone: &[(i64, usize)]) -> Option<Anomaly> {
    let (count, (value, append)) = (gone.len() as u64, gone.first()?);
    let (entry, value) = (&record.history.entries[*append], value.to_string());
    Some(Anomaly {
        anomaly: "lost effect",
        headline: count_headline(
            count,
            "was acknowledged and took no effect",
            "acknowledged records took no effect",
            &value,
        ),
        story: vec![format!("{value} was acknowledged at {}. No consumer handled it.", entry.completed)],
        entries: vec![*append],
    })
}

/// Finds two records with the same key that took effect out of order: the second to take effect was acknowledged before
/// the first was sent.
fn reordered(record: &Record, effects: &EffectsByAppend<'_>) -> Option<Anomaly> {
    let entries = &record.history.entries;
    let mut newest: Table<Key, usize> = Table::default();
    for append in effects.keys() {
        let Some(key) = entries[*append].operation.key else { continue };
        let latest = newest.entry(key).or_insert(*append);
        if entries[*append].completed_index < entries[*latest].invoked_index {
            let (value, later) = (value(&entries[*append]), value(&entries[*latest]));
            let step = |append: &usize, value: &str| {
                let effect = effects[append].first;
                format!("{} handled {value} at {}.", name(record, effect), effect.at)
            };
            return Some(Anomaly {
                anomaly: "reordered effects",
                headline: format!(
                    "{value} took effect after {later}, which was sent later with the same key"
                ),
                story: vec![step(latest, &later), step(append, &value)],
                entries: vec![*latest, *append],
            });
        }
        if entries[*append].invoked_index > entries[*latest].invoked_index {
            *latest = *append;
        }
    }
    None
}

/// Returns the time of a record's first effect, if any.
pub(crate) fn first_effect_time(effects: &EffectsByAppend<'_>, append: usize) -> Option<Time> {
    effects.get(&append).map(|record_effects| record_effects.first.at)
}
