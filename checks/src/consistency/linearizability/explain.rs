//! Explains a linearizability violation in text.
//!
//! The explanation lists the operations left by [`super::shrink`], their real-time order, and why each remaining order
//! fails.

use std::collections::BTreeSet;

use sim_core::{Call, Entry, History, Key, Time, Value};

use super::dead_ends::{DeadEnd, dead_ends};
use super::prefix::AssumedState;
use super::shrink::Shrunk;
use super::spec::{Op, PENDING};
use super::{Model, Options};
use crate::histories::key_names::format_instant;
use crate::verdict::{Witness, WitnessEdge};

/// Maximum number of operations to list. If there are more, the last ones are shown.
const LINES_MAX: usize = 40;

/// Maximum number of operations shown for one order. A longer order shows only its end.
const ORDER_MAX: usize = 12;

/// Maximum number of failed orders to list.
const MAX_ORDERS_SHOWN: usize = 6;

/// Maximum number of completed operations among which to look for a well-known anomaly and for reads-from edges.
const RELATED_MAX: usize = 1_000;

/// Builds the witness for a minimized set of operations that has no linearization. `options` are those of the whole
/// history.
pub(super) fn explain(
    history: &History,
    model: Model,
    key: Option<Key>,
    shrunk: &Shrunk<'_>,
    options: &Options,
) -> Witness {
    let Shrunk { deeds, assumed, .. } = shrunk;
    let explainer = Explainer { history, model, key, deeds, options };
    let mut story = assumed.as_ref().map(|state| explainer.prior_state(state)).unwrap_or_default();
    story.push("The operations, in the order they began:".to_owned());
    let skipped = deeds.len().saturating_sub(LINES_MAX);
    if skipped > 0 {
        story.push(format!("(the first {skipped} of {} are left out here)", deeds.len()));
    }
    story.extend((skipped..deeds.len()).map(|index| explainer.line(index)));
    let edges = explainer.realtime();
    for &(from, to) in edges.iter().filter(|(from, _)| *from >= skipped) {
        let (before, after) = (&history.entries[deeds[from].entry], &history.entries[deeds[to].entry]);
        story.push(format!(
            "({}) ended at {} and ({}) began at {}, so ({}) comes first.",
            from + 1,
            format_instant(before.completed, before.completed_index),
            to + 1,
            format_instant(after.invoked, after.invoked_index),
            from + 1
        ));
    }
    let dead = dead_ends(model, deeds, &shrunk.options);
    let (anomaly, mut headline) = explainer.classify();
    let start = if assumed.is_none() && explainer.omits_earlier_change() {
        "The other changes cannot explain these results. Without them,"
    } else {
        "Before these operations"
    };
    story.extend(explainer.orders(&dead, start));
    let since = assumed.as_ref().map(|state| state.position).or((anomaly == "aborted value").then_some(0));
    story.extend(since.and_then(|position| explainer.failed_writes(position)));
    let sources = assumed.as_ref().map_or(&[][..], |state| &state.sources);
    let required: Vec<_> = (0..deeds.len()).filter(|index| deeds[*index].is_required()).collect();
    // If only one completed operation is left, it contradicts the source of the assumed state.
    if let (&[only], &[source], "not linearizable") = (required.as_slice(), sources, anomaly.as_str()) {
        let who = options.names.process_label(explainer.entry(only).process);
        headline = format!(
            "{who} {} after {}",
            explainer.describe_action(only),
            describe_entry(history, source, model, options)
        );
    }
    let mut edges = explainer.edges(&edges);
    if let Some(first) = required.first() {
        let to = deeds[*first].entry;
        edges.extend(sources.iter().map(|&from| WitnessEdge { from, to, why: "realtime".into() }));
    }
    let entries = sources.iter().copied().chain(deeds.iter().map(|op| op.entry)).collect();
    Witness { anomaly, headline, story, entries, edges }
}

/// Describes one operation as a sentence with its process, action and object.
pub(crate) fn describe_entry(history: &History, entry: usize, model: Model, options: &Options) -> String {
    let it = &history.entries[entry];
    let Some(op) = Op::of(entry, it) else {
        return format!("{} did nothing", options.names.process_label(it.process));
    };
    let deeds = [op];
    let explainer = Explainer { history, model, key: it.operation.key, deeds: &deeds, options };
    let end = if op.is_required() { "" } else { ", or did not: its end is not known" };
    format!("{} {}{end}", options.names.process_label(it.process), explainer.describe_action(0))
}

/// The context for describing a violation's operations in text.
pub(super) struct Explainer<'a> {
    pub(super) history: &'a History,
    pub(super) model: Model,
    pub(super) key: Option<Key>,
    pub(super) deeds: &'a [Op<'a>],
    pub(super) options: &'a Options,
}

