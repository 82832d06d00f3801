//! The Raft consensus algorithm (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX
//! ATC'14; Ongaro's dissertation, Stanford 2014).
//!
//! | section | module |
//! |---|---|
//! | settings, admin commands | `config`, `membership::admin` |
//! | figure 2: state, messages | `node`, `message`, `log` |
//! | §5.2, §5.4.1, dissertation §9.6 and §4.2.3: elections | `election` |
//! | §5.3, §5.4.2, dissertation §10.2.1: replication, commitment | `replication`, `progress`, `follower` |
//! | figure 3: the five safety properties | `invariants` |
//! | §5.6: the progress that Raft promises | `liveness` |
//! | §5: persistence | `storage`, over `kit::wal` |
//! | §7, dissertation §5: snapshots | `snapshot` |
//! | §6, dissertation §4: membership changes | `membership` |
//! | dissertation §3.10: leadership transfer | `election::transfer` |
//! | §8, dissertation §6.3 and §6.4: clients | `kit::KvStore`, `lazy_apply`, `read` |
//! | Raft servers embedded in the nodes of other models | `embedded` |
//! | the preset for etcd | `etcd` |

mod committed_state;
pub(crate) mod config;
mod election;
pub(crate) mod embedded;
mod etcd;
mod follower;
pub mod invariants;
mod lazy_apply;
mod liveness;
pub(crate) mod log;
pub(crate) mod membership;
pub mod message;
pub(crate) mod node;
mod progress;
pub(crate) mod read;
mod replication;
pub(crate) mod snapshot;
mod storage;
pub(crate) mod types;
mod view;

use std::sync::Arc;

use sim_core::faults::Fault;
use sim_core::{Call, ConfigError, EpochName, Node, NodeGroup, Peer, RoleClass, SimDuration, Terminology};

pub use config::{Bug, Persistence, Quorums, Raft, Reads, Snapshots};
pub use etcd::Etcd;
pub use invariants::Invariants;
pub use membership::admin::{Action, Admin, MembershipChange};
pub use node::{RaftConfig, RaftNode, Role};

use crate::consensus::knobs::{majorities, random_timeout};
use crate::interface::capabilities::{Capabilities, FaultWarnings, Probes, StartUpWait};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{Cluster, CommonSetting, Contents, Knob, Model, NodeState, StateView, Vocabulary};
use message::Timer;

/// Role, mark and message names that Raft servers emit.
pub(crate) const WORDS: Vocabulary = Vocabulary {
    roles: &["follower", "pre-candidate", "candidate", "leader"],
    marks: &[
        "pre-vote started",
        "election started",
        "leader elected",
        "vote disregarded",
        "quorum lost",
        "stepped down",
        "log truncated",
        "log repaired",
        "log refused",
        "disk failed",
        "snapshot unreadable",
        "retry answered",
        "read under lease",
        "membership changed",
        "change refused",
        "change given up",
        "leader removed",
        "snapshot taken",
        "snapshot sent",
        "snapshot begun",
        "snapshot installed",
        "transfer started",
        "transfer taken",
        "transfer given up",
        "transfer refused",
        "priority yielded",
        "early election",
        "small batch",
    ],
    messages: <RaftNode as Node>::MESSAGE_KINDS,
};

/// Declares the request that each of Raft's replies answers, also for a model that embeds Raft.
pub(crate) fn with_replies(terminology: Terminology) -> Terminology {
    terminology
        .reply("pre-vote reply", "pre-vote")
        .reply("vote reply", "vote")
        .reply("append reply", "append")
        .reply("snapshot reply", "snapshot")
        .reply("read index reply", "read index")
}

impl Model for Raft {
    type Node = RaftNode;
    type Invariants = Invariants;

    const NAME: &'static str = "Raft";
    const SUMMARY: &'static str =
        "Raft consensus under a replicated key-value store (Ongaro & Ousterhout 2014)";

