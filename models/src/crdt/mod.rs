//! Conflict-free replicated data types under keys, every node with a copy of its own (Shapiro, Preguiça, Baquero &
//! Zawirski, "Conflict-free Replicated Data Types", SSS'11): available on every side of a partition, and alike again after.
//!
//! | file | owns |
//! |---|---|
//! | `config` | the settings |
//! | `lattice` | what a replicated type is: joins, deltas, values |
//! | `g_counter`, `pn_counter`, `g_set`, `two_phase_set`, `or_set`, `lww_register`, `mv_register`, `rga` | a type each |
//! | `dots` | names of updates and sets of them |
//! | `state` | an object of whichever type, and the map of all objects |
//! | `spread` | which deltas whom to tell |
//! | `gossip` | deltas as rumors, comparisons by trees of hashes |
//! | `broadcast` | deltas along a broadcast tree |
//! | `replicas` | whether all copies are alike, as the run's judge asks |
//! | `node`, `message`, `bytes` | a replica, what it says, what it keeps on disk |
//!
//! Not modelled: operation-based types, which need exactly-once causal delivery; partial replication.

mod broadcast;
mod bytes;
pub mod config;
pub mod dots;
pub mod g_counter;
pub mod g_set;
mod gossip;
pub mod lattice;
pub mod lww_register;
mod message;
pub mod mv_register;
mod node;
pub mod or_set;
pub mod pn_counter;
mod replicas;
pub mod rga;
pub mod spread;
pub mod state;
#[cfg(test)]
mod tests;
pub mod two_phase_set;

use sim_core::lists::CollectVec as _;
use sim_core::node::Node;
use sim_core::peer::Peer;
use sim_core::time::Time;
use sim_core::value::Call;
use sim_core::world::NodeGroup;

use crate::model::{Cluster, Held, Model, NodeState, Replicas, StateView, Words};

pub use config::{Crdt, Kind, Sends, Via};
pub use message::Message;
pub use node::{CrdtConfig, CrdtNode};

impl Model for Crdt {
    type Node = CrdtNode;
    type Invariants = ();

    const NAME: &'static str = "Crdt";
    const SUMMARY: &'static str = "conflict-free replicated objects: every node answers from its own copy, and copies are merged (SSS'11)";

    const WORDS: Option<Words> = Some(Words {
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

    fn validate(&self, cluster: &Cluster) -> Result<(), (String, String)> {
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        let nobody = lattice::Author { node: Peer::node(0), wall: 0 };
        call.is_read_only() || state::State::new(self.kind).delta(call, nobody).is_some()
    }

    /// A log, a file and the state of an object each.
    fn memory(&self, cluster: &Cluster) -> u64 {
        u64::from(cluster.nodes) * 4096
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<CrdtConfig>> {
        cluster.alike(CrdtConfig { crdt: self.clone(), nodes: cluster.nodes })
    }

    const REPLICATED: bool = true;

    fn replicas(nodes: &[(Peer, &CrdtNode)], _: Time) -> Option<Replicas> {
        Some(replicas::compare(nodes))
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n CrdtNode)>) -> Option<Held> {
        Some(replicas::held(&nodes.collect::<Vec<_>>()))
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        node.glance(out);
        out.text(|| {
            let name =
                |key: &Option<sim_core::value::Key>| key.map_or_else(String::new, |key| format!("x{key}: "));
            let lines =
                node.objects().states.iter().map(|(key, state)| format!("{}{}", name(key), state.value()));
            lines.collect_vec().join("\n")
        });
    }

    crate::frozen::views::deprecated_views!();
}
