//! Zab, ZooKeeper's atomic broadcast protocol, replicating the key-value store `kit::KvStore`.
//!
//! Source: Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems", DSN'11.
//!
//! | part | module |
//! |---|---|
//! | agreement and total order | `invariants` |
//! | phase 1, discovery, and phase 2, synchronisation | `recovery` |
//! | phase 3, broadcast | `broadcast` |
//!
//! `election` elects the leader and `server` handles client requests, both as in ZooKeeper. A transaction's zxid is its
//! epoch and its index in the whole history. ZooKeeper counts from the start of the epoch, which gives the same order.
//! The history is never compacted, so there are no snapshots. `zookeeper` is the preset with ZooKeeper's own timers.

mod broadcast;
mod config;
mod election;
mod facts;
mod invariants;
mod liveness;
pub(crate) mod message;
mod recovery;
mod server;
mod view;
mod zookeeper;

use std::sync::Arc;

use sim_core::{Call, ConfigError, EpochName, Node, NodeGroup, Peer, RoleClass, Terminology};

use crate::consensus::knobs::majorities;
use crate::interface::capabilities::{Probes, StartUpWait};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{Cluster, Contents, Knob, Model, NodeState, StateView, Vocabulary};
pub use config::{Reads, Zab};
pub use invariants::Invariants;
pub use message::{Message, Timer};
pub use server::{NodeConfig, Server};
pub use zookeeper::ZooKeeper;

const ROLES: &[&str] = &["looking", "follower", "candidate", "leader"];

impl Model for Zab {
    type Node = Server;
    type Invariants = Invariants;

    const NAME: &'static str = "Zab";
    const SUMMARY: &'static str =
        "ZooKeeper's atomic broadcast under a replicated key-value store (Junqueira, Reed & Serafini 2011)";

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: ROLES,
        marks: &[
            "disk failed",
            "early election",
            "election started",
            "history cut",
            "leader elected",
            "leader gave up",
            "log refused",
            "retry answered",
        ],
        messages: <Server as Node>::MESSAGE_KINDS,
    });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(|server| Some(sim_core::Node::progress(server))),
        probes: Self::probes,
        start_up_wait: Self::start_up_wait,
        ..built_in_hooks!(Zab)
    };

    fn check_settings(&self, _: &Cluster) -> Result<(), ConfigError> {
        self.check()
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    /// `consensus/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        let mut knobs = vec![majorities(cluster), Knob::scaled("heartbeat", self.heartbeat, [0.4])];
        // A read after `sync` is fresh only if a deposed leader times out before the next one is elected.
        if self.reads != Reads::Sync {
            knobs.push(Knob::scaled("timeout", self.timeout, [0.5, 2.0]));
            knobs.push(Knob::scaled("election_wait", self.election_wait, [0.02, 0.25]));
        }
        knobs
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        cluster.alike(Arc::new(NodeConfig { settings: self.clone(), count: cluster.nodes }))
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n Server)>) -> Option<Contents> {
        view::contents(nodes)
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("looking", RoleClass::Electing)
            .role("follower", RoleClass::Follower)
            .role("candidate", RoleClass::Candidate)
            .role("leader", RoleClass::Leader)
            .epoch(EpochName::Epoch)
            .election_marks(&["early election", "election started", "leader elected"])
            .label("cepoch", "CEPOCH")
            .label("new-epoch", "NEWEPOCH")
            .label("ack-epoch", "ACK-E")
            .label("new-leader", "NEWLEADER")
            .label("propose", "PROPOSE")
            .label("ack", "ACK")
            .label("commit", "COMMIT")
            .label("vote", "VOTE")
            .label("ping", "PING")
            .label("pong", "PING reply")
            .label("forward", "REQUEST")
            .label("sync", "SYNC")
            .label("synced", "SYNC reply")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => {
                view::glance(node, out);
                if out.wants_facts() {
                    facts::show(node, out);
                }
                out.text(|| view::text(node));
                out.json(|| view::object(node));
            }
            NodeState::Down(_, disk) => out.stored(view::on_disk(disk)),
        }
    }
}

impl Zab {
    fn probes(&self) -> Probes<'_, Server> {
        Probes { progress: Some(self), ..Probes::default() }
    }

    fn start_up_wait(&self, timer: &Timer) -> Option<StartUpWait> {
        matches!(timer, Timer::Elected | Timer::Beat).then_some(StartUpWait::Pause)
    }
}
