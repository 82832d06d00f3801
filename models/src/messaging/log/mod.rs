//! A partitioned log with Kafka's semantics: leaders with in-sync replicas, acknowledgements, idempotent producers.
//!
//! | module | contents |
//! |---|---|
//! | `config` | settings |
//! | `batch`, `replica` | records and batches; a replica's log with its epochs and producers |
//! | `metadata` | the state of brokers and partitions |
//! | `controller` | broker sessions, leader election, in-sync replicas |
//! | `broker`, `leader`, `follower` | appending, replication, the high watermark, truncation |
//! | `application`, `producer`, `connections` | the client library |
//! | `shutdown` | controlled shutdown, preferred leaders |
//! | `kafka`, `options` | the preset with Kafka's names, the settings that only it has, and both models as brokers of a service graph |
//! | `storage` | the brokers' disk format |
//! | `groups` | consumer groups |
//! | `producer_state`, `transactions` | per-producer state of a log; transactions |
//! | `projection` | a read model of the log, with queries |
//! | `cleanup` | retention and compaction |
//! | `view`, `facts` | text and JSON views of a node; its facts for the player |
//!
//! Sources: Kafka's documentation (design, producer configuration) and its code (`Partition.scala`,
//! `PartitionChangeBuilder`, `ProducerStateEntry`, `ProducerConfig`, `ReplicationConfigs`, `KRaftConfigs`); KIP-101 and
//! KIP-279 on truncation.
//!
//! Not modelled: eligible leader replicas (KIP-966). Only the preset moves leadership back to the preferred replica.

mod application;
pub(crate) mod batch;
mod broker;
pub mod cleanup;
mod config;
mod connections;
mod controller;
mod facts;
mod follower;
pub(crate) mod groups;
pub mod kafka;
mod leader;
pub(crate) mod message;
pub(crate) mod metadata;
mod options;
mod producer;
pub(crate) mod producer_state;
pub(crate) mod projection;
pub(crate) mod replica;
mod shutdown;
mod storage;
pub(crate) mod transactions;
mod view;

use std::sync::Arc;

use sim_core::clients::ClientConfig;
use sim_core::{
    Answer, Call, ConfigError, EpochName, Node, NodeGroup, Peer, Reply, RoleClass, SimDuration, Terminology,
    Time, Value,
};

use crate::interface::capabilities::{Capabilities, ClientRules, Sizing};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonQuantity, CommonSetting, Knob, Model, NodeCount, NodeState, Replicas, StateView,
    Vocabulary,
};
use crate::messaging::knobs::{IN_FLIGHT_MAX, SOONER};
pub use application::Application;
pub use broker::Broker;
pub use config::{Acks, PartitionedLog, Partitioner, Truncation};
pub use controller::Controller;
pub use groups::consumer::Consumer;
pub use message::{Message, Timer};
use projection::config::Reads;
pub use projection::node::ProjectionNode;
use projection::query::token;

/// Boot configuration shared by all nodes.
#[derive(Debug)]
pub struct NodeConfig {
    /// The model's settings from the scenario.
    pub settings: PartitionedLog,
    /// Number of brokers, which are the first nodes of the cluster. After them come the controller, the members of
    /// consumer groups, the projection nodes and the applications, in that order.
    pub brokers: u32,
    /// For each group that stands for an old one, the number of its members at the start. It forms once they have joined.
    founders: Vec<u32>,
}

impl NodeConfig {
    fn controller(&self) -> Peer {
        Peer::node(self.brokers)
    }

    /// Iterates over the brokers that replicate a partition, preferred leader first.
    fn replicas(&self, partition: u32) -> impl Iterator<Item = Peer> + use<> {
        let brokers = self.brokers;
        (0..self.settings.replication_factor).map(move |index| Peer::node((partition + index) % brokers))
    }

    /// Returns the application to which other nodes redirect `client`.
    fn application_of(&self, client: Peer) -> Peer {
        let first = self.brokers + 1 + self.settings.consumers();
        Peer::node(first + client.index() as u32 % self.settings.applications)
    }

    /// Returns the index of the first projection node.
    fn first_view(&self) -> u32 {
        let members: u32 = self.settings.groups.iter().map(|group| group.members).sum();
        self.brokers + 1 + members
    }

