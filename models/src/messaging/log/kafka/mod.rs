//! The preset `Kafka`: a partitioned log with Kafka's setting names and defaults, and the rules that
//! [`PartitionedLog`] has no settings for.

mod config;
mod hosted;
mod node;
mod validate;

use sim_core::clients::ClientConfig;
use sim_core::{Call, ConfigError, NodeGroup, Peer, SimDuration, Terminology, Time};

use super::groups::config::{Commit, ConsumerGroup};
use super::options::{Backoff, Options};
use super::{Member, PartitionedLog, view};
use crate::interface::capabilities::{Capabilities, ClientRules, Sizing};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonQuantity, CommonSetting, Knob, Model, NodeCount, NodeState, Replicas, StateView,
    Vocabulary,
};
use crate::messaging::knobs::sooner;
pub use config::{Kafka, KafkaGroup};
use node::{KafkaNode, KafkaNodeConfig};

fn ms(count: u32) -> SimDuration {
    SimDuration::ms(u64::from(count))
}

impl Kafka {
    fn log(&self) -> PartitionedLog {
        PartitionedLog {
            partitions: self.num_partitions,
            replication_factor: self.default_replication_factor,
            applications: self.applications,
            acks: self.acks,
            min_insync_replicas: self.min_insync_replicas,
            unclean_leader_election: self.unclean_leader_election_enable,
            flush: self.flush_messages.is_some(),
            idempotence: self.enable_idempotence.unwrap_or(self.retries > 0),
            max_in_flight: self.max_in_flight_requests_per_connection,
            linger: ms(self.linger_ms),
            batch_size: (self.batch_size / self.record_bytes.max(1)).clamp(1, 1_000_000),
            request_timeout: ms(self.request_timeout_ms),
            delivery_timeout: ms(self.delivery_timeout_ms),
            retry_backoff: ms(self.retry_backoff_ms.min(self.retry_backoff_max_ms)),
            heartbeat: ms(self.broker_heartbeat_interval_ms),
            session_timeout: ms(self.broker_session_timeout_ms),
            replica_lag: ms(self.replica_lag_time_max_ms),
            fetch_wait: ms(self.replica_fetch_wait_max_ms),
            groups: self.groups.iter().map(KafkaGroup::group).collect(),
            initial_rebalance_delay: ms(self.group_initial_rebalance_delay_ms),
            ..PartitionedLog::default()
        }
    }

    /// Returns the first and the longest delay before a new connection, in ms.
    fn reconnect_ms(&self) -> (u32, u32) {
        let initial = self.reconnect_backoff_ms;
        (initial.unwrap_or(50), self.reconnect_backoff_max_ms.or(initial).unwrap_or(1_000))
    }

    fn options(&self) -> Options {
        let backoff = |(initial, max)| Backoff { initial: ms(initial), max: ms(max) };
        let rebalance = SimDuration::secs(u64::from(self.leader_imbalance_check_interval_seconds));
        Options {
            retries: self.retries,
            retry_backoff: backoff((self.retry_backoff_ms, self.retry_backoff_max_ms)),
            reconnect_backoff: backoff(self.reconnect_ms()),
            metadata_max_age: Some(ms(self.metadata_max_age_ms)),
            controlled_shutdown: self.controlled_shutdown_enable,
            lag_check: Some(ms(self.replica_lag_time_max_ms / 2)),
            leader_rebalance: self.auto_leader_rebalance_enable.then_some(rebalance),
        }
    }
}

impl KafkaGroup {
    fn group(&self) -> ConsumerGroup {
        ConsumerGroup {
            name: self.group_id.clone(),
            members: self.members,
            work: self.work.clone(),
            commit: if self.enable_auto_commit { Commit::Auto } else { Commit::AfterWork },
            auto_commit_interval: ms(self.auto_commit_interval_ms),
            assignor: self.partition_assignment_strategy,
            static_membership: self.group_instance_id,
            offset_reset: self.auto_offset_reset,
            session_timeout: ms(self.session_timeout_ms),
            heartbeat_interval: ms(self.heartbeat_interval_ms),
            max_poll_interval: ms(self.max_poll_interval_ms),
            max_poll_records: self.max_poll_records,
            ..ConsumerGroup::default()
        }
    }
}

