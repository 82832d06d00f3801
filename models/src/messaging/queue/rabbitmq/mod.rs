//! The RabbitMQ preset: the mirrors, workers and store of `TaskQueue`, with RabbitMQ's connections and failure detectors.
//!
//! | file | content |
//! |---|---|
//! | `config` | the settings, and what is not modeled |
//! | `broker`, `channel`, `distribution` | the broker, its end of a client's connection, its connections to other brokers |
//! | `replica`, `fifo`, `quorum` | a broker's part of the queue, the queue's state machine, Ra's elections |
//! | `connection`, `publisher`, `consumer` | the client library, and the nodes that use it |
//! | `message`, `link` | messages, and their delivery in order |
//! | `hosted` | the preset as the broker of a topic in a service graph |
//! | `view` | node state for the player and for checks |

mod broker;
mod channel;
mod config;
mod connection;
mod consumer;
mod distribution;
mod fifo;
mod hosted;
mod link;
mod message;
mod publisher;
mod quorum;
mod replica;
mod view;

use std::sync::Arc;

use sim_core::clients::ClientConfig;
use sim_core::clients::workload::OperationKind;
use sim_core::nodes::node_enum;
use sim_core::{
    Call, ConfigError, Distribution, NodeGroup, Peer, Reply, Request, Routing, SimDuration, Terminology,
};

use crate::consensus::raft::{self, Raft, RaftConfig};
use crate::interface::capabilities::{Capabilities, ClientRules};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonQuantity, CommonSetting, Knob, Model, NodeState, StateView, Vocabulary,
};
use crate::messaging::knobs::sooner;
use crate::messaging::queue::{self, TaskQueue};
use broker::Broker;
pub use config::{ClientLibrary, HaMode, HaSyncMode, QueueType, RabbitMq};
use consumer::{Consumer, Results};
use message::{Ctx, Message, Timer};
use publisher::Publisher;

/// Configuration shared by all nodes of the cluster.
#[derive(Debug)]
pub struct NodeConfig {
    settings: RabbitMq,
    /// Configuration of the embedded Raft servers, workers and store.
    queue: Arc<queue::NodeConfig>,
}

impl NodeConfig {
    /// Sends a client on to the store or to a publisher.
    fn redirect(&self, request: &Request, ctx: &mut Ctx<'_>) {
        let is_read = request.operation.call == Call::Read;
        let node = if is_read { self.queue.store() } else { Peer::node(self.settings.first_publisher()) };
        ctx.reply(request.id, Reply::Redirect(Some(node)));
    }
}

sim_core::node_kinds! {
    /// A node of the cluster.
    pub enum Member {
        /// Stores and delivers tasks.
        Broker(Broker),
        /// Runs tasks.
        Consumer(Consumer),
        /// Stores the results of tasks.
        Results(Results),
        /// Publishes tasks.
        Publisher(Publisher),
    }
    /// Boot configuration for each kind of `Member`.
    pub enum MemberConfig;
    messages Message, timers Timer;
}

const VOCABULARIES: &[Option<Vocabulary>] = &[
    Some(Vocabulary {
        roles: &[],
        marks: &[
            "connection lost",
            "consumer cancelled",
            "consumer timeout",
            "dead letter",
            "leader deposed",
            "mirror promoted",
            "missed heartbeats",
            "node down",
            "redelivered",
            "repeated result ignored",
            "result rejected",
            "result repeated",
            "returned",
            "store silent",
            "task failed",
            "tasks discarded",
            "unroutable",
            "unsynchronised mirror promoted",
        ],
        messages: Message::KINDS,
    }),
    Some(raft::WORDS),
];
const ROLES: [&str; node_enum::count(VOCABULARIES, 0)] = node_enum::join(VOCABULARIES, 0);
const MARKS: [&str; node_enum::count(VOCABULARIES, 1)] = node_enum::join(VOCABULARIES, 1);
const MESSAGES: [&str; node_enum::count(VOCABULARIES, 2)] = node_enum::join(VOCABULARIES, 2);

