//! Raft (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC'14; Ongaro's
//! dissertation, Stanford 2014), section by section.
//!
//! | section | in |
//! |---|---|
//! | settings, the administrator's plan | [`config`], [`admin`] |
//! | figure 2: state, messages | `node`, [`message`], [`entry`], [`log`] |
//! | §5.2, §5.4.1, D 9.6, D 4.2.3: elections | `election` |
//! | §5.3, §5.4.2, D 10.2.1: replication, commitment | `replication`, `progress`, `follower` |
//! | figure 3: the five properties | [`invariants`] |
//! | §5 persistence | `storage`, `codec`, over [`crate::wal`] |
//! | §7, D 5: snapshots | [`snapshot`] |
//! | §6, D 4: membership | [`membership`], `reconfigure`, `catch_up` |
//! | D 3.10: leadership transfer | `transfer` |
//! | §8, D 6.3, D 6.4: clients | [`crate::kit::KvStore`], `state`, `read` |
//! | servers inside nodes of other models | `hosted` |
//!
//! A number with D is of the dissertation.

pub mod admin;
mod catch_up;
mod codec;
pub mod config;
mod election;
pub mod entry;
mod follower;
mod held;
pub(crate) mod hosted;
pub mod invariants;
pub mod lease;
pub mod log;
pub mod machine;
pub mod membership;
pub mod message;
mod node;
mod numbers;
mod progress;
mod read;
mod reconfigure;
mod replication;
pub mod snapshot;
mod state;
mod storage;
mod stored;
mod transfer;
mod view;

use std::ops::ControlFlow;
use std::sync::Arc;

use sim_core::lists::CollectVec as _;
use sim_core::node::Node;
use sim_core::peer::Peer;
use sim_core::record::Violation;
use sim_core::terminology::{EpochName, RoleClass, Terminology};
use sim_core::time::Time;
use sim_core::value::Call;
use sim_core::world::{NodeGroup, World};

pub use self::admin::{Action, Admin, Scheme};
pub use self::config::{Bug, Persistence, Quorums, Raft, Reads, Snapshots};
pub use self::invariants::Invariants;
pub use self::node::{RaftConfig, RaftNode, Role};

use crate::model::{Cluster, Held, Loop, Model, NodeState, StateView, Words};

/// Role, mark and message names that Raft servers emit.
pub(crate) const WORDS: Words = Words {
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

fn go_on(
    world: &mut World<RaftNode>,
    until: Time,
    invariants: Option<&mut Invariants>,
) -> ControlFlow<Violation> {
    match invariants {
        Some(own) => world.run(until, own),
        None => world.run(until, &mut ()),
    }
}

impl Model for Raft {
    type Node = RaftNode;
    type Invariants = Invariants;

    const NAME: &'static str = "Raft";
    const SUMMARY: &'static str =
        "Raft consensus under a replicated key-value store (Ongaro & Ousterhout 2014)";
    const FAST: Option<Loop<Raft>> = Some(go_on);

    const WORDS: Option<Words> = Some(WORDS);

    fn validate(&self, cluster: &Cluster) -> Result<(), (String, String)> {
        self.check(cluster.nodes)
    }

    /// Estimates memory use, which is quadratic because each server stores the member list.
    fn memory(&self, cluster: &Cluster) -> u64 {
        cluster.squared(4)
    }

    fn doubtful(&self) -> Option<(&'static str, String)> {
        let patience = self.election_timeout.least();
        (self.heartbeat >= patience).then(|| {
            let why = format!(
                "{} is not below the shortest election_timeout, {patience}: servers will start elections while the leader is healthy",
                self.heartbeat
            );
            ("heartbeat", why)
        })
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<<RaftNode as Node>::Config>> {
        let members = (0..cluster.nodes).map(Peer::node).collect_vec();
        cluster.alike(Arc::new(RaftConfig { raft: self.clone(), members }))
    }

    fn invariants(&self, _cluster: &Cluster) -> Invariants {
        Invariants::new()
    }

    fn terminology() -> Terminology {
        Terminology::new()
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
            .reply("pre-vote reply", "pre-vote")
            .reply("vote reply", "vote")
            .reply("append reply", "append")
            .reply("snapshot reply", "snapshot")
            .reply("read index reply", "read index")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => {
                node.glance(out);
                if let Some(moment) = out.moment() {
                    out.text(|| node.view(moment));
                    out.json(|| node.view_json(moment));
                }
            }
            NodeState::Down(raft, disk) => {
                if let Some(stored) = stored::stored(raft, disk) {
                    out.stored(stored);
                }
            }
        }
    }

    crate::frozen::views::deprecated_views!();

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n RaftNode)>) -> Option<Held> {
        held::held(&nodes.map(|(_, node)| node).collect_vec())
    }
}
