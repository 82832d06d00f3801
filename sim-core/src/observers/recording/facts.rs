//! The history of the facts that nodes show for the player's diagrams. A fact is opaque here: models define the kinds.

use std::ops::Range;

use serde::Serialize;

use super::parts::{PartId, Parts};
use super::series::{Track, Tracks};
use super::window::{Used, cut_tracks};
use crate::collections::FxIndexSet;

/// One fact of a snapshot.
#[derive(Clone, Debug)]
pub(super) struct Fact {
    pub(super) kind: &'static str,
    pub(super) key: String,
    pub(super) json: String,
    pub(super) part: Option<PartId>,
}

/// The facts of all nodes over time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Facts {
    /// The kind and key of each track's fact.
    slots: Vec<(&'static str, String)>,
    /// JSON documents. A track's value is 1 plus an index into this table.
    values: Vec<String>,
    nodes: Vec<Vec<Track>>,
}

/// Builder for [`Facts`].
#[derive(Debug, Default)]
pub(super) struct FactRecorder {
    slots: FxIndexSet<(&'static str, String)>,
    values: FxIndexSet<String>,
    nodes: Vec<Tracks>,
}

impl Facts {
    /// Returns the facts of a range of events.
    pub(super) fn window(&self, events: Range<usize>) -> Facts {
        let (mut slots, mut values) = (Used::default(), Used::with_zero());
        Facts {
            nodes: cut_tracks(&self.nodes, events, &mut slots, &mut values),
            slots: slots.iter().map(|old| self.slots[old].clone()).collect(),
            values: values.iter().skip(1).map(|old| self.values[old - 1].clone()).collect(),
        }
    }
}

impl FactRecorder {
    /// Records the facts that a node shows after an event, besides those of the unchanged `parts`.
    pub(super) fn record(
        &mut self,
        node: usize,
        event: u32,
        shown: impl Iterator<Item = Fact>,
        parts: &Parts,
    ) {
        if self.nodes.len() <= node {
            self.nodes.resize_with(node + 1, Tracks::default);
        }
        for Fact { kind, key, json, part } in shown {
            let (slot, _) = self.slots.insert_full((kind, key));
            let (value, _) = self.values.insert_full(json);
            self.nodes[node].record(slot as u32, event, value as u32 + 1, part, parts);
        }
        self.nodes[node].end_snapshot(event, parts);
    }

    pub(super) fn has_overlap(&self, node: usize) -> bool {
        self.nodes.get(node).is_some_and(|tracks| tracks.has_overlap)
    }

    pub(super) fn finish(self) -> Facts {
        Facts {
            slots: self.slots.into_iter().collect(),
            values: self.values.into_iter().collect(),
            nodes: self.nodes.into_iter().map(Tracks::finish).collect(),
        }
    }
}
