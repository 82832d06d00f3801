//! A run as a story needs it: each line of its trace with what became of it, and what nodes remembered, change by change.

use std::cell::RefCell;
use std::ops::ControlFlow;

use models::model::StateView;
use sim_core::any::AnyNode;
use sim_core::fingerprint::Fingerprint;
use sim_core::lists::CollectVec as _;
use sim_core::node::Work;
use sim_core::observer::{Happening, Observer, Step};
use sim_core::record::Violation;
use sim_core::recording::{Field, Glance};
use sim_core::sorted::SortedMap;
use sim_core::time::Time;
use sim_core::trace::{Line, Trace};
use sim_core::value::{Key, Value};

use super::change::Change;
use super::facts::Facts;
use super::steps;
use crate::drive::{drive_until_panic, names};
use crate::load::Loaded;

/// A run from its start to an instant.
#[derive(Default)]
pub(super) struct Seen {
    /// The trace: line n has the place n − 1.
    pub(super) lines: Vec<Line>,
    /// What nodes remembered, change by change.
    pub(super) changes: Vec<Change>,
    /// What nodes believed of what all should agree on, from a line on.
    beliefs: Vec<(u64, String, String)>,
    /// For each line, the number of the line in which what it sent arrived or was lost; 0 without one.
    fates: Vec<u32>,
    /// What the lines say.
    pub(super) facts: Facts,
    /// The lines with which each operation began and ended.
    operations: SortedMap<u64, (u64, u64)>,
}

/// Which fields are remembered.
pub(super) type Wanted<'a> = &'a dyn Fn(&Field) -> bool;

impl Seen {
    /// Runs a scenario. `keys` are the objects and `entries` the entries of logs that nodes show, and `values` are followed from
    /// message to message.
    pub(super) fn of(
        loaded: &Loaded,
        seed: u64,
        (keys, entries, values): (&[Option<Key>], &[u64], Vec<Value>),
        wanted: Wanted<'_>,
    ) -> Seen {
        let (scenario, model) = (&loaded.scenario, loaded.scenario.model.get());
        let lines = RefCell::new(Vec::new());
        let trace = Trace::new(names(scenario, model), Time::ZERO, |line| lines.borrow_mut().push(line));
        let look = |node: &AnyNode| {
            let mut glance = Glance::new(keys.to_vec()).detailed(entries.to_vec());
            model.inspect_node(node, &mut StateView::brief(&mut glance));
            glance
        };
        let (shown, changes, beliefs) = (SortedMap::new(), Vec::new(), Vec::new());
        let facts = Facts::seeking(values, model.terminology());
        let memory = Memory { look, wanted, lines: &lines, facts, event: None, shown, changes, beliefs };
        let mut both = (trace, memory);
        drive_until_panic(scenario, model, seed, Time::NEVER, Some(&mut both));
        let (changes, beliefs, facts) = (both.1.changes, both.1.beliefs, both.1.facts);
        let lines = lines.into_inner();
        let (mut fates, mut operations) = (vec![0; lines.len()], SortedMap::new());
        for line in &lines {
            if let (Some(cause), "message" | "drop" | "request" | "complete") = (line.cause, line.what) {
                fates[cause as usize - 1] = line.id as u32;
            }
            match (line.operation, line.what) {
                (Some(operation), "invoke") => _ = operations.insert(operation, (line.id, 0)),
                (Some(operation), "complete") => operations.entry(operation).or_default().1 = line.id,
                _ => {}
            }
        }
        Seen { lines, changes, beliefs, fates, facts, operations }
    }

    /// A line by its number.
    pub(super) fn line(&self, id: u64) -> &Line {
        &self.lines[id as usize - 1]
    }

    /// The line in which what a line sent arrived or was lost.
    pub(super) fn fate(&self, id: u64) -> Option<&Line> {
        let fate = self.fates[id as usize - 1];
        (fate > 0).then(|| self.line(u64::from(fate)))
    }

    /// A line and its causes, the last first.
    pub(super) fn causes(&self, id: u64) -> impl Iterator<Item = &Line> {
        std::iter::successors(Some(self.line(id)), |line| Some(self.line(line.cause?)))
    }

    /// What nodes believed at a line of what all should agree on, where they differed: each belief with who held it.
    pub(super) fn disagreement(&self, line: u64) -> Option<Vec<(String, Vec<String>)>> {
        let mut latest: SortedMap<&str, &str> = SortedMap::new();
        let before = self.beliefs.iter().take_while(|(since, ..)| *since <= line);
        before.for_each(|(_, node, belief)| _ = latest.insert(node, belief));
        let mut by_belief: SortedMap<&str, Vec<String>> = SortedMap::new();
        latest.into_iter().for_each(|(node, belief)| by_belief.entry(belief).or_default().push(node.into()));
        let differ = by_belief.len() > 1;
        differ.then(|| by_belief.into_iter().map(|(belief, nodes)| (belief.to_string(), nodes)).collect_vec())
    }

    /// Whether a node has come to remember the same before, as after a restart.
    pub(super) fn is_again(&self, change: &Change) -> bool {
        let same = |own: &Change| {
            (&own.node, &own.field, &own.after) == (&change.node, &change.field, &change.after)
        };
        let mut earlier = self.changes.iter().take_while(|own| own.line < change.line);
        change.is_committed && earlier.any(same)
    }

