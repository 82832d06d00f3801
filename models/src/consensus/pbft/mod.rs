//! PBFT (Castro and Liskov, "Practical Byzantine Fault Tolerance", OSDI'99), replicating the key-value store
//! `kit::KvStore`.
//!
//! | section of the paper | module |
//! |---|---|
//! | §2: authenticated messages and Byzantine behaviour | `byzantine` |
//! | §4.1: the client | `client` |
//! | §4.2: normal operation | `agreement`, `invariants` |
//! | §4.3: checkpoints | `checkpoint` |
//! | §4.4 and §4.5.2: view changes | `view_change` |
//!
//! `status` retransmits lost messages, and `record` lets replicas recover from a restart. The paper's optimisations are
//! not modelled: every operation, including reads, runs all three phases, and requests are not batched.
//!
//! Comments use the paper's sizes: 3f + 1 replicas, quorums of 2f + 1, and f + 1 replies. Each is a setting.

mod agreement;
mod byzantine;
mod certificates;
mod checkpoint;
mod client;
mod config;
mod facts;
mod invariants;
mod liveness;
pub(crate) mod message;
mod record;
mod replica;
mod status;
mod view;
mod view_change;

use std::sync::Arc;

use sim_core::{Call, ConfigError, EpochName, Node, NodeGroup, Peer, RoleClass, Terminology};

use crate::interface::capabilities::{Capabilities, Probes, Sizing};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};
use crate::interface::{
    Cluster, CommonSetting, Contents, Knob, Model, NodeCount, NodeState, StateView, Vocabulary,
};
pub use client::ClientLibrary;
pub use config::{ByzantineBehavior, Liar, Pbft};
pub use invariants::Invariants;
pub use message::{Message, Timer};
pub use replica::{NodeConfig, Replica};

sim_core::node_kinds! {
    /// A node of the cluster: a replica or a client library.
    #[derive(Debug)]
    pub enum Member {
        /// One of the nodes that order and execute requests.
        Replica(Replica),
        /// A node that submits requests for clients.
        Library(ClientLibrary),
    }
    /// Boot configuration for each kind of node.
    pub enum MemberConfig;
    messages Message, timers Timer;
}

impl Model for Pbft {
    type Node = Member;
    type Invariants = Invariants;

    const NAME: &'static str = "Pbft";
    const SUMMARY: &'static str =
        "a replicated key-value store that tolerates Byzantine replicas (Castro & Liskov 1999)";

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["primary", "backup", "view-change", "library"],
        marks: &["disk failed", "log refused", "state copied", "view begun", "view change started"],
        messages: <Member as Node>::MESSAGE_KINDS,
    });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(|node| matches!(node, Member::Replica(_)).then(|| sim_core::Node::progress(node))),
        node_count: Some(NodeCount::new(
            "libraries",
            "Number of client libraries, in place of `cluster.nodes`. Default: 1.",
            1,
        )),
        capabilities: Self::capabilities,
        probes: Self::probes,
        ..built_in_hooks!(Pbft)
    };

    const SETTINGS: &'static [CommonSetting] = &[
        CommonSetting::Nodes("replicas"),
        CommonSetting::FollowsNodes("f", |_, [_, new]| (new.saturating_sub(1) / 3).max(1)),
    ];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    /// `consensus/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        vec![
            // The number of replicas is a setting of its own, and the other nodes are clients.
            Knob::nodes([]),
            Knob::scaled("timeout", self.timeout, [0.25, 0.5]),
            Knob::scaled("client_timeout", self.client_timeout, [0.5, 2.0]),
            Knob::new("checkpoint_period", [8, 16]),
        ]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        let replicas = self.replicas();
        let libraries = cluster.nodes.saturating_sub(replicas);
        let shared = Arc::new(NodeConfig::new(self.clone(), libraries));
        vec![
            cluster.group("n", replicas, MemberConfig::Replica(shared.clone())),
            cluster.group("library", libraries, MemberConfig::Library(shared)),
        ]
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Contents> {
        view::honest_contents(nodes)
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("primary", RoleClass::Leader)
            .role("backup", RoleClass::Follower)
            .role("view-change", RoleClass::Electing)
            .role("library", RoleClass::Other)
            .epoch(EpochName::View)
            .label("submit", "REQUEST")
            .label("pre-prepare", "PRE-PREPARE")
            .label("prepare", "PREPARE")
            .label("commit", "COMMIT")
            .label("result", "REPLY")
            .label("checkpoint", "CHECKPOINT")
            .label("view-change", "VIEW-CHANGE")
            .label("new-view", "NEW-VIEW")
            .label("status", "STATUS")
            .label("learn", "LEARN")
            .label("state", "STATE")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => {
                view::glance(node, out);
                if out.wants_facts() {
                    if let Member::Replica(replica) = node {
                        facts::show(replica, out);
                    }
                    certificates::show(node, out);
                }
                out.text(|| view::text(node));
                out.json(|| view::object(node));
            }
            NodeState::Down(_, disk) => out.stored(view::on_disk(disk)),
        }
    }
}

impl Pbft {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { sizing: Some(self), safe_defaults: &["quorum", "replies"], ..Capabilities::default() }
    }

    fn probes(&self) -> Probes<'_, Member> {
        Probes { progress: Some(self), ..Probes::default() }
    }
}

impl Sizing for Pbft {
    fn other_nodes(&self) -> u32 {
        self.replicas()
    }
}

impl ProgressProbe<Member> for Pbft {
    fn promise(&self) -> Promise {
        Promise::Log
    }

    fn progress(&self, nodes: &[(Peer, &Member)], _: &Scope<'_>) -> Observed {
        let replicas = nodes.iter().filter_map(|(_, member)| match member {
            Member::Replica(replica) => Some(replica),
            Member::Library(_) => None,
        });
        liveness::observe(self, replicas.collect())
    }
}
