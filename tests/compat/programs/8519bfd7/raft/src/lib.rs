//! A key-value store on TiKV's [`raft`] crate, which is unmodified. That crate does no I/O: the application ticks it,
//! stores its log and sends its messages. Here Squall provides the clock, the disk and the network.
//!
//! The members are fixed, and the log is never compacted.

mod server;
mod storage;
mod view;
mod wire;

use serde::{Deserialize, Serialize};
use squall::models::KvStore;
use squall::prelude::*;

use server::Server;

/// A key-value store on TiKV's raft crate. All settings but `tick` and `bug` are those of `raft::Config`.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(default, deny_unknown_fields)]
pub struct RaftKv {
    /// Time between two ticks of the logical clock. Default: 15ms.
    pub tick: SimDuration,
    /// Minimum election timeout in ticks. The maximum is twice as long. Default: 10.
    pub election_tick: u16,
    /// Ticks between a leader's heartbeats. Default: 3.
    pub heartbeat_tick: u16,
    /// Whether a server asks for support before it starts an election. Default: false.
    pub pre_vote: bool,
    /// Whether a leader steps down when it has not heard from a majority for an election timeout. Default: false.
    pub check_quorum: bool,
    /// Maximum bytes of entries in a message. With 0, a message has one entry. Default: 1048576.
    pub max_size_per_msg: u64,
    /// Maximum number of unacknowledged appends to a follower. Default: 256.
    pub max_inflight_msgs: u16,
    /// Deliberate bug in the code around the raft crate. Default: none.
    pub bug: Option<Bug>,
}

/// A mistake that an application of the raft crate can make.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Bug {
    /// A server treats its writes as durable before their sync has completed.
    AcknowledgesBeforeSync,
    /// A server does not write its term, vote and commit index to disk.
    SkipsHardState,
    /// A leader answers reads from its own store, without confirming that it is still the leader.
    ReadsLocally,
}

impl Default for RaftKv {
    fn default() -> RaftKv {
        RaftKv {
            tick: SimDuration::ms(15),
            election_tick: 10,
            heartbeat_tick: 3,
            pre_vote: false,
            check_quorum: false,
            max_size_per_msg: 1 << 20,
            max_inflight_msgs: 256,
            bug: None,
        }
    }
}

impl RaftKv {
    fn raft_config(&self, id: u64) -> raft::Config {
        raft::Config {
            election_tick: self.election_tick.into(),
            heartbeat_tick: self.heartbeat_tick.into(),
            pre_vote: self.pre_vote,
            check_quorum: self.check_quorum,
            max_size_per_msg: self.max_size_per_msg,
            max_inflight_msgs: self.max_inflight_msgs.into(),
            ..raft::Config::new(id)
        }
    }
}

impl Model for RaftKv {
    type Node = Server;
    type Invariants = ();

    const NAME: &'static str = "RaftKv";
    const SUMMARY: &'static str = "a key-value store on TiKV's raft crate";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<(u32, RaftKv)>> {
        cluster.alike((cluster.nodes, self.clone()))
    }

    fn check_settings(&self, _: &Cluster) -> Result<(), ConfigError> {
        let (path, rule) = if self.tick == SimDuration::ZERO {
            ("tick", "must be longer than 0".into())
        } else if self.heartbeat_tick == 0 {
            ("heartbeat_tick", "must be at least 1".into())
        } else if self.election_tick <= self.heartbeat_tick {
            ("election_tick", format!("must exceed heartbeat_tick, which is {}", self.heartbeat_tick))
        } else if self.max_inflight_msgs == 0 {
            ("max_inflight_msgs", "must be at least 1".into())
        } else {
            return Ok(());
        };
        Err(ConfigError { path: path.into(), message: format!("{path} {rule}") })
    }

    /// Raft's safety depends on none of these, because reads use no lease.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        vec![
            Knob::scaled("tick", self.tick, [0.3, 2.0]),
            Knob::switch("pre_vote"),
            Knob::switch("check_quorum"),
            Knob::new("max_size_per_msg", [0]),
            Knob::new("max_inflight_msgs", [1, 4]),
            Knob::nodes([3, 5]),
        ]
    }

    fn offers(&self, call: &Call) -> bool {
        KvStore::offers(call)
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("pre-candidate", RoleClass::PreCandidate)
            .epoch(EpochName::Term)
            .reply("MsgRequestPreVoteResponse", "MsgRequestPreVote")
            .reply("MsgRequestVoteResponse", "MsgRequestVote")
            .reply("MsgAppendResponse", "MsgAppend")
            .reply("MsgHeartbeatResponse", "MsgHeartbeat")
    }

    fn inspect(state: NodeState<'_, RaftKv>, view: &mut StateView<'_>) {
        match state {
            NodeState::Up(server) => view::running(server, view),
            NodeState::Down(_, disk) => view::stored(disk, view),
            _ => {}
        }
    }
}
