//! Multi-Paxos (Lamport, "The Part-Time Parliament", 1998; "Paxos Made Simple", 2001), replicating the key-value store
//! `kit::KvStore`.
//!
//! | section of "Paxos Made Simple" | module |
//! |---|---|
//! | §2.1: the safety requirements | `invariants` |
//! | §2.2: choosing a value | `acceptor`, `proposer` |
//! | §2.3: learning a chosen value | `learner` |
//! | §2.4: progress, with and without a distinguished proposer | `proposer` |
//! | §3: a replicated state machine | `proposer`, `learner` |
//!
//! `read` implements the reads of the Raft dissertation, §6.4. The log is never compacted. `synod` is a model of §2 alone.

mod acceptor;
mod config;
mod diagram;
mod facts;
mod invariants;
mod learner;
mod liveness;
pub(crate) mod message;
mod proposer;
mod read;
mod server;
mod synod;
mod view;

use std::sync::Arc;

use sim_core::{Call, ConfigError, EpochName, Node, NodeGroup, Peer, RoleClass, Terminology};

use crate::consensus::knobs::{majorities, random_timeout};
use crate::interface::capabilities::{Probes, StartUpWait};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{Cluster, Contents, Knob, Model, NodeState, StateView, Vocabulary};
pub use config::{Bug, Paxos, Proposers, Reads};
pub use invariants::Invariants;
pub use message::{Message, Timer};
pub use server::{NodeConfig, Server};
pub use synod::Synod;

impl Model for Paxos {
    type Node = Server;
    type Invariants = Invariants;

    const NAME: &'static str = "Paxos";
    const SUMMARY: &'static str = "Multi-Paxos under a replicated key-value store (Lamport 1998, 2001)";

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["acceptor", "candidate", "leader"],
        marks: &[
            "disk failed",
            "early election",
            "election started",
            "leader elected",
            "log refused",
            "outbid",
            "retry answered",
        ],
        messages: <Server as Node>::MESSAGE_KINDS,
    });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(|server| Some(sim_core::Node::progress(server))),
        probes: Self::probes,
        start_up_wait: Self::start_up_wait,
        ..built_in_hooks!(Paxos)
    };

    fn check_settings(&self, _: &Cluster) -> Result<(), ConfigError> {
        self.check()
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    /// `consensus/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        vec![
            majorities(cluster),
            random_timeout("election_timeout", &self.election_timeout),
            Knob::scaled("heartbeat", self.heartbeat, [0.4, 2.0]),
            random_timeout("backoff", &self.backoff),
            Knob::switch("broadcast_commit"),
        ]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        cluster.alike(Arc::new(NodeConfig { settings: self.clone(), count: cluster.nodes }))
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n Server)>) -> Option<Contents> {
        view::leader_contents(nodes)
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("acceptor", RoleClass::Follower)
            .role("candidate", RoleClass::Candidate)
            .role("leader", RoleClass::Leader)
            .epoch(EpochName::Ballot)
            .election_marks(&["early election", "election started", "leader elected"])
            .label("prepare", "Prepare")
            .label("promise", "Promise")
            .label("accept", "Accept")
            .label("accepted", "Accepted")
            .label("refused", "Nack")
            .label("chosen", "Chosen")
            .label("heartbeat", "Heartbeat")
            .label("missing", "Missing")
            .label("learn", "Learn")
            .label("confirm", "Confirm")
            .label("confirmed", "Confirmed")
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

impl Paxos {
    fn probes(&self) -> Probes<'_, Server> {
        Probes { progress: Some(self), ..Probes::default() }
    }

    fn start_up_wait(&self, timer: &Timer) -> Option<StartUpWait> {
        matches!(timer, Timer::Stand).then_some(StartUpWait::Election)
    }
}