    /// What called the handler of an event, in words.
    pub(super) fn reason(&self, line: u64) -> String {
        let line = self.line(line);
        steps::reason(line, line.cause.map(|cause| self.line(cause).at))
    }

    /// Why this many nodes remember something, where that says more than the change itself.
    pub(super) fn why(&self, change: &Change, nodes: usize) -> String {
        let is_value = change.field.0 == "value";
        // A value that comes back has a source; one that is replaced comes of its operation.
        let says = if is_value {
            change.after.is_empty() || self.facts.carries_shown(change.line, &change.after)
        } else {
            true
        };
        let is_odd = nodes == 1 || is_value && ["", "–", "nil"].contains(&change.before.as_str());
        if says && is_odd { self.reason(change.line) } else { String::new() }
    }

    /// The lines with which an operation began and ended, by its `invoked_index`; without an end, none.
    pub(super) fn operation(&self, invoked: u64) -> Option<(u64, Option<u64>)> {
        let (begin, end) = self.operations.get(&invoked).copied()?;
        Some((begin, (end > 0).then_some(end)))
    }
}

/// What a node shows: its fields by name and item.
type Fields = SortedMap<(&'static str, String), Field>;

/// The observer that compares what nodes show.
struct Memory<'a, L> {
    look: L,
    wanted: Wanted<'a>,
    lines: &'a RefCell<Vec<Line>>,
    facts: Facts,
    /// The line of the latest work, and whether it was a boot.
    event: Option<(u64, bool)>,
    shown: SortedMap<usize, (String, Fields)>,
    changes: Vec<Change>,
    beliefs: Vec<(u64, String, String)>,
}

impl<L: Fn(&AnyNode) -> Glance> Observer<AnyNode> for Memory<'_, L> {
    fn before(
        &mut self,
        _: Time,
        _: Fingerprint,
        happening: &Happening<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        // The trace has told it already.
        let line = self.lines.borrow().len() as u64;
        match happening {
            Happening::Work { work, .. } => {
                self.event = Some((line, matches!(work, Work::Boot)));
                if let Work::Message { message, .. } = work {
                    self.facts.message(line, message);
                }
            }
            Happening::Dropped { why, .. } => self.facts.lost(line, *why),
            _ => {}
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        // Each effect has a line.
        let first = self.lines.borrow().len() - step.effects.len() + 1;
        (first as u64..).zip(step.effects).for_each(|(line, effect)| self.facts.effect(line, effect));
        let (Some((line, is_boot)), Some(state)) = (self.event, step.states.get(step.node)) else {
            return ControlFlow::Continue(());
        };
        let glance = (self.look)(state);
        // Numbers that change all the time, such as a queue's length, say nothing of one failure.
        let matters = |field: &&Field| (!field.item.is_empty() || field.is_headline) && (self.wanted)(field);
        let own = glance.as_slice().iter().filter(matters);
        let mut now: Fields = own.map(|field| ((field.name, field.item.clone()), field.clone())).collect();
        let name = || self.lines.borrow()[line as usize - 1].who.clone();
        let (node, before) = self.shown.entry(step.node.index()).or_insert_with(|| (name(), now.clone()));
        let belief: Vec<String> =
            glance.agreements().iter().map(|(name, own)| format!("{name} {own}")).collect_vec();
        let belief = belief.join(", ");
        let last =
            self.beliefs.iter().rev().find(|(_, own, _)| own == node).map(|(.., belief)| belief.as_str());
        if last.unwrap_or_default() != belief {
            self.beliefs.push((line, node.clone(), belief));
        }
        for (key, field) in &*before {
            if !now.contains_key(key) && is_out_of_sight(&glance, field) {
                now.insert(key.clone(), field.clone());
            }
        }
        let nothing = Field::default();
        let present = now.iter().map(|(key, new)| (key, before.get(key).unwrap_or(&nothing), new));
        let gone =
            before.iter().filter(|(key, _)| !now.contains_key(*key)).map(|(key, old)| (key, old, &nothing));
        for (key, old, new) in present.chain(gone) {
            let is_same_content = old.content() == new.content();
            // How far a log is committed, nodes learn anew after each start.
            let is_known = is_boot && old.is_committed;
            if is_same_content && (old.is_committed == new.is_committed || is_known) {
                continue;
            }
            self.changes.push(Change {
                line,
                at: step.at,
                node: node.clone(),
                field: key.clone(),
                before: old.value.clone(),
                after: new.value.clone(),
                is_headline: old.is_headline || new.is_headline,
                is_committed: new.is_committed,
                is_commit: is_same_content && new.is_committed,
                is_boot,
            });
        }
        *before = now;
        ControlFlow::Continue(())
    }
}

/// Whether an entry is no longer shown because later ones are: nodes show the end of a log.
fn is_out_of_sight(glance: &Glance, field: &Field) -> bool {
    field.index.is_some()
        && glance.as_slice().iter().any(|other| other.name == field.name && other.index > field.index)
}
