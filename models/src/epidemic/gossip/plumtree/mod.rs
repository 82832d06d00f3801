//! Plumtree over HyParView: broadcast along a tree that gossip repairs (Leitão, Pereira & Rodrigues, SRDS'07 and
//! DSN'07).
//!
//! `views` contains HyParView's active and passive views, and `node` the tree. A node sends full payloads to its
//! neighbours in the tree ("eager"), and only announces payload IDs to its other neighbours ("lazy"). A node fetches a
//! missing payload from a neighbour that announced it, which grafts that link into the tree. If [`Tree::threshold`] is
//! set, a node switches to a link that saves at least that many hops (§3.8).
//!
//! The engine does not simulate broken connections, so neighbours exchange keep-alives, which a failure detector from
//! `kit::detector` evaluates. `config` contains the settings. Other models, such as `epidemic::crdt`, broadcast over a
//! [`Tree`] by implementing `transport`. Not modelled: batching of announcements.

mod config;
pub(crate) mod message;
pub(crate) mod node;
mod optimize;
pub(crate) mod transport;
pub(crate) mod views;

use std::sync::Arc;

use sim_core::records::progress::{Gap, Topic};
use sim_core::{Call, ConfigError, NodeGroup, Peer, Terminology, Time};

use crate::interface::capabilities::{Probes, diskless};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};
use crate::interface::{Cluster, CommonQuantity, Model, NodeState, StateView, Vocabulary};
pub use config::{Plumtree, Tree};
use node::{NodeConfig, PlumtreeNode};

impl Model for Plumtree {
    type Node = PlumtreeNode;
    type Invariants = ();

    const NAME: &'static str = "Plumtree";
    const SUMMARY: &'static str =
        "broadcast along a tree that gossip repairs, over HyParView's partial views (SRDS'07, DSN'07)";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[
            (CommonQuantity::ConvergenceTime, "update_ms_last"),
            (CommonQuantity::DetectionTime, "first_suspicion_ms"),
        ]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &[],
        marks: &["applied", "grafted", "neighbour given up", "path shortened", "payload sent"],
        messages: &["payload", "ihave", "graft", "prune", "keepalive", "membership"],
    });
    const HOOKS: ModelHooks<Self> =
        ModelHooks { probes: Self::probes, capabilities: diskless, ..built_in_hooks!(Plumtree) };

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn offers(&self, _: &Call) -> bool {
        false
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        cluster.alike(Arc::new(NodeConfig { settings: self.clone() }))
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .label("payload", "GOSSIP")
            .label("ihave", "IHAVE")
            .label("graft", "GRAFT")
            .label("prune", "PRUNE")
            .label("keepalive", "keep-alive")
            .label("membership", "HyParView")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        node.glance(out);
    }
}

impl Plumtree {
    fn probes(&self) -> Probes<'_, PlumtreeNode> {
        Probes { progress: Some(self), ..Probes::default() }
    }
}

impl ProgressProbe<PlumtreeNode> for Plumtree {
    fn promise(&self) -> Promise {
        Promise::News
    }

    /// Nothing repeats a payload that a node has missed. The promise is that the node gets later ones.
    fn progress(&self, nodes: &[(Peer, &PlumtreeNode)], scope: &Scope<'_>) -> Observed {
        let sent = nodes.iter().filter_map(|(_, node)| node.last_broadcast());
        let latest: Vec<u64> = sent.filter(|(at, _)| *at >= scope.since).map(|(_, id)| id).collect();
        if latest.is_empty() || !self.broadcasts_at(scope.at) {
            return Observed::NothingDue(
                "no node broadcasts; let broadcasts go on after the last fault, with a later `until`",
            );
        }
        let joined = |peer: Peer| Time::ZERO + self.tree.join_gap.times(peer.raw().into());
        let members = nodes.iter().filter(|(peer, _)| joined(*peer) <= scope.at);
        let uninformed = members.filter(|(_, node)| !latest.iter().all(|id| node.has(*id)));
        let gap = |(peer, node): &(Peer, &PlumtreeNode)| Gap {
            node: *peer,
            topic: Topic::Named("any broadcast"),
            version: node.payload_count() as u64,
        };
        Observed::of_gaps(uninformed.map(gap).collect())
    }
}