impl RabbitMq {
    /// Returns the configuration of a quorum queue's Raft servers.
    fn raft(&self) -> Arc<RaftConfig> {
        // Ra's leader does not step down without a quorum, and its followers grant votes although they have a leader.
        // `quorum` decides when an election starts.
        let raft = Raft {
            election_timeout: Distribution::Fixed(SimDuration::ZERO),
            heartbeat: link::TICK,
            check_quorum: false,
            leader_stickiness: false,
            sessions: false,
            ..Raft::default()
        };
        Arc::new(RaftConfig { raft, members: (0..self.brokers).map(Peer::node).collect() })
    }
}

impl Model for RabbitMq {
    type Node = Member;
    type Invariants = ();

    const NAME: &'static str = "RabbitMq";
    const SUMMARY: &'static str = "a classic, mirrored or quorum queue of RabbitMQ and its client libraries, with their names and defaults";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[
            (CommonQuantity::LostWrites, "jobs_lost"),
            (CommonQuantity::Duplicates, "tasks_repeated"),
            (CommonQuantity::Lag, "lag_max"),
        ]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary { roles: &ROLES, marks: &MARKS, messages: &MESSAGES });
    const HOOKS: ModelHooks<Self> =
        ModelHooks { capabilities: Self::capabilities, ..built_in_hooks!(RabbitMq) };

    const SETTINGS: &'static [CommonSetting] =
        &[CommonSetting::Nodes("brokers"), CommonSetting::Retries("delivery_limit")];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn size(&self) -> Option<u32> {
        Some(self.nodes())
    }

    fn has_planned_stops(&self) -> bool {
        true
    }

    fn offers(&self, call: &Call) -> bool {
        matches!(call, Call::Enqueue(_) | Call::Read)
    }

    /// `messaging/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        vec![
            sooner("net_ticktime", self.net_ticktime),
            sooner("heartbeat", self.heartbeat),
            sooner("aten_poll_interval", self.aten_poll_interval),
            sooner("networkRecoveryInterval", self.network_recovery_interval),
        ]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        let queue = Arc::new(queue::NodeConfig {
            settings: self.task_queue(),
            brokers: self.brokers,
            raft: self.raft(),
            subscription: None,
        });
        let shared = Arc::new(NodeConfig { settings: self.clone(), queue });
        vec![
            cluster.group("n", self.brokers, MemberConfig::Broker(shared.clone())),
            cluster.group("worker", self.workers, MemberConfig::Consumer(shared.clone())),
            cluster.group("store", 1, MemberConfig::Results(shared.clone())),
            cluster.group("publisher", self.publishers, MemberConfig::Publisher(shared)),
        ]
    }

    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Vec<(Peer, i64)>> {
        view::unfinished_tasks(nodes)
    }

    fn terminology() -> Terminology {
        TaskQueue::terminology()
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => view::inspect(node, out),
            NodeState::Down(_, disk) => out.stored(queue::view::on_disk(disk)),
        }
    }
}

impl RabbitMq {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { clients: Some(self), shares_lists: true, is_on_tcp: true, ..Capabilities::default() }
    }
}

impl ClientRules for RabbitMq {
    fn check_clients(&self, _: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError> {
        let first = self.first_publisher();
        for (index, client) in clients.iter().enumerate() {
            let enqueues = client.workload.operations.iter().any(|(kind, _)| *kind == OperationKind::Enqueue);
            if enqueues
                && !matches!(client.routing, Routing::LocalFrom(node) | Routing::Node(node) if node >= first)
            {
                let reason = format!(
                    "clients enqueue at the publishers, from node {first} on; use LocalFrom({first})"
                );
                return Err(ConfigError::new(format!("clients[{index}].routing"), reason));
            }
        }
        Ok(())
    }

    fn first_local_node(&self, _: &Cluster, clients: &ClientConfig) -> u32 {
        let enqueues = clients.workload.operations.iter().any(|(kind, _)| *kind == OperationKind::Enqueue);
        if enqueues { self.first_publisher() } else { 0 }
    }
}
