//! The state that a model shows of its nodes: its changes during the run, and all of it at one instant.

use std::collections::BTreeMap;
use std::rc::Rc;

use models::interface::StateView;
use models::interface::exchanges::Wait;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Panics, RunRequest};
use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::observers::recording::{Field, StateSnapshot};
use sim_core::{Peer, Time};

use super::{Event, Index, Line, Party};
use crate::explain::subject::{Subject, Symptom};

/// Maximum number of changes. The oldest are discarded.
const KEPT_MAX: usize = 100_000;

/// A change to one field of a node's state. An absent field has an empty value.
pub struct StateChange {
    /// Id of the line of the handler.
    pub line: u64,
    pub node: Rc<Party>,
    pub before: Field,
    pub after: Field,
    pub is_boot: bool,
}

/// A node's new view of the state on which all nodes should agree.
pub struct Belief {
    pub line: u64,
    pub text: String,
    /// The highest term of an entry that the node has shown as committed so far.
    pub committed_term: Option<u64>,
}

/// The state of a node at one instant, and its work in progress.
pub struct Probe<'a> {
    pub node: &'a Party,
    pub state: StateSnapshot,
    pub waits: Vec<Wait>,
}

/// The changes that concern a subject, in the order of the trace.
#[derive(Default)]
pub struct States {
    pub changes: Vec<StateChange>,
    pub beliefs: Vec<Belief>,
    /// Each node's last fields, belief and committed term.
    shown: BTreeMap<Peer, (Vec<Field>, String, Option<u64>)>,
}

/// Returns whether a field's text means "none", such as no value, no vote or no leader.
pub fn is_nothing(text: &str) -> bool {
    ["", StateSnapshot::NO_VALUE, StateSnapshot::NOBODY, "nil", "none", "Nil"].contains(&text)
}

impl StateChange {
    /// Returns the field, whichever side has it.
    pub fn field(&self) -> &Field {
        if self.after.name.is_empty() { &self.before } else { &self.after }
    }

    /// Returns whether the field had content, and now has none or another.
    pub fn is_loss(&self) -> bool {
        !is_nothing(self.before.content()) && self.before.content() != self.after.content()
    }
}

/// Returns a node's view of the state on which all nodes should agree.
pub fn view(state: &StateSnapshot) -> String {
    Vec::from_iter(state.agreements().iter().map(|(name, item)| format!("{name} {item}"))).join(", ")
}

fn snapshot(scenario: &Scenario, subject: &Subject, node: &AnyNode) -> StateSnapshot {
    let mut snapshot = StateSnapshot::new(subject.keys.clone()).detailed(subject.entries.clone());
    scenario.model.get().runnable().inspect_node(node, &mut StateView::brief(&mut snapshot));
    snapshot
}

impl Index<'_> {
    /// Repeats the run, and returns the state and the waiting requests of those `nodes` that are up at a time.
    pub fn probe<'p>(&self, subject: &Subject, at: Time, nodes: &[&'p Party]) -> Vec<Probe<'p>> {
        let model = self.scenario.model.get();
        let loaded = ValidScenario::bare(self.scenario.clone());
        let mut run =
            RunRequest::new(&loaded, self.record.seed).panics(Panics::Record).without_samples().start();
        run.advance(at);
        let probe = |node: &&'p Party| {
            let state = run.world().states().get(node.id)?;
            let waits = model.capabilities().exchanges.map_or_else(Vec::new, |model| model.waits(state));
            Some(Probe { node, state: snapshot(self.scenario, subject, state), waits })
        };
        nodes.iter().filter_map(probe).collect()
    }
}

impl States {
    /// Compares a node's state after a handler with its previous one.
    pub(super) fn watch(&mut self, scenario: &Scenario, subject: &Subject, handler: &Line, node: &AnyNode) {
        let is_watched = matches!(subject.symptom, Symptom::Divergence(node) if node == handler.who.id);
        if !subject.is_safety() && !is_watched {
            return;
        }
        let snapshot = snapshot(scenario, subject, node);
        let fields = snapshot.as_slice();
        let line = handler.id;
        let is_wanted = |field: &&Field| match field.index {
            _ if is_watched => !field.item.is_empty(),
            Some(index) => subject.entries.contains(&index),
            None => field.is_headline || field.name == "value",
        };
        let mut now: Vec<Field> = fields.iter().filter(is_wanted).cloned().collect();
        let (old, belief, term) =
            self.shown.entry(handler.who.id).or_insert_with(|| (now.clone(), String::new(), None));
        *term =
            fields.iter().filter(|field| field.is_committed).filter_map(|field| field.term).max().max(*term);
        let text = view(&snapshot);
        if *belief != text {
            belief.clone_from(&text);
            self.beliefs.push(Belief { line, text, committed_term: *term });
        }
        if *old == now {
            return;
        }
        let twin = |all: &[Field], of: &Field| {
            all.iter().find(|field| (field.name, &field.item) == (of.name, &of.item)).cloned()
        };
        let mut pairs =
            Vec::from_iter(now.iter().map(|new| (twin(old, new).unwrap_or_default(), new.clone())));
        for gone in Vec::from_iter(old.drain(..).filter(|old| twin(&now, old).is_none())) {
            // A snapshot shows only the tail of a log.
            let is_hidden = gone.index.is_some()
                && fields.iter().any(|later| later.name == gone.name && later.index > gone.index);
            let is_compacted = gone.index.is_some_and(|index| snapshot.has_compacted(index));
            if is_hidden || is_compacted { now.push(gone) } else { pairs.push((gone, Field::default())) }
        }
        *old = now;
        for (before, after) in pairs {
            // An entry that stops showing as committed has not changed: a node relearns that after a boot.
            if before.content() != after.content() || after.is_committed && !before.is_committed {
                let node = handler.who.clone();
                let is_boot = handler.event == Event::Boot;
                self.changes.push(StateChange { line, node, before, after, is_boot });
            }
        }
        self.changes.drain(..self.changes.len() / KEPT_MAX * KEPT_MAX / 2);
    }
}
