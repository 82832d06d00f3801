//! A key-value store on [`openraft`], which is unmodified and runs on the real tokio. Its log is a file on Squall's
//! disk, and its RPCs are Squall's messages.
//!
//! The members are fixed, and the log is never compacted.

mod log;
mod machine;
mod network;

use std::collections::BTreeSet;
use std::sync::Arc;

use openraft::async_runtime::WatchReceiver as _;
use openraft::{Config, EmptyNode, ReadPolicy, ServerState, SnapshotPolicy};
use serde::{Deserialize, Serialize};
use squall::prelude::{Call, Cluster, Describe, Knob, Operation, Peer, Reply, SimDuration, Value};
use squall::sim_core::{self, types::describe::Shape};
use squall_tokio::{Node, Service};

use log::Log;
use machine::Machine;
use network::{Message, Network, Response};

openraft::declare_raft_types!(pub Types: D = Operation, R = Value, Node = EmptyNode);
type Raft = openraft::Raft<Types, Machine>;

/// A key-value store on openraft.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct OpenraftKv {
    /// The time between a leader's heartbeats. The election timeout is three to six times as long.
    pub heartbeat_interval: SimDuration,
    /// Deliberate bug in the code around openraft. Default: none.
    #[serde(default)]
    pub bug: Option<Bug>,
}

/// A mistake that an application of openraft can make.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Bug {
    /// The log calls openraft's flush callback before its sync has completed.
    FlushesEarly,
    /// A leader answers reads from its own store, without confirming that it is still the leader.
    ReadsLocally,
    /// A leader unwraps the result of a write, which is an error if it has lost its office meanwhile.
    Unwraps,
}

impl Service for OpenraftKv {
    const NAME: &'static str = "OpenraftKv";
    const SUMMARY: &'static str = "a key-value store on openraft";
    const SETTINGS: Shape = Self::SHAPE;
    type Message = Message;
    type Response = Response;

    async fn run(self, node: Node<Self>) -> squall_tokio::Result {
        let heartbeat_ms = self.heartbeat_interval.as_ms_f64() as u64;
        let config = Config {
            heartbeat_interval: heartbeat_ms,
            election_timeout_min: 3 * heartbeat_ms,
            election_timeout_max: 6 * heartbeat_ms,
            // The store is in memory, so a leader that restarts and stays in office would serve stale reads.
            enable_leader_restore: Some(false),
            snapshot_policy: SnapshotPolicy::Never,
            ..Config::default()
        };
        let (log, machine) = (Log::open(self.bug == Some(Bug::FlushesEarly)).await?, Machine::default());
        let id = node.me().index() as u64;
        let raft =
            Raft::new(id, Arc::new(config.validate()?), Network(node.clone()), log, machine.clone()).await?;
        network::serve(&node, &raft);
        if id == 0 && !raft.is_initialized().await? {
            // This fails if a leader's message comes first.
            let _ = raft.initialize((0..node.peers().len() as u64).collect::<BTreeSet<_>>()).await;
        }
        let mut metrics = raft.server_metrics();
        node.serve_clients(move |request| {
            execute(request.operation, raft.clone(), machine.clone(), self.bug)
        });
        loop {
            metrics.changed().await.map_err(|_| "openraft has stopped")?;
            let (state, term) = {
                let metrics = metrics.borrow_and_update();
                (metrics.state, metrics.vote.leader_id.term)
            };
            node.status(role(state), term);
        }
    }

    fn offers(&self, call: &Call) -> bool {
        matches!(call, Call::Read | Call::Write(_) | Call::Cas { .. })
    }

    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        vec![Knob::new("heartbeat_interval", ["20ms", "100ms"]), Knob::nodes([3, 5])]
    }
}

async fn execute(operation: Operation, raft: Raft, machine: Machine, bug: Option<Bug>) -> Reply {
    let metrics = raft.server_metrics().borrow_watched().clone();
    if metrics.state != ServerState::Leader {
        return Reply::Redirect(metrics.current_leader.map(|id| Peer::node(id as u32)));
    }
    if operation.call == Call::Read {
        let is_current =
            bug == Some(Bug::ReadsLocally) || raft.ensure_linearizable(ReadPolicy::ReadIndex).await.is_ok();
        return if is_current { Reply::value(machine.read(operation.key)) } else { Reply::Rejected };
    }
    match raft.client_write(operation).await {
        written if bug == Some(Bug::Unwraps) => Reply::value(written.expect("this node is the leader").data),
        Ok(written) => Reply::value(written.data),
        // Another leader may still commit the entry.
        Err(_) => Reply::Reset,
    }
}

fn role(state: ServerState) -> &'static str {
    match state {
        ServerState::Leader => "leader",
        ServerState::Candidate => "candidate",
        _ => "follower",
    }
}