    /// Returns the reply for a client whose record was stored at `offset`.
    fn append_reply(&self, offset: u64) -> Reply {
        match &self.settings.projection {
            None => Reply::value(Value::Int(i64::try_from(offset).unwrap_or(i64::MAX))),
            Some(config) if config.reads == Reads::Session => {
                Reply::Told(Answer::Value(Value::Nil), token(offset + 1))
            }
            Some(_) => Reply::done(),
        }
    }

    /// Returns the index of the consumer group to which a node belongs, if any.
    fn group_of(&self, node: Peer) -> Option<usize> {
        let mut index = (node.index() as u32).checked_sub(self.brokers + 1)?;
        self.settings.groups.iter().position(|group| {
            let is_member = index < group.members;
            index = index.saturating_sub(group.members);
            is_member
        })
    }
}

sim_core::node_kinds! {
    /// A node of the cluster, in any of its five roles.
    pub enum Member {
        /// A node that stores partition replicas.
        Broker(Broker),
        /// The node that elects leaders and coordinates groups and transactions.
        Controller(Controller),
        /// A node that produces and reads for clients.
        Application(Application),
        /// A member of a consumer group.
        Consumer(Consumer),
        /// A node that serves the projection's read model.
        View(ProjectionNode),
    }
    /// Boot configuration for each kind of node.
    pub enum MemberConfig;
    messages Message, timers Timer;
}

impl PartitionedLog {
    /// Returns the cluster's node groups. `wrap` converts the boot configuration of each.
    fn node_groups<C>(&self, cluster: &Cluster, wrap: impl Fn(MemberConfig) -> C) -> Vec<NodeGroup<C>> {
        let brokers = self.brokers(cluster.nodes);
        let shared = Arc::new(NodeConfig { settings: self.clone(), brokers, founders: Vec::new() });
        let group = |name: &str, count, kind: fn(Arc<NodeConfig>) -> MemberConfig| {
            cluster.group(name, count, wrap(kind(shared.clone())))
        };
        let mut groups =
            vec![group("n", brokers, MemberConfig::Broker), group("controller", 1, MemberConfig::Controller)];
        groups.extend(self.groups.iter().map(|of| group(&of.name, of.members, MemberConfig::Consumer)));
        if let Some(projection) = &self.projection {
            groups.push(group("view", projection.replicas, MemberConfig::View));
        }
        groups.push(group("app", self.applications, MemberConfig::Application));
        groups
    }
}

impl Model for PartitionedLog {
    type Node = Member;
    type Invariants = ();

