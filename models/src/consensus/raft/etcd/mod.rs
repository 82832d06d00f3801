//! The preset `Etcd`. Each member drives a [`RaftNode`] as etcd's server drives its Raft library.
//!
//! | part | module |
//! |---|---|
//! | flags, sources and limits | `config` |
//! | state and inputs | `node`, `message` |
//! | timers and elections | `ticks` |
//! | fsyncs, and the output that waits for them | `ready` |
//! | requests | `writes`, `reads`, `backend` |
//! | planned stops | `stop` |

mod backend;
mod config;
mod message;
mod node;
mod reads;
mod ready;
mod stop;
mod ticks;
mod writes;

use std::ops::ControlFlow;
use std::sync::Arc;

use sim_core::engine::observer::Step;
use sim_core::{
    Call, ConfigError, Involved, Node, NodeGroup, Observer, Peer, SimDuration, Terminology, Violation,
};

pub use config::Etcd;
use node::{Member, MemberConfig};

use super::invariants::{Invariants, ServerStep};
use super::{Raft, RaftConfig, RaftNode, WORDS};
use crate::consensus::knobs::majorities;
use crate::interface::capabilities::{Probes, StartUpWait, on_tcp};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};
use crate::interface::{Cluster, Contents, Knob, Model, NodeState, StateView, Vocabulary};
use crate::kit::KvStore;
use message::Timer;

/// The marks that a member has beside Raft's.
const MARKS: &[&str] = &["request timed out", "read failed", "proposal dropped"];

/// Checks Raft's safety properties on the members' Raft servers.
#[derive(Debug, Default)]
pub struct MemberInvariants(Invariants);

impl Observer<Member> for MemberInvariants {
    const NODES_ONLY: bool = true;
    fn involved(&self) -> Option<Involved> {
        Observer::<RaftNode>::involved(&self.0)
    }

    fn after(&mut self, step: &Step<'_, Member>) -> ControlFlow<Violation> {
        let server = |peer| step.states.get(peer).map(|member| &member.raft);
        let Some(state) = server(step.node) else { return ControlFlow::Continue(()) };
        let now = ServerStep { at: step.at, node: step.node, state };
        self.0.check_step(&now, step.states.boots(step.node), server)
    }
}

impl Model for Etcd {
    type Node = Member;
    type Invariants = MemberInvariants;

    const NAME: &'static str = "Etcd";
    const SUMMARY: &'static str = "Raft as etcd 3.4 runs it, with the names and defaults of its flags";

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: WORDS.roles,
        marks: &joined::<{ WORDS.marks.len() + MARKS.len() }>(WORDS.marks, MARKS),
        messages: Member::MESSAGE_KINDS,
    });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(|member| member.raft.position()),
        capabilities: on_tcp,
        probes: Self::probes,
        start_up_wait: Self::start_up_wait,
        ..built_in_hooks!(Etcd)
    };

    fn check_settings(&self, _: &Cluster) -> Result<(), ConfigError> {
        self.check()
    }

    /// Each member stores the member list and the age of each connection, and all connect at the start.
    fn memory(&self, cluster: &Cluster) -> u64 {
        cluster.squared(128)
    }

    /// `consensus/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        vec![
            majorities(cluster),
            Knob::new("election_timeout", [self.heartbeat_interval.saturating_mul(5)]),
            Knob::new("heartbeat_interval", [self.heartbeat_interval.div_ceil(2)]),
            Knob::new("backend_batch_interval", [SimDuration::ms(10), SimDuration::secs(1)]),
            Knob::switch("pre_vote"),
            Knob::switch("initial_election_tick_advance"),
        ]
    }

    fn offers(&self, call: &Call) -> bool {
        KvStore::offers(call)
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        let members = (0..cluster.nodes).map(Peer::node).collect();
        let raft = Arc::new(RaftConfig { raft: self.raft(), members });
        cluster.alike(MemberConfig { etcd: self.clone(), raft })
    }

    fn terminology() -> Terminology {
        Raft::terminology().label("proposal", "MsgProp")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(member) => member.raft.show(out),
            NodeState::Down(etcd, disk) => Raft::inspect(NodeState::Down(&etcd.raft(), disk), out),
        }
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Contents> {
        Raft::held(nodes.map(|(peer, member)| (peer, &member.raft)))
    }
}

impl Etcd {
    fn probes(&self) -> Probes<'_, Member> {
        Probes { progress: Some(self), ..Probes::default() }
    }

    fn start_up_wait(&self, timer: &Timer) -> Option<StartUpWait> {
        matches!(timer, Timer::Tick).then_some(StartUpWait::Election)
    }
}

/// Concatenates two lists of names, which have `N` names together.
const fn joined<const N: usize>(first: &[&'static str], second: &[&'static str]) -> [&'static str; N] {
    let mut names = [""; N];
    let (front, back) = names.split_at_mut(first.len());
    front.copy_from_slice(first);
    back.copy_from_slice(second);
    names
}

impl ProgressProbe<Member> for Etcd {
    fn promise(&self) -> Promise {
        Promise::Log
    }

    fn progress(&self, nodes: &[(Peer, &Member)], scope: &Scope<'_>) -> Observed {
        let servers: Vec<_> = nodes.iter().map(|(peer, member)| (*peer, &member.raft)).collect();
        super::liveness::observe(&servers, scope)
    }
}
