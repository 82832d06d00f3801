//! Plumtree over HyParView: broadcast along a tree that gossip repairs (Leitão, Pereira & Rodrigues, SRDS'07 and
//! DSN'07).
//!
//! [`views`] contains HyParView's active and passive views, and [`node`] the tree. Payloads go to eager neighbours and
//! announcements to lazy ones. A node fetches a missing payload from a neighbour that announced it, which grafts that
//! link into the tree. If [`Tree::threshold`] is set, a node switches to a link that saves at least that many hops
//! (§3.8).
//!
//! The engine does not simulate broken connections, so neighbours send keep-alives to a [`crate::detector`]. [`config`]
//! contains the settings. Other models, such as [`crate::crdt`], broadcast over a [`Tree`] by implementing [`port`].
//! Not modelled: batching of announcements.

pub mod config;
pub mod message;
pub mod node;
pub mod port;
mod shorten;
pub mod views;

use std::sync::Arc;

use sim_core::terminology::Terminology;
use sim_core::value::Call;
use sim_core::world::NodeGroup;

pub use self::config::{Plumtree, Tree};
use self::node::{PlumtreeNode, Shared};
use crate::model::{Cluster, Model, NodeState, StateView, Words};

impl Model for Plumtree {
    type Node = PlumtreeNode;
    type Invariants = ();

    const NAME: &'static str = "Plumtree";
    const SUMMARY: &'static str =
        "broadcast along a tree that gossip repairs, over HyParView's partial views (SRDS'07, DSN'07)";

    const WORDS: Option<Words> = Some(Words {
        roles: &[],
        marks: &["applied", "grafted", "neighbour given up", "path shortened", "payload sent"],
        messages: &["payload", "ihave", "graft", "prune", "keepalive", "membership"],
    });

    fn validate(&self, cluster: &Cluster) -> Result<(), (String, String)> {
        self.check(cluster.nodes)
    }

    fn offers(&self, _: &Call) -> bool {
        false
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<Shared>>> {
        cluster.alike(Arc::new(Shared { settings: self.clone() }))
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .label("payload", "GOSSIP")
            .label("ihave", "IHAVE")
            .label("graft", "GRAFT")
            .label("prune", "PRUNE")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        node.glance(out);
    }

    crate::frozen::views::deprecated_views!();
}
