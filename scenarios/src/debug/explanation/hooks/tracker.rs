//! Records what a model's hooks show during a run: changes to the nodes' state, and the messages that carry a value.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use models::StateView;
use sim_core::__private::{AnyNode, Effect, Field, Record, StateSnapshot, Step};
use sim_core::{Observer, PayloadItem, Value, Violation};

use crate::debug::explanation::index::{Event, Line, last_step};
use crate::debug::explanation::steps;
use crate::debug::explanation::subject::Subject;
use crate::format::schema::AnyModel;

/// Maximum number of items in each list of [`HookData`]. The oldest are discarded.
const KEPT_MAX: usize = 100_000;

/// Returns whether a field's text means "none", such as no value, no vote or no leader.
pub(in crate::debug::explanation) fn is_nothing(text: &str) -> bool {
    ["", StateSnapshot::NO_VALUE, StateSnapshot::NOBODY, "nil", "none", "Nil"].contains(&text)
}

/// A change to one field of a node's state.
#[derive(Clone, Debug)]
pub(in crate::debug::explanation) struct StateChange {
    /// Id of the line of the handler.
    pub(super) line: u64,
    pub(super) node: String,
    /// The field before. Its value is empty if it was absent.
    pub(super) before: Field,
    /// The field after. Its value is empty if it was removed.
    pub(super) after: Field,
    pub(super) is_boot: bool,
}

impl StateChange {
    /// Returns the field, whichever side has it.
    pub(super) fn field(&self) -> &Field {
        if self.after.name.is_empty() { &self.before } else { &self.after }
    }

    /// Returns whether the field had content, and now has none or another.
    pub(super) fn is_loss(&self) -> bool {
        !is_nothing(self.before.content()) && self.before.content() != self.after.content()
    }

    /// Names the field with some content: `x3 = 7`, `log 4 = t2 empty` or `voted for n1`.
    pub(super) fn naming(&self, content: &str) -> String {
        let (field, content) = (self.field(), steps::shown(content));
        match (field.name, field.item.as_str()) {
            (name, "") => format!("{name} {content}"),
            ("value", "object") => format!("the object = {content}"),
            ("value", item) => format!("{item} = {content}"),
            (name, item) => format!("{name} {item} = {content}"),
        }
    }
}

/// A node's new view of the state on which all nodes should agree.
pub(in crate::debug::explanation) struct Belief {
    pub(super) line: u64,
    pub(super) node: String,
    pub(super) text: String,
    /// The highest term of an entry that the node has shown as committed so far.
    pub(super) committed_term: Option<u64>,
}

/// What the hooks showed, in the order of the trace.
#[derive(Default)]
pub(in crate::debug::explanation) struct HookData {
    pub(super) changes: Vec<StateChange>,
    pub(super) beliefs: Vec<Belief>,
    /// Ids of the lines that send the value of the subject's write.
    pub(super) carriers: Vec<u64>,
}

/// The last snapshot of one node.
#[derive(Default)]
struct Shown {
    fields: Vec<Field>,
    belief: String,
    committed_term: Option<u64>,
}

/// An observer that compares each node's state after every step. It must run after the index has seen the step.
pub(in crate::debug::explanation) struct Tracker<'a> {
    model: &'a dyn AnyModel,
    subject: &'a Subject,
    traced: Option<&'a Value>,
    lines: &'a RefCell<Vec<Line>>,
    shown: BTreeMap<usize, Shown>,
    data: HookData,
}

