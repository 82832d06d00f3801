//! The ZooKeeper preset. It embeds a Zab server for the protocol's three phases, and replaces that server's election,
//! timers and retransmissions with ZooKeeper's own.

mod config;
mod connection;
mod election;
mod message;
mod peer;
mod quorum;

use std::ops::ControlFlow;
use std::sync::Arc;

use sim_core::engine::observer::Step;
use sim_core::{Call, ConfigError, Involved, Node, NodeGroup, Observer, Peer, Terminology, Violation};

use super::{NodeConfig, Zab};
use crate::consensus::knobs::majorities;
use crate::consensus::zab::Reads;
use crate::interface::capabilities::{Probes, StartUpWait, on_tcp};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};
use crate::interface::{Cluster, Contents, Knob, Model, NodeState, StateView, Vocabulary};
pub use config::ZooKeeper;
use message::Timer;
use peer::{PeerConfig, QuorumPeer};

impl Model for ZooKeeper {
    type Node = QuorumPeer;
    type Invariants = Invariants;

    const NAME: &'static str = "ZooKeeper";
    const SUMMARY: &'static str = "Apache ZooKeeper 3.8, with its setting names, defaults and timeouts";

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: super::ROLES,
        marks: &[
            "client refused",
            "disk failed",
            "early election",
            "election started",
            "follower dropped",
            "history cut",
            "leader elected",
            "leader gave up",
            "log refused",
            "quorum lost",
            "retry answered",
        ],
        messages: <QuorumPeer as Node>::MESSAGE_KINDS,
    });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(|peer| Some(sim_core::Node::progress(peer))),
        capabilities: on_tcp,
        probes: Self::probes,
        start_up_wait: Self::start_up_wait,
        ..built_in_hooks!(ZooKeeper)
    };

    fn check_settings(&self, _: &Cluster) -> Result<(), ConfigError> {
        self.check()
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    /// `consensus/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        let mut knobs = vec![majorities(cluster), Knob::new("leaderConnectDelayDuringRetryMs", [0, 10])];
        // As in `zab`.
        if self.reads != Reads::Sync {
            knobs.push(Knob::new("tickTime", [20, 5].map(|divisor| self.tick_time / divisor)));
            knobs.push(Knob::new("syncLimit", [2]));
            knobs.push(Knob::new("finalizeWait", [5, 50]));
        }
        knobs
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<PeerConfig>>> {
        let server = Arc::new(NodeConfig { settings: self.zab(), count: cluster.nodes });
        cluster.alike(Arc::new(PeerConfig { settings: self.clone(), server }))
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n QuorumPeer)>) -> Option<Contents> {
        Zab::held(nodes.map(|(peer, node)| (peer, &node.server)))
    }

    fn terminology() -> Terminology {
        Zab::terminology().label("tcp-ack", "TCP ACK").label("tcp-close", "TCP close")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => Zab::inspect(NodeState::Up(&node.server), out),
            NodeState::Down(settings, disk) => Zab::inspect(NodeState::Down(&settings.zab(), disk), out),
        }
    }
}

impl ZooKeeper {
    fn probes(&self) -> Probes<'_, QuorumPeer> {
        Probes { progress: Some(self), ..Probes::default() }
    }

    fn start_up_wait(&self, timer: &Timer) -> Option<StartUpWait> {
        matches!(timer, Timer::Poll | Timer::RoleChange | Timer::Connect).then_some(StartUpWait::Pause)
    }
}

/// Zab's invariants, checked on the embedded servers.
#[derive(Clone, Debug, Default)]
pub struct Invariants(super::Invariants);

impl Observer<QuorumPeer> for Invariants {
    const NODES_ONLY: bool = true;
    fn involved(&self) -> Option<Involved> {
        self.0.involved()
    }

    fn after(&mut self, step: &Step<'_, QuorumPeer>) -> ControlFlow<Violation> {
        let Some(node) = step.states.get(step.node) else { return ControlFlow::Continue(()) };
        self.0.compare(step.at, &node.server)
    }
}

impl ProgressProbe<QuorumPeer> for ZooKeeper {
    fn promise(&self) -> Promise {
        Promise::Log
    }

    fn progress(&self, nodes: &[(Peer, &QuorumPeer)], _: &Scope<'_>) -> Observed {
        let servers: Vec<_> = nodes.iter().map(|(peer, node)| (*peer, &node.server)).collect();
        super::liveness::observe(&servers)
    }
}
