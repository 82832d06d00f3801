//! Chain replication (van Renesse and Schneider, "Chain Replication for Supporting High Throughput and Availability",
//! OSDI'04).
//!
//! | section of the paper | module |
//! |---|---|
//! | §3: updates at the head, queries at the tail | `server` |
//! | §3.1: the Update Propagation Invariant, server failures, extending a chain | `forwarding` |
//! | §3.1: the master | `master` |
//! | §5: processing times in the paper's simulation | `config` |
//!
//! The paper assumes reliable FIFO links. Here, servers retransmit and reorder updates themselves. Each server stores
//! its log on disk and copies the whole log to a joining server. The log is never compacted.

mod config;
mod forwarding;
mod master;
pub(crate) mod message;
mod server;
mod view;

use std::sync::Arc;

use sim_core::{Call, ConfigError, EpochName, Node, NodeGroup, Peer, RoleClass, Terminology};

use super::copies::show_copies;
use crate::interface::capabilities::{Capabilities, Sizing};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonSetting, Contents, Knob, Model, NodeCount, NodeState, StateView, Vocabulary,
};
pub use config::Chain;
pub use master::Master;
pub use message::{Message, Timer};
pub use server::{NodeConfig, Server};

sim_core::node_kinds! {
    /// A node of the cluster: a chain server or the master.
    pub enum Member {
        /// A chain member or a spare.
        Server(Server),
        /// The node that reconfigures the chain.
        Master(Master),
    }
    /// Boot configuration for each kind of node.
    pub enum MemberConfig;
    messages Message, timers Timer;
}

impl Model for Chain {
    type Node = Member;
    type Invariants = ();

    const NAME: &'static str = "Chain";
    const SUMMARY: &'static str =
        "chain replication: updates at the head, queries at the tail (van Renesse & Schneider 2004)";

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["head", "middle", "tail", "single", "newcomer", "spare", "master"],
        marks: &["disk failed", "log refused", "log rewound", "server added", "server removed"],
        messages: <Member as Node>::MESSAGE_KINDS,
    });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(|node| if let Member::Server(server) = node { server.position() } else { None }),
        node_count: Some(NodeCount::SERVERS),
        capabilities: Self::capabilities,
        ..built_in_hooks!(Chain)
    };

    const SETTINGS: &'static [CommonSetting] = &[
        CommonSetting::Replicas("length"),
        CommonSetting::FollowsNodes("length", |length, [old, new]| {
            new.saturating_sub(old.saturating_sub(length)).max(1)
        }),
        CommonSetting::AtMost("length", CommonSetting::NODES),
        CommonSetting::Below("heartbeat", "timeout"),
    ];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    /// `stores/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        // The margin stays, so a shorter lease tolerates more drift.
        vec![
            Knob::scaled("timeout", self.timeout, [0.3, 0.5]),
            Knob::scaled("heartbeat", self.heartbeat, [0.25, 0.5]),
        ]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        let count = cluster.nodes.saturating_sub(1);
        let shared = Arc::new(NodeConfig { settings: self.clone(), count });
        vec![
            cluster.group("n", count, MemberConfig::Server(shared.clone())),
            cluster.group("master", 1, MemberConfig::Master(shared)),
        ]
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Contents> {
        view::tail_contents(nodes)
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("head", RoleClass::Leader)
            .role("single", RoleClass::Leader)
            .role("middle", RoleClass::Follower)
            .role("tail", RoleClass::Singleton)
            .role("master", RoleClass::Coordinator)
            .role("newcomer", RoleClass::Other)
            .role("spare", RoleClass::Other)
            .epoch(EpochName::Epoch)
            .label("forward", "Update")
            .label("ack", "Ack")
            .label("report", "Heartbeat")
            .label("order", "Configuration")
            .label("connect", "Connect")
            .label("connected", "Connected")
            .reply("ack", "forward")
            .reply("connected", "connect")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => {
                view::glance(node, out);
                if let Member::Server(server) = node
                    && server.order.all_servers().any(|member| member == server.me)
                {
                    show_copies(&server.machine, server.log.position(server.applied), out);
                }
                out.text(|| view::text(node));
                out.json(|| view::object(node));
            }
            NodeState::Down(_, disk) => out.stored(view::on_disk(disk)),
        }
    }
}

impl Chain {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { sizing: Some(self), ..Capabilities::default() }
    }
}

impl Sizing for Chain {
    fn other_nodes(&self) -> u32 {
        1
    }
}
