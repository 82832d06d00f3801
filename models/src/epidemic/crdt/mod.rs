//! A key-value store of conflict-free replicated data types, with a full copy at every node (Shapiro, Preguiça, Baquero
//! & Zawirski, "Conflict-free Replicated Data Types", SSS'11). It stays available on all sides of a partition and
//! converges afterwards.
//!
//! | module | contents |
//! |---|---|
//! | `config` | settings |
//! | `lattice` | traits for joins, deltas and values |
//! | `types` | the data types: counters, sets, registers and a sequence |
//! | `dots` | update IDs and causal contexts |
//! | `state` | an object of any type, and the map of all objects |
//! | `delta_buffer` | the deltas that each peer still needs |
//! | `gossip` | rumor mongering and Merkle tree anti-entropy |
//! | `broadcast` | deltas over a broadcast tree |
//! | `convergence` | the convergence check |
//! | `node`, `message`, `codec` | a replica, its messages and its disk format |
//!
//! Not modelled: operation-based types, which need exactly-once causal delivery; partial replication.

mod broadcast;
mod codec;
mod config;
mod convergence;
pub(crate) mod delta_buffer;
pub(crate) mod dots;
mod gossip;
pub(crate) mod lattice;
mod message;
mod node;
pub(crate) mod state;
#[cfg(test)]
mod tests;
pub(crate) mod types;

use sim_core::{Call, ConfigError, Node, NodeGroup, Peer, Terminology, Time};

use crate::epidemic::gossip::plumtree::Plumtree;
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonQuantity, Contents, Knob, Model, NodeState, Replicas, StateView, Vocabulary,
};

pub use config::{Crdt, DeltaMode, Dissemination, Kind};
pub use message::Message;
pub use node::{CrdtConfig, CrdtNode};

impl Model for Crdt {
    type Node = CrdtNode;
    type Invariants = ();

    const NAME: &'static str = "Crdt";
    const SUMMARY: &'static str = "conflict-free replicated objects: every node serves clients from its local copy, and copies merge (SSS'11)";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[
            (CommonQuantity::StaleReads, "stale_share"),
            (CommonQuantity::LostWrites, "lost_writes"),
            (CommonQuantity::Lag, "stale_ms_max"),
            (CommonQuantity::ConvergenceTime, "replica_convergence_ms"),
        ]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &[],
        marks: &[
            "applied",
            "delta sent",
            "grafted",
            "known update",
            "lost interest",
            "merged",
            "neighbour given up",
            "path shortened",
            "payload sent",
            "rumors told",
            "state sent",
            "the disk failed",
            "the log is damaged",
        ],
        messages: <CrdtNode as Node>::MESSAGE_KINDS,
    });
    const HOOKS: ModelHooks<Self> = ModelHooks { writes: Some(convergence::writes), ..built_in_hooks!(Crdt) };

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        let nobody = lattice::Author { node: Peer::node(0), wall: 0 };
        call.is_read_only() || state::State::new(self.kind).delta(call, nobody).is_some()
    }

    /// Estimates 4 KiB per node, which covers the node's log, one file and the state of one object.
    fn memory(&self, cluster: &Cluster) -> u64 {
        u64::from(cluster.nodes) * 4096
    }

    /// None slows the spread of updates, because the checks of convergence have a deadline.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        vec![
            Knob::scaled("interval", self.interval, [0.5]),
            Knob::new("fanout", [self.fanout.saturating_add(1)]),
            // A small buffer of deltas makes a node fall back on its whole state.
            Knob::new("delta_buffer", [1, 4]),
        ]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<CrdtConfig>> {
        cluster.alike(CrdtConfig { crdt: self.clone(), nodes: cluster.nodes })
    }

    const REPLICATED: bool = true;

    fn replicas(nodes: &[(Peer, &CrdtNode)], _: Time) -> Option<Replicas> {
        Some(convergence::compare(nodes))
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n CrdtNode)>) -> Option<Contents> {
        Some(convergence::converged_contents(&nodes.collect::<Vec<_>>()))
    }

    fn terminology() -> Terminology {
        Plumtree::terminology().label("told", "feedback")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        node.glance(out);
        if out.wants_facts() {
            out.show(&convergence::digest(node.objects()));
        }
        out.text(|| {
            let name = |key: &Option<sim_core::Key>| key.map_or_else(String::new, |key| format!("x{key}: "));
            let lines =
                node.objects().states.iter().map(|(key, state)| format!("{}{}", name(key), state.value()));
            lines.collect::<Vec<_>>().join("\n")
        });
    }
}
