//! Structured data about trace lines, so that explanations need not parse the human-readable text.

use std::collections::BTreeMap;

use sim_core::env::network::DropReason;
use sim_core::nodes::dispatch::EngineNode;
use sim_core::nodes::erased::{AnyMessage, AnyNode, AnyTimer};
use sim_core::nodes::{Effect, Status};
use sim_core::records::debug_format::humanize;
use sim_core::{PayloadItem, RoleClass, Terminology, Value};

/// Structured content of one trace line.
enum Fact {
    /// A message was sent or delivered.
    Message(Message),
    /// A message was dropped, for the given reason. `None` means that the receiver was down.
    Lost(Option<DropReason>),
    /// A node changed its role or epoch.
    Status(Status),
    /// A node recorded a measurement, with its name and value.
    Measure(&'static str, i64),
}

/// A message's kind, and the client values and log records that it carries.
struct Message {
    kind: &'static str,
    values: Vec<Value>,
    records: Vec<PayloadItem<'static>>,
}

/// Structured content of a run's trace lines, by line id.
#[derive(Default)]
pub(super) struct Facts {
    /// Values to track in messages. Empty means all values.
    tracked: Vec<Value>,
    all: BTreeMap<u64, Fact>,
    pub(super) terminology: Terminology,
}

impl Facts {
    pub(super) fn tracking(sought: Vec<Value>, terminology: Terminology) -> Facts {
        Facts { tracked: sought, all: BTreeMap::new(), terminology }
    }

    pub(super) fn message(&mut self, line: u64, message: &AnyMessage) {
        let (mut values, mut records) = (Vec::new(), Vec::new());
        message.carries(&mut |carried| match carried {
            PayloadItem::Value(value) if self.tracked.is_empty() => values.push(value.clone()),
            PayloadItem::Value(value) => {
                values.extend(self.tracked.iter().filter(|tracked| has(value, tracked)).cloned());
            }
            PayloadItem::Stored { log, position } => records.push(PayloadItem::Stored { log, position }),
            PayloadItem::Passed { log, from, until } => {
                records.push(PayloadItem::Passed { log, from, until })
            }
        });
        let kind = AnyNode::kind(message);
        self.all.insert(line, Fact::Message(Message { kind, values, records }));
    }

    pub(super) fn lost(&mut self, line: u64, reason: Option<DropReason>) {
        self.all.insert(line, Fact::Lost(reason));
    }

    pub(super) fn effect(&mut self, line: u64, effect: &Effect<AnyMessage, AnyTimer>) {
        match effect {
            Effect::Send { message, .. } => self.message(line, message),
            Effect::Status(status) => _ = self.all.insert(line, Fact::Status(*status)),
            Effect::Measure(name, value) => _ = self.all.insert(line, Fact::Measure(name, *value)),
            _ => {}
        }
    }

    fn message_at(&self, line: u64) -> Option<&Message> {
        if let Some(Fact::Message(message)) = self.all.get(&line) { Some(message) } else { None }
    }

    /// Returns the kind of the message at `line`.
    pub(super) fn kind(&self, line: u64) -> Option<&'static str> {
        self.message_at(line).map(|message| message.kind)
    }

    /// Returns whether the message at `line` carries `value`, which must be a tracked value.
    pub(super) fn carries(&self, line: u64, value: &Value) -> bool {
        self.message_at(line).is_some_and(|message| message.values.contains(value))
    }

    /// Like `carries`, but matches the value by its display text.
    pub(super) fn carries_shown(&self, line: u64, shown: &str) -> bool {
        self.message_at(line)
            .is_some_and(|message| message.values.iter().any(|value| value.to_string() == shown))
    }

    /// Returns the log and position of a record that the message at `line` reports as stored.
    pub(super) fn stored(&self, line: u64) -> Option<(u32, u64)> {
        self.message_at(line)?.records.iter().find_map(|record| match record {
            PayloadItem::Stored { log, position } => Some((*log, *position)),
            _ => None,
        })
    }

    /// Returns whether the message at `line` forwards the given log record or reports it as processed.
    pub(super) fn passes(&self, line: u64, (log, position): (u32, u64)) -> bool {
        let is_it = |record: &PayloadItem<'_>| match record {
            PayloadItem::Passed { log: other, from, until } => {
                *other == log && (*from..*until).contains(&position)
            }
            _ => false,
        };
        self.message_at(line).is_some_and(|message| message.records.iter().any(is_it))
    }

    /// Describes why the message at `line` was dropped, or returns `None` if it was not.
    pub(super) fn drop_reason(&self, line: u64) -> Option<String> {
        match self.all.get(&line)? {
            Fact::Lost(None) => Some("receiver down".into()),
            Fact::Lost(Some(DropReason::Blocked)) => Some("the network is split".into()),
            Fact::Lost(Some(reason)) => Some(humanize(reason)),
            _ => None,
        }
    }

    /// Returns the status that a node took at `line`, if any.
    pub(super) fn status(&self, line: u64) -> Option<Status> {
        if let Some(Fact::Status(status)) = self.all.get(&line) { Some(*status) } else { None }
    }

    /// Returns the class, such as leader or candidate, of the role that a node takes at `line`.
    pub(super) fn class(&self, line: u64) -> Option<RoleClass> {
        self.status(line).map(|status| self.terminology.class_of(status.role))
    }

    /// Returns whether a node became leader at `line`.
    pub(super) fn is_leading(&self, line: u64) -> bool {
        self.class(line).is_some_and(RoleClass::leads)
    }

    /// Returns whether `line` records the measurement `name` with `value`.
    pub(super) fn measures(&self, line: u64, name: &str, value: i64) -> bool {
        matches!(self.all.get(&line), Some(Fact::Measure(other, measured)) if *other == name && *measured == value)
    }
}

/// Returns whether `value` equals `sought` or is a list that contains `sought`.
fn has(value: &Value, sought: &Value) -> bool {
    value == sought || matches!(value, Value::List(items) if items.contains(sought))
}

#[cfg(test)]
mod tests {
    use sim_core::Value;

    use super::has;

    #[test]
    fn a_list_has_its_items() {
        let list = Value::List(vec![3.into(), 1_291.into()]);
        assert!(has(&list, &1_291.into()) && has(&list, &list));
        assert!(!has(&list, &129.into()) && !has(&Value::Int(12_910), &1_291.into()));
    }
}
