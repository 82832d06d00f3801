//! The history of the facts that nodes show for the player's diagrams. A fact is opaque here: models define the kinds.

use indexmap::IndexSet;
use serde::Serialize;

use super::series::{Track, Tracks};

/// One fact of a snapshot.
#[derive(Clone, Debug)]
pub(super) struct Fact {
    pub(super) kind: &'static str,
    pub(super) key: String,
    pub(super) json: String,
}

/// The facts of all nodes over time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Facts {
    /// The kind and key of each track's fact.
    slots: IndexSet<(&'static str, String)>,
    /// JSON documents. A track's value is 1 plus an index into this table.
    values: IndexSet<String>,
    nodes: Vec<Vec<Track>>,
}

/// Builder for [`Facts`].
#[derive(Debug, Default)]
pub(super) struct FactRecorder {
    facts: Facts,
    nodes: Vec<Tracks>,
}

impl FactRecorder {
    /// Records all facts that a node shows after an event.
    pub(super) fn record(&mut self, node: usize, event: u32, shown: impl Iterator<Item = Fact>) {
        if self.nodes.len() <= node {
            self.nodes.resize_with(node + 1, Tracks::default);
        }
        for Fact { kind, key, json } in shown {
            let (slot, _) = self.facts.slots.insert_full((kind, key));
            let (value, _) = self.facts.values.insert_full(json);
            self.nodes[node].record(slot as u32, event, value as u32 + 1);
        }
        self.nodes[node].end_snapshot(event);
    }

    pub(super) fn finish(self) -> Facts {
        Facts { nodes: self.nodes.into_iter().map(Tracks::finish).collect(), ..self.facts }
    }
}