impl Explainer<'_> {
    pub(super) fn entry(&self, index: usize) -> &Entry {
        &self.history.entries[self.deeds[index].entry]
    }

    /// Returns whether there are too many completed operations to relate each of them to all others.
    pub(super) fn is_too_long(&self) -> bool {
        self.deeds.iter().filter(|op| op.is_required()).nth(RELATED_MAX).is_some()
    }

    /// Returns the object's display name, such as "key 3" or "the queue".
    pub(super) fn object(&self) -> String {
        match (self.key, self.model) {
            (Some(key), _) if self.options.names.client(0).is_some() => self.options.names.key_label(key),
            (Some(key), _) => format!("key {}", self.options.names.key_label(key)),
            (None, Model::KeyValue | Model::MultiRegister) => "the store".to_owned(),
            (None, model) => format!("the {}", model.name().replace('-', " ")),
        }
    }

    /// Describes the object's state before the violation's operations, and its sources.
    fn prior_state(&self, state: &AssumedState) -> Vec<String> {
        let last = self.history.entries.iter().find(|entry| entry.completed_index == state.position);
        let when = format_instant(last.map_or(Time(state.position), |entry| entry.completed), state.position);
        let unless = if state.has_pending { ", unless an unfinished one came last" } else { "" };
        let is_read = |index: &usize| self.history.entries[*index].operation.call == Call::Read;
        let ground = if state.sources.iter().any(is_read) {
            format!("in each order of the earlier operations on {} that explains a read", self.object())
        } else {
            format!("in whatever order the earlier operations on {} took effect", self.object())
        };
        let start = format!("At {when}, {}, {ground}{unless}.", state.description);
        let source = |index: &usize| {
            let entry = &self.history.entries[*index];
            let which = match (&entry.operation.call, state.sources.len()) {
                (Call::Read, _) => "A read shows this",
                (_, 1) => "The last change before",
                _ => "One of the last changes before",
            };
            format!(
                "{which}: {}, from {} to {}.",
                describe_entry(self.history, *index, self.model, self.options),
                format_instant(entry.invoked, entry.invoked_index),
                format_instant(entry.completed, entry.completed_index)
            )
        };
        [start].into_iter().chain(state.sources.iter().map(source)).collect()
    }

    /// Returns whether another operation may have changed the object before the first of the violation's has ended.
    fn omits_earlier_change(&self) -> bool {
        let end = self.deeds.iter().map(|op| op.returned).min();
        let own = BTreeSet::from_iter(self.deeds.iter().map(|op| op.entry));
        let is_change = |(index, entry): (usize, &Entry)| {
            (self.key.is_none() || entry.operation.key == self.key)
                && !own.contains(&index)
                && Op::of(index, entry).is_some_and(|op| !op.is_observation() && Some(op.invoked) < end)
        };
        self.history.entries.iter().enumerate().any(is_change)
    }

    /// Returns a note on failed writes after `position` that would have explained the last result.
    fn failed_writes(&self, position: u64) -> Option<String> {
        let reader = self.deeds.iter().rfind(|op| op.is_required())?;
        let seen = reader.observed_value()?;
        let is_then =
            |entry: &Entry| entry.completed_index > position && entry.invoked_index < reader.returned;
        let is_meant =
            |entry: &&Entry| entry.is_failed() && is_then(entry) && self.is_writer(entry, reader, seen);
        Some(match self.history.entries.iter().filter(is_meant).count() {
            0 => return None,
            1 => format!(
                "One operation would have written {seen} in time, but it is reported as failed, so it had no effect."
            ),
            n => format!(
                "{n} operations would have written {seen} in time, but they are reported as failed, so they had no effect."
            ),
        })
    }

    /// Formats one operation with its number, process, action, and start and end times.
    fn line(&self, index: usize) -> String {
        let entry = self.entry(index);
        let began = format_instant(entry.invoked, entry.invoked_index);
        let end = if entry.completed_index == u64::MAX {
            format!(
                "began at {began}, its end is not known: it may have happened at any time since, or not at all"
            )
        } else {
            let ended = format_instant(entry.completed, entry.completed_index);
            let forgotten =
                if self.deeds[index].is_required() { "" } else { " (its end does not matter here)" };
            format!("from {began} to {ended}{forgotten}")
        };
        format!(
            "({}) {} {}, {end}",
            index + 1,
            self.options.names.process_label(entry.process),
            self.describe_action(index)
        )
    }

    /// Describes an operation as a verb phrase, such as "wrote 5 to the register".
    pub(super) fn describe_action(&self, index: usize) -> String {
        let op = &self.deeds[index];
        let object = self.object();
        let value = op.value();
        match op.call {
            Call::Read => format!("read {} from {object}", value.unwrap_or(&Value::Nil)),
            Call::Write(v) => format!("wrote {v} to {object}"),
            Call::Delete => format!("deleted {object}"),
            Call::Append(v) => format!("appended {v} to {object}{}", result_suffix(value)),
            Call::Cas { from, to } if value == Some(&Value::Bool(false)) => {
                format!("was told that {object} is not {from}, so that it does not become {to}")
            }
            Call::Cas { from, to } => format!("changed {object} from {from} to {to} by compare-and-set"),
            Call::Dequeue | Call::Pop if value == Some(&Value::Nil) => format!("found {object} empty"),
            Call::Dequeue | Call::Pop => match value {
                Some(value) => format!("took {value} from {object}"),
                None => format!("takes something from {object}"),
            },
            Call::Enqueue(v) | Call::Push(v) => format!("put {v} into {object}"),
            Call::Insert(v) => format!("inserted {v} into {object}{}", result_suffix(value)),
            Call::Remove(v) => format!("removed {v} from {object}{}", result_suffix(value)),
            Call::Contains(v) => format!("asked {object} for {v}{}", result_suffix(value)),
            Call::Acquire if op.is_observation() => format!("could not acquire {object}"),
            Call::Release if op.is_observation() => format!("could not release {object}"),
            Call::Acquire => format!("acquired {object}"),
            Call::Release => format!("released {object}"),
            Call::Add(n) => format!("added {n} to {object}{}", result_suffix(value)),
            Call::Txn(asked) => {
                let steps = match op.answer {
                    Some(sim_core::Answer::Txn(steps)) => steps,
                    _ => asked,
                };
                let words: Vec<String> = steps.iter().map(|step| self.options.names.step(step)).collect();
                format!("did [{}] at once", words.join(" "))
            }
            other => other.name().to_owned(),
        }
    }

    /// Returns the real-time order of the operations as (earlier, later) pairs, omitting pairs implied by transitivity.
    fn realtime(&self) -> Vec<(usize, usize)> {
        let deeds = self.deeds;
        let mut begun: Vec<usize> = (0..deeds.len()).collect();
        begun.sort_by_key(|index| deeds[*index].invoked);
        let mut pairs = Vec::new();
        for (from, earlier) in deeds.iter().enumerate() {
            let later = &begun[begun.partition_point(|index| deeds[*index].invoked <= earlier.returned)..];
            // An operation that begins after one of the later ones has ended follows by transitivity.
            let mut first_end = PENDING;
            for &to in later {
                if deeds[to].invoked > first_end {
                    break;
                }
                first_end = first_end.min(deeds[to].returned);
                pairs.push((from, to));
            }
        }
        pairs.sort_unstable();
        pairs
    }

    /// Returns the witness's edges: real-time order and reads-from.
    fn edges(&self, realtime: &[(usize, usize)]) -> Vec<WitnessEdge> {
        let edge = |from: usize, to: usize, reason: &str| WitnessEdge {
            from: self.deeds[from].entry,
            to: self.deeds[to].entry,
            why: reason.to_owned(),
        };
        let mut edges: Vec<WitnessEdge> =
            realtime.iter().map(|&(from, to)| edge(from, to, "realtime")).collect();
        if self.is_too_long() {
            return edges;
        }
        for (to, reader) in self.deeds.iter().enumerate() {
            let Some(seen) = reader.observed_value() else { continue };
            let mut writers =
                (0..self.deeds.len()).filter(|&from| from != to && self.deeds[from].produces(seen));
            if let (Some(from), None) = (writers.next(), writers.next()) {
                edges.push(edge(from, to, "saw"));
            }
        }
        edges
    }

    /// Describes each order that real time allows, and where it gets stuck. `start` are the words for the empty order.
    fn orders(&self, dead: &[DeadEnd], start: &str) -> Vec<String> {
        let numbers = |indexes: &[usize]| {
            let words: Vec<String> = indexes.iter().map(|index| format!("({})", index + 1)).collect();
            words.join(", ")
        };
        let mut lines = Vec::new();
        for end in dead.iter().take(MAX_ORDERS_SHOWN) {
            let order = match end.order.as_slice() {
                [] => start.to_owned(),
                order if order.len() > ORDER_MAX => {
                    format!("After … {}", numbers(&order[order.len() - ORDER_MAX..]))
                }
                order => format!("After {}", numbers(order)),
            };
            lines.push(format!("{order} {}, so {} cannot come next.", end.state, numbers(&end.blocked)));
        }
        match dead.len() {
            0 => lines
                .push("No order of them gives these answers; there are too many orders to list.".to_owned()),
            n if n > MAX_ORDERS_SHOWN => {
                lines.push(format!("{} more orders fail in the same way.", n - MAX_ORDERS_SHOWN));
            }
            _ => lines.push(
                "Real time allows no other order, so no single object could have returned these results."
                    .to_owned(),
            ),
        }
        lines
    }
}

fn result_suffix(value: Option<&Value>) -> String {
    match value {
        None | Some(Value::Nil) => String::new(),
        Some(value) => format!(" and was told {value}"),
    }
}
