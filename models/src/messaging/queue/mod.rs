//! A task queue with the guarantees of RabbitMQ and Amazon SQS: acknowledgements, prefetch, visibility timeouts,
//! redelivery, dead letters and replication.
//!
//! | file | content |
//! |---|---|
//! | `config` | the settings |
//! | `task` | tasks, and the changes that all replicas apply |
//! | `broker` | the broker node, which serves publishers and workers |
//! | `dispatch` | the leader's state of ready, hidden and in-flight tasks |
//! | `mirror` | classic mirrored queues; quorum queues embed a [`crate::consensus::raft`] server |
//! | `worker`, `store` | the nodes that run tasks and store the results |
//! | `hosted` | the queue as the broker of a topic in a service graph |
//! | `backlog` | tasks still unfinished at the end of a run |
//! | `view` | node state as text and JSON |
//! | `rabbitmq` | the preset [`rabbitmq::RabbitMq`] |
//!
//! Sources: RabbitMQ's guides on acknowledgements and confirms, quorum queues (4.3), priorities, heartbeats and classic
//! queue mirroring (3.13); the developer guide of Amazon SQS on visibility timeouts, dead-letter queues and delay
//! queues.
//!
//! The model has one queue. Exchanges, task expiry, streams and SQS FIFO queues are not modelled. Lost messages are
//! retransmitted, as with TCP.

mod backlog;
mod broker;
mod config;
pub(crate) mod dispatch;
mod hosted;
pub(crate) mod message;
pub(crate) mod mirror;
pub mod rabbitmq;
mod store;
pub(crate) mod task;
mod view;
mod worker;

use std::sync::Arc;

use sim_core::nodes::node_enum;
use sim_core::policy::backoff::Backoff;
use sim_core::{Call, ConfigError, EpochName, FileId, NodeGroup, Peer, Terminology, Value};

use crate::consensus::raft::{self, RaftConfig};
use crate::interface::capabilities::{Capabilities, Sizing};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonQuantity, CommonSetting, Knob, Model, NodeCount, NodeState, StateView, Vocabulary,
};
use crate::messaging::knobs::SOONER;
pub use broker::Broker;
pub use config::{Acknowledge, Promote, Queue, TaskQueue};
pub use message::{Message, Timer};
pub use store::Store;
use task::Task;
pub use worker::Worker;

/// Configuration shared by all nodes of the cluster.
#[derive(Debug)]
pub struct NodeConfig {
    /// Task queue settings from the scenario.
    pub settings: TaskQueue,
    /// Number of brokers, which are the first nodes of the cluster. The workers follow them, and then the store.
    pub brokers: u32,
    /// Settings of the Raft servers embedded in a quorum queue's brokers.
    raft: Arc<RaftConfig>,
    /// `Some` if the queue is a subscription of a topic in a service graph.
    subscription: Option<HostedQueue>,
}

/// The position of a queue among those that share their brokers.
#[derive(Clone, Copy, Debug)]
struct HostedQueue {
    index: u16,
    first_worker: u32,
    /// The subscription's backoff.
    backoff: Backoff,
}

impl NodeConfig {
    fn workers(&self) -> impl Iterator<Item = Peer> + use<> {
        let first = self.subscription.map_or(self.brokers, |queue| queue.first_worker);
        (first..first + self.settings.workers).map(Peer::node)
    }

    /// Returns the files of this queue on a broker's disk.
    fn files(&self) -> [FileId; 2] {
        let first = 2 * self.subscription.map_or(0, |queue| FileId::from(queue.index));
        [first, first + 1]
    }

    /// Returns the content of a delivery. A consumer in a service graph also receives the number of earlier deliveries:
    /// the committed count, or `returns` if the leader knows of more.
    fn payload(&self, task: &Task, returns: u32) -> Value {
        match self.subscription {
            Some(_) => Value::List(vec![task.value.clone(), Value::Int(task.returns.max(returns).into())]),
            None => task.value.clone(),
        }
    }

    fn store(&self) -> Peer {
        Peer::node(self.brokers + self.settings.workers)
    }
}

