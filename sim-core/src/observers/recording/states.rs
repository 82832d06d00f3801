//! Records the changes from each snapshot of a node to the next.

use indexmap::Equivalent;

use super::annotations::{Entries, Entry};
use super::facts::{FactRecorder, Facts};
use super::parts::Parts;
use super::series::Tracks;
use super::texts::Texts;
use super::{Recording, StateSnapshot};
use crate::collections::FxIndexSet;
use crate::types::peer::Peer;

/// Builder for the nodes' fields and facts.
#[derive(Default)]
pub(super) struct StateRecorder {
    fields: FxIndexSet<(String, String)>,
    headlines: FxIndexSet<&'static str>,
    nodes: Vec<NodeHistory>,
    entries: Entries,
    facts: FactRecorder,
}

#[derive(Default)]
struct NodeHistory {
    fields: Tracks,
    parts: Parts,
}

/// The name and the item of a field. It hashes like the pair of owned strings.
#[derive(Hash)]
struct FieldKey<'a>(&'a str, &'a str);

impl Equivalent<(String, String)> for FieldKey<'_> {
    fn equivalent(&self, (name, item): &(String, String)) -> bool {
        self.0 == name && self.1 == item
    }
}

impl StateRecorder {
    pub(super) fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// Lends the parts of the node's last snapshot to `snapshot`, which must be recorded next.
    pub(super) fn prepare(&mut self, node: Peer, snapshot: &mut StateSnapshot) {
        snapshot.parts = self.keeps_parts(node).then(|| std::mem::take(&mut self.node(node).parts));
    }

    /// Returns whether the node's snapshots may leave out unchanged parts. They may not once two parts have overlapped.
    pub(super) fn keeps_parts(&self, node: Peer) -> bool {
        let has_overlap = self.nodes.get(node.index()).is_some_and(|history| history.fields.has_overlap);
        !has_overlap && !self.facts.has_overlap(node.index())
    }

    /// Has the node's next snapshot filled whole. After a boot, it may have other settings.
    pub(super) fn forget_parts(&mut self, node: Peer) {
        if let Some(history) = self.nodes.get_mut(node.index()) {
            history.parts.forget();
        }
    }

    /// Moves the fields and facts of a snapshot into the recording.
    pub(super) fn record(&mut self, node: Peer, event: u32, snapshot: &mut StateSnapshot, texts: &mut Texts) {
        let mut parts = snapshot.parts.take().unwrap_or_default();
        self.facts.record(node.index(), event, snapshot.facts.drain(..), &parts);
        for field in snapshot.fields.drain(..) {
            let value = texts.index(&field.value);
            if field.is_committed || field.term.is_some() {
                let entry = || Entry { content: field.content().into(), term: field.term };
                self.entries.entry(value).or_insert_with(entry);
            }
            if field.is_headline {
                self.headlines.insert(field.name);
            }
            let known = self.fields.get_index_of(&FieldKey(field.name, &field.item));
            let index = known.unwrap_or_else(|| self.fields.insert_full((field.name.into(), field.item)).0);
            self.node(node).fields.record(index as u32, event, value, field.part, &parts);
        }
        let history = self.node(node);
        history.fields.end_snapshot(event, &parts);
        parts.end_snapshot();
        history.parts = parts;
    }

    /// Moves the fields into `recording`, and returns the rest.
    pub(super) fn finish(self, recording: &mut Recording) -> (Entries, Facts) {
        recording.fields = self.fields.into_iter().collect();
        recording.headlines = self.headlines.into_iter().map(String::from).collect();
        recording.nodes = self.nodes.into_iter().map(|history| history.fields.finish()).collect();
        (self.entries, self.facts.finish())
    }

    fn node(&mut self, node: Peer) -> &mut NodeHistory {
        if self.nodes.len() <= node.index() {
            self.nodes.resize_with(node.index() + 1, NodeHistory::default);
        }
        &mut self.nodes[node.index()]
    }
}