    const NAME: &'static str = "PartitionedLog";
    const SUMMARY: &'static str =
        "a topic with partitions: leaders, in-sync replicas, acknowledgements, idempotent producers (Kafka)";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        const ALL: &[(CommonQuantity, &str)] = &[
            (CommonQuantity::LostWrites, "lost_writes"),
            (CommonQuantity::Duplicates, "duplicates"),
            (CommonQuantity::Lag, "lag_max"),
            (CommonQuantity::ConvergenceTime, "replica_convergence_ms"),
        ];
        match (&self.projection, &self.cleanup) {
            (Some(_), _) => &[
                (CommonQuantity::StaleReads, "stale_share"),
                (CommonQuantity::Lag, "done_ms_projection_max"),
            ],
            // Readers cannot tell a deleted record from a lost one.
            (None, Some(_)) => &ALL[1..],
            (None, None) => ALL,
        }
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["leader", "follower", "controller", "consumer", "rebalancing", "replaying", "view"],
        marks: &[
            "batch given up",
            "broker fenced",
            "commit refused",
            "controlled shutdown",
            "disk failed",
            "group rebalanced",
            "leader elected",
            "log compacted",
            "log refused",
            "log truncated",
            "member removed",
            "offset out of range",
            "poll interval exceeded",
            "producer epoch raised",
            "read model discarded",
            "records expired",
            "repeated batch ignored",
            "replica in sync",
            "replica out of sync",
            "transaction aborted",
            "transaction committed",
            "unclean election",
        ],
        messages: <Member as Node>::MESSAGE_KINDS,
    });

    const REPLICATED: bool = true;
    const HOOKS: ModelHooks<Self> = ModelHooks {
        node_count: Some(NodeCount::BROKERS),
        capabilities: Self::capabilities,
        writes: Some(|nodes| view::convergence::writes(nodes, |member| member)),
        ..built_in_hooks!(PartitionedLog)
    };

    const SETTINGS: &'static [CommonSetting] = &[
        CommonSetting::Replicas("replication_factor"),
        CommonSetting::Timeout("request_timeout"),
        CommonSetting::AtMost("min_insync_replicas", "replication_factor"),
        CommonSetting::AtMost("replication_factor", CommonSetting::NODES),
    ];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        if let Some(rate) = self.background_rate.filter(|rate| rate.get() > 1e8) {
            return Err(ConfigError::new("background_rate", format!("at most 100000000/s, found {rate}")));
        }
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        match call {
            Call::Read => true,
            Call::Append(_) => self.projection.is_none(),
            Call::Write(_) | Call::Delete => self.projection.is_some(),
            _ => false,
        }
    }

    /// `messaging/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        let mut knobs = vec![
            Knob::scaled("session_timeout", self.session_timeout, SOONER).with(Knob::scaled(
                "heartbeat",
                self.heartbeat,
                SOONER,
            )),
            Knob::scaled("replica_lag", self.replica_lag, [0.05, 0.2]),
            Knob::new("linger", [SimDuration::ZERO, SimDuration::ms(50)]),
        ];
        // Small batches cannot carry a background load.
        knobs.extend(self.background_rate.is_none().then(|| Knob::new("batch_size", [2, 10])));
        // Without idempotence, a retry duplicates records and a wider window reorders them.
        if self.idempotence && self.acks == Acks::All && self.max_in_flight <= IN_FLIGHT_MAX {
            knobs.push(Knob::new("max_in_flight", [2, IN_FLIGHT_MAX]));
            knobs.push(Knob::scaled("request_timeout", self.request_timeout, SOONER));
        }
        for (index, group) in self.groups.iter().enumerate() {
            let scaled = |field, duration| Knob::scaled(format!("groups[{index}].{field}"), duration, SOONER);
            knobs.push(
                scaled("session_timeout", group.session_timeout)
                    .with(scaled("heartbeat_interval", group.heartbeat_interval)),
            );
        }
        knobs
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        self.node_groups(cluster, |member| member)
    }

    fn replicas(nodes: &[(Peer, &Member)], _: Time) -> Option<Replicas> {
        // With a projection, clients write objects while brokers store partitions, so comparing replicas would be
        // meaningless.
        let has_projection = nodes.iter().any(|(_, node)| matches!(node, Member::View(_)));
        (!has_projection).then(|| view::convergence::compare(nodes))
    }

    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Vec<(Peer, i64)>> {
        groups::backlog::unprocessed(&nodes.collect::<Vec<_>>())
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("leader", RoleClass::Leader)
            .role("follower", RoleClass::Follower)
            .role("controller", RoleClass::Other)
            .role("consumer", RoleClass::Other)
            .role("rebalancing", RoleClass::Other)
            .role("replaying", RoleClass::Other)
            .role("view", RoleClass::Other)
            .epoch(EpochName::Epoch)
            .election_marks(&["leader elected", "unclean election"])
            .label("heartbeat", "BrokerHeartbeat")
            .label("ask", "Metadata request")
            .label("metadata", "Metadata")
            .label("isr", "AlterPartition")
            .label("fetch", "Fetch")
            .label("fetched", "Fetch reply")
            .label("diverged", "Fetch reply (diverged)")
            .label("expired", "Fetch reply (out of range)")
            .label("produce", "Produce")
            .label("produced", "Produce reply")
            .label("join", "JoinGroup")
            .label("joined", "JoinGroup reply")
            .label("beat", "Heartbeat")
            .label("beaten", "Heartbeat reply")
            .label("leave", "LeaveGroup")
            .label("commit", "OffsetCommit")
            .label("committed", "OffsetCommit reply")
            .label("pull", "Fetch (consumer)")
            .label("pulled", "Fetch reply (consumer)")
            .label("begin", "InitProducerId")
            .label("begun", "InitProducerId reply")
            .label("add", "AddPartitionsToTxn")
            .label("added", "AddPartitionsToTxn reply")
            .label("end", "EndTxn")
            .label("ended", "EndTxn reply")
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

impl PartitionedLog {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities {
            sizing: Some(self),
            clients: Some(self),
            has_several_leaders: true,
            ..Capabilities::default()
        }
    }
}

impl Sizing for PartitionedLog {
    fn other_nodes(&self) -> u32 {
        self.consumers().saturating_add(self.applications).saturating_add(1)
    }
}

impl ClientRules for PartitionedLog {
    fn check_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError> {
        self.check_routing(cluster.nodes, clients)
    }

    fn first_local_node(&self, cluster: &Cluster, _: &ClientConfig) -> u32 {
        cluster.nodes.saturating_sub(self.applications)
    }
}