sim_core::node_kinds! {
    /// A node of the cluster.
    pub enum Member {
        /// Stores and delivers tasks.
        Broker(Broker),
        /// Runs tasks.
        Worker(Worker),
        /// Stores the results of tasks.
        Store(Store),
    }
    /// Boot configuration for each kind of `Member`.
    pub enum MemberConfig;
    messages Message, timers Timer;
}

/// Names of the node roles, marks (named events in a run's record) and message kinds, for the queue and for its
/// embedded Raft servers.
const VOCABULARIES: &[Option<Vocabulary>] = &[
    Some(Vocabulary {
        roles: &[],
        marks: &[
            "dead letter",
            "leader deposed",
            "mirror promoted",
            "redelivered",
            "repeated result ignored",
            "result rejected",
            "result repeated",
            "returned",
            "store silent",
            "task failed",
            "tasks discarded",
            "unsynchronised mirror promoted",
            "visibility timeout",
            "worker gone",
        ],
        messages: Message::KINDS,
    }),
    Some(raft::WORDS),
];
const ROLES: [&str; node_enum::count(VOCABULARIES, 0)] = node_enum::join(VOCABULARIES, 0);
const MARKS: [&str; node_enum::count(VOCABULARIES, 1)] = node_enum::join(VOCABULARIES, 1);
const MESSAGES: [&str; node_enum::count(VOCABULARIES, 2)] = node_enum::join(VOCABULARIES, 2);

impl Model for TaskQueue {
    type Node = Member;
    type Invariants = ();

    const NAME: &'static str = "TaskQueue";
    const SUMMARY: &'static str = "a queue of tasks with workers: acknowledgements, prefetch, visibility timeouts, mirrors or a quorum (RabbitMQ, SQS)";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[
            (CommonQuantity::LostWrites, "jobs_lost"),
            (CommonQuantity::Duplicates, "tasks_repeated"),
            (CommonQuantity::Lag, "lag_max"),
        ]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary { roles: &ROLES, marks: &MARKS, messages: &MESSAGES });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        node_count: Some(NodeCount::BROKERS),
        capabilities: Self::capabilities,
        ..built_in_hooks!(TaskQueue)
    };

    const SETTINGS: &'static [CommonSetting] = &[CommonSetting::Attempts("attempts")];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        matches!(call, Call::Enqueue(_) | Call::Read)
    }

    /// `messaging/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        let mut knobs = vec![Knob::scaled("session_timeout", self.session_timeout, SOONER)];
        if let Queue::Classic { net_ticktime, .. } = self.queue {
            knobs.push(Knob::scaled("queue.Classic.net_ticktime", net_ticktime, SOONER));
        }
        knobs
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        let brokers = self.brokers(cluster.nodes);
        let raft = raft::embedded::config((0..brokers).map(Peer::node).collect::<Vec<_>>());
        let shared = Arc::new(NodeConfig { settings: self.clone(), brokers, raft, subscription: None });
        vec![
            cluster.group("n", brokers, MemberConfig::Broker(shared.clone())),
            cluster.group("worker", self.workers, MemberConfig::Worker(shared.clone())),
            cluster.group("store", 1, MemberConfig::Store(shared)),
        ]
    }

    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Vec<(Peer, i64)>> {
        backlog::unfinished_tasks(nodes)
    }

    fn terminology() -> Terminology {
        let raft = raft::Raft::terminology();
        let own = raft::with_replies(Terminology::new()).embedding(&raft).epoch(EpochName::Term);
        raft.labels().fold(own, |own, (kind, label)| own.label(kind, label))
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => {
                view::glance(node, out);
                if out.wants_facts() {
                    view::show_tasks(node, out);
                }
                out.text(|| view::text(node));
                out.json(|| view::object(node));
            }
            NodeState::Down(_, disk) => out.stored(view::on_disk(disk)),
        }
    }
}

impl TaskQueue {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { sizing: Some(self), shares_lists: true, ..Capabilities::default() }
    }
}

impl Sizing for TaskQueue {
    fn other_nodes(&self) -> u32 {
        self.workers.saturating_add(1)
    }
}