    const WORDS: Option<Vocabulary> = Some(WORDS);
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(RaftNode::position),
        // The page's engine has no loop for each model, but it judges many seeds of Raft.
        #[cfg(target_family = "wasm")]
        fast_loop: Some(|world, until, invariants| match invariants {
            Some(observer) => world.run(until, observer),
            None => world.run(until, &mut ()),
        }),
        capabilities: Self::capabilities,
        probes: Self::probes,
        start_up_wait: Self::start_up_wait,
        ..built_in_hooks!(Raft)
    };

    const SETTINGS: &'static [CommonSetting] = &[CommonSetting::AtMost("voters", CommonSetting::NODES)];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    /// Estimates memory use, which is quadratic because each server stores the member list.
    fn memory(&self, cluster: &Cluster) -> u64 {
        cluster.squared(4)
    }

    fn doubtful(&self) -> Option<(&'static str, String)> {
        let min_timeout = self.election_timeout.least();
        (self.heartbeat >= min_timeout).then(|| {
            let reason = format!(
                "{} is not below the shortest election_timeout, {min_timeout}: servers will start elections while the leader is healthy",
                self.heartbeat
            );
            ("heartbeat", reason)
        })
    }

    /// `consensus/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        let mut knobs = vec![
            majorities(cluster),
            // A lease follows the shortest election timeout, so it stays safe.
            random_timeout("election_timeout", &self.election_timeout),
            Knob::scaled("heartbeat", self.heartbeat, [0.4, 2.0]),
            Knob::new("batch_entries_max", [1, 2, 8]),
            Knob::new("in_flight_max", [1, 2, 64]),
            Knob::new("batch_window", [SimDuration::ZERO, SimDuration::ms(2), SimDuration::ms(20)]),
        ];
        // Validation keeps `leader_stickiness` on under leases.
        knobs.extend(
            ["pre_vote", "check_quorum", "leader_stickiness", "no_op", "parallel_vote"].map(Knob::switch),
        );
        if self.snapshots.is_some() {
            knobs.extend([
                Knob::new("snapshots.every_entries", [2, 5, 20]),
                Knob::new("snapshots.keep_entries", [0, 3]),
                Knob::new("snapshots.chunk_bytes", [256, 65_536]),
            ]);
        }
        knobs
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<<RaftNode as Node>::Config>> {
        let members: Vec<_> = (0..cluster.nodes).map(Peer::node).collect();
        cluster.alike(Arc::new(RaftConfig { raft: self.clone(), members }))
    }

    fn invariants(&self, _cluster: &Cluster) -> Invariants {
        Invariants::new()
    }

    fn terminology() -> Terminology {
        with_replies(Terminology::new())
            .role("follower", RoleClass::Follower)
            .role("pre-candidate", RoleClass::PreCandidate)
            .role("candidate", RoleClass::Candidate)
            .role("leader", RoleClass::Leader)
            .epoch(EpochName::Term)
            .election_marks(&["pre-vote started", "early election", "election started", "leader elected"])
            .label("pre-vote", "PreVote")
            .label("pre-vote reply", "PreVote reply")
            .label("vote", "RequestVote")
            .label("vote reply", "RequestVote reply")
            .label("append", "AppendEntries")
            .label("heartbeat", "AppendEntries (heartbeat)")
            .label("append reply", "AppendEntries reply")
            .label("snapshot", "InstallSnapshot")
            .label("snapshot reply", "InstallSnapshot reply")
            .label("timeout now", "TimeoutNow")
            .label("read index", "ReadIndex")
            .label("read index reply", "ReadIndex reply")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => {
                node.show(out);
                node.show_control(out);
            }
            NodeState::Down(raft, disk) => {
                if let Some(stored) = view::disk::stored(raft, disk) {
                    out.stored(stored);
                }
            }
        }
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n RaftNode)>) -> Option<Contents> {
        committed_state::committed_state(&nodes.map(|(_, node)| node).collect::<Vec<_>>())
    }
}

impl Raft {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { faults: Some(self), has_no_own_work: true, ..Capabilities::default() }
    }

    fn probes(&self) -> Probes<'_, RaftNode> {
        Probes { progress: Some(self), ..Probes::default() }
    }

    fn start_up_wait(&self, timer: &Timer) -> Option<StartUpWait> {
        (self.initial_leader.is_none() && matches!(timer, Timer::Election)).then_some(StartUpWait::Election)
    }
}

impl FaultWarnings for Raft {
    fn warning(&self, cluster: &Cluster, fault: &Fault) -> Option<String> {
        let Fault::SlowDisk { factor } = fault else { return None };
        let sync = cluster.disk.sync.mean()?.times(*factor);
        (cluster.nodes > 1 && sync >= self.mean_election_timeout()).then(|| {
            format!(
                "a sync takes {sync}, but a Raft leader still sends heartbeats and keeps its role. etcd would replace it: use `model: Etcd()`"
            )
        })
    }
}