impl Model for Kafka {
    type Node = KafkaNode;
    type Invariants = ();

    const NAME: &'static str = "Kafka";
    const SUMMARY: &'static str = "Apache Kafka with its producer and consumers, with its names and defaults";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        self.log().quantities()
    }

    const WORDS: Option<Vocabulary> = PartitionedLog::WORDS;
    const REPLICATED: bool = PartitionedLog::REPLICATED;
    const HOOKS: ModelHooks<Self> = ModelHooks {
        node_count: Some(NodeCount::BROKERS),
        capabilities: Self::capabilities,
        writes: Some(|nodes| super::view::convergence::writes(nodes, |node| &node.0)),
        ..built_in_hooks!(Kafka)
    };

    const SETTINGS: &'static [CommonSetting] = &[
        CommonSetting::Replicas("default_replication_factor"),
        CommonSetting::Timeout("request_timeout_ms"),
        CommonSetting::Retries("retries"),
        CommonSetting::Items("groups", |index| format!("(group_id: \"group{index}-\")")),
        CommonSetting::AtMost("min_insync_replicas", "default_replication_factor"),
        CommonSetting::AtMost("default_replication_factor", CommonSetting::NODES),
    ];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        self.log().offers(call)
    }

    /// `messaging/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        let mut knobs = vec![
            sooner("broker_session_timeout_ms", self.broker_session_timeout_ms)
                .with(sooner("broker_heartbeat_interval_ms", self.broker_heartbeat_interval_ms)),
            sooner("replica_lag_time_max_ms", self.replica_lag_time_max_ms),
            sooner("leader_imbalance_check_interval_seconds", self.leader_imbalance_check_interval_seconds),
            Knob::new("linger_ms", [0, 50]),
            Knob::new("batch_size", [2, 10].map(|records| self.record_bytes.saturating_mul(records))),
        ];
        for (index, group) in self.groups.iter().enumerate() {
            knobs.push(
                sooner(&format!("groups[{index}].session_timeout_ms"), group.session_timeout_ms).with(
                    sooner(&format!("groups[{index}].heartbeat_interval_ms"), group.heartbeat_interval_ms),
                ),
            );
        }
        knobs
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<KafkaNodeConfig>> {
        let options = self.options();
        self.log().node_groups(cluster, |member| KafkaNodeConfig { member, options, is_hosted: false })
    }

    fn replicas(nodes: &[(Peer, &KafkaNode)], at: Time) -> Option<Replicas> {
        let members: Vec<(Peer, &Member)> = nodes.iter().map(|(peer, node)| (*peer, &node.0)).collect();
        PartitionedLog::replicas(&members, at)
    }

    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n KafkaNode)>) -> Option<Vec<(Peer, i64)>> {
        PartitionedLog::backlog(nodes.map(|(peer, node)| (peer, &node.0)))
    }

    fn terminology() -> Terminology {
        PartitionedLog::terminology()
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => PartitionedLog::inspect(NodeState::Up(&node.0), out),
            NodeState::Down(_, disk) => out.stored(view::on_disk(disk)),
        }
    }
}

impl Kafka {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities {
            sizing: Some(self),
            clients: Some(self),
            is_on_tcp: true,
            has_several_leaders: true,
            ..Capabilities::default()
        }
    }
}

impl Sizing for Kafka {
    fn other_nodes(&self) -> u32 {
        self.log().other_nodes()
    }
}

impl ClientRules for Kafka {
    fn check_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError> {
        self.log().check_clients(cluster, clients)
    }

    fn first_local_node(&self, cluster: &Cluster, clients: &ClientConfig) -> u32 {
        self.log().first_local_node(cluster, clients)
    }
}