impl<'a> Tracker<'a> {
    pub(in crate::debug::explanation) fn new(
        model: &'a dyn AnyModel,
        record: &'a Record,
        subject: &'a Subject,
        lines: &'a RefCell<Vec<Line>>,
    ) -> Tracker<'a> {
        let write = subject.missed.or(subject.repeated).map(|index| &record.history.entries[index]);
        let traced = write.and_then(|write| write.operation.call.value());
        Tracker { model, subject, traced, lines, shown: BTreeMap::new(), data: HookData::default() }
    }

    pub(in crate::debug::explanation) fn finish(self) -> HookData {
        self.data
    }

    fn compare(&mut self, handler: &Line, node: usize, snapshot: &StateSnapshot) {
        let is_wanted = |field: &&Field| match field.index {
            Some(index) => self.subject.entries.contains(&index),
            None => field.is_headline || field.name == "value",
        };
        let mut now: Vec<Field> = snapshot.as_slice().iter().filter(is_wanted).cloned().collect();
        let shown =
            self.shown.entry(node).or_insert_with(|| Shown { fields: now.clone(), ..Shown::default() });
        let committed =
            snapshot.as_slice().iter().filter(|field| field.is_committed).filter_map(|field| field.term);
        shown.committed_term = shown.committed_term.max(committed.max());
        let belief: Vec<String> =
            snapshot.agreements().iter().map(|(name, item)| format!("{name} {item}")).collect();
        let (text, committed_term) = (belief.join(", "), shown.committed_term);
        if shown.belief != text {
            shown.belief.clone_from(&text);
            push(
                &mut self.data.beliefs,
                Belief { line: handler.id, node: handler.who.clone(), text, committed_term },
            );
        }
        let twin = |fields: &[Field], of: &Field| {
            fields.iter().find(|field| field.name == of.name && field.item == of.item).cloned()
        };
        let mut pairs: Vec<(Field, Field)> =
            now.iter().map(|new| (twin(&shown.fields, new).unwrap_or_default(), new.clone())).collect();
        for old in &shown.fields {
            if twin(&now, old).is_none() {
                if is_before_log_tail(snapshot, old) {
                    now.push(old.clone())
                } else {
                    pairs.push((old.clone(), Field::default()))
                }
            }
        }
        for (before, after) in pairs {
            // An entry that stops showing as committed has not changed: a node relearns that after a boot.
            if before.content() != after.content() || after.is_committed && !before.is_committed {
                let (node, is_boot) = (handler.who.clone(), handler.event == Event::Boot);
                push(&mut self.data.changes, StateChange { line: handler.id, node, before, after, is_boot });
            }
        }
        shown.fields = now;
    }
}

impl Observer<AnyNode> for Tracker<'_> {
    fn on_engine_step(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        let mut lines = self.lines.borrow_mut();
        let (Some([handler, effects @ ..]), Some(state)) =
            (last_step(&mut lines, step), step.states.get(step.node))
        else {
            return ControlFlow::Continue(());
        };
        for (line, effect) in effects.iter().zip(step.effects) {
            let (Effect::Send { message, .. }, Some(traced)) = (effect, self.traced) else { continue };
            let mut carries = false;
            message.carries(&mut |item| {
                carries |= matches!(item, PayloadItem::Value(value) if has(value, traced))
            });
            if carries {
                push(&mut self.data.carriers, line.id);
            }
        }
        let mut snapshot =
            StateSnapshot::new(self.subject.keys.clone()).detailed(self.subject.entries.clone());
        self.model.runnable().inspect_node(state, &mut StateView::brief(&mut snapshot));
        self.compare(handler, step.node.index(), &snapshot);
        ControlFlow::Continue(())
    }
}

fn push<T>(list: &mut Vec<T>, item: T) {
    if list.len() >= KEPT_MAX {
        list.drain(..KEPT_MAX / 2);
    }
    list.push(item);
}

/// Returns whether `value` equals `sought` or is a list that contains `sought`.
fn has(value: &Value, sought: &Value) -> bool {
    value == sought || matches!(value, Value::List(items) if items.contains(sought))
}

/// Returns whether a log entry is missing from the snapshot only because snapshots show just the tail of the log.
fn is_before_log_tail(snapshot: &StateSnapshot, field: &Field) -> bool {
    field.index.is_some()
        && snapshot.as_slice().iter().any(|other| other.name == field.name && other.index > field.index)
}
