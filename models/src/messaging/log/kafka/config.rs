//! The settings of the preset, with Kafka's names, units and defaults.

use serde::{Deserialize, Serialize};
use sim_core::{Describe, Distribution, SimDuration};

use crate::messaging::log::Acks;
use crate::messaging::log::groups::config::{Assignor, OffsetReset};

/// Apache Kafka 3.8 in KRaft mode, with one topic and the Java clients. Checked against its source, not against a
/// running cluster.
///
/// Modeled: replication with in-sync replicas, broker sessions, leader election, controlled shutdown, and the return to
/// preferred leaders. The producer batches, retries and reconnects, with idempotence. Consumer groups use the classic
/// protocol. The nodes are, in order: brokers, the controller, consumers, and applications. Point clients at the
/// applications, with one attempt and a timeout above `delivery_timeout_ms`: an `Append` is a call of `send`. After a
/// kill, clients notice the reset at once, but the controller and the other brokers wait for the session to expire. A
/// `Restart` is a controlled shutdown of a broker, or a `close` of a producer or consumer.
///
/// Not modeled:
/// - The controller quorum and the offsets topic: one node does their work. Pessimistic: nothing replaces it when it
///   fails. Optimistic: a broker's failure never moves a group's coordinator.
/// - A broker's startup and log recovery; count them in the fault's `duration`. Optimistic: a broker serves as soon as
///   it boots.
/// - `buffer.memory` and `max.block.ms`. Optimistic: `send` never blocks in a long outage.
/// - One request at a time on a connection, and the limit on requests in flight over all its partitions. Optimistic:
///   throughput is too high on slow links.
/// - The backoff between metadata requests. Optimistic: clients find a new leader up to 1 s early.
/// - `socket.connection.setup.timeout.ms`: a handshake has `request_timeout_ms`. Pessimistic: a producer may wait
///   longer on a partitioned broker.
/// - Exponential backoff in consumers: they always wait `retry_backoff_ms`. Optimistic: by up to 1 s.
/// - TCP's retransmissions. Pessimistic: a lost request waits for `request_timeout_ms`.
/// - Transactions, retention and compaction, which `PartitionedLog` has. Optimistic: no record expires.
///
/// Sources: Kafka 3.8.0: `Sender.completeBatch`, `RecordAccumulator.drainBatchesForOneNode`,
/// `TransactionManager.canRetry`, `NetworkClient.leastLoadedNode`, `BrokerHeartbeatManager.calculateNextBrokerState`,
/// `ReplicationControlManager.processBrokerHeartbeat`, `ClusterControlManager.registerBroker`,
/// `ReplicaManager.startup`, `ConsumerCoordinator.close`, and the classes that define the settings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Kafka {
    /// `num.partitions`: number of the topic's partitions. Default: 1.
    #[describe(size)]
    pub num_partitions: u32,
    /// `default.replication.factor`: number of replicas of each partition. Default: 1.
    #[serde(alias = "replication_factor")]
    #[describe(size)]
    pub default_replication_factor: u32,
    /// `min.insync.replicas`: with fewer in-sync replicas, a leader rejects records that have `acks: All`, and commits
    /// nothing. Default: 1.
    pub min_insync_replicas: u32,
    /// `unclean.leader.election.enable`: whether a replica that is not in sync may become leader when no in-sync
    /// replica is up. Default: false.
    pub unclean_leader_election_enable: bool,
    /// `replica.lag.time.max.ms`: lag after which a follower leaves the in-sync replicas, in ms. The leader checks
    /// twice in this time, so the removal takes up to 1.5 times as long. Default: 30000.
    pub replica_lag_time_max_ms: u32,
    /// `replica.fetch.wait.max.ms`: longest time for which a leader holds a fetch without records, in ms. Also stands
    /// for the consumers' `fetch.max.wait.ms`. Default: 500.
    pub replica_fetch_wait_max_ms: u32,
    /// `broker.heartbeat.interval.ms`: interval of a broker's heartbeats to the controller, in ms. Default: 2000.
    pub broker_heartbeat_interval_ms: u32,
    /// `broker.session.timeout.ms`: time without a heartbeat after which the controller fences a broker and moves its
    /// partitions, in ms. Default: 9000.
    pub broker_session_timeout_ms: u32,
    /// `controlled.shutdown.enable`: whether a broker hands over its partitions before a planned stop. Default: true.
    pub controlled_shutdown_enable: bool,
    /// `auto.leader.rebalance.enable`: whether leadership returns to each partition's first replica. Default: true.
    pub auto_leader_rebalance_enable: bool,
    /// `leader.imbalance.check.interval.seconds`: interval of that return, in seconds. Default: 300.
    #[describe(seconds)]
    pub leader_imbalance_check_interval_seconds: u32,
    /// `flush.messages`: with 1, brokers sync each batch before it counts. No other number is modeled. Default: none,
    /// so a power loss takes up to 5 s of a broker's log.
    pub flush_messages: Option<u64>,
    /// `group.initial.rebalance.delay.ms`: time for which an empty group waits for more members, in ms. Default: 3000.
    pub group_initial_rebalance_delay_ms: u32,
    /// `acks`: replicas that must have a record before `send` succeeds. Default: `All`.
    pub acks: Acks,
    /// `retries`: number of times that the producer resends a batch. Waiting for a connection or a leader does not
    /// count. Default: 2147483647.
    pub retries: u32,
    /// `retry.backoff.ms`: delay before the first retry, in ms. It doubles with each retry, and a new leader ends it.
    /// Default: 100.
    pub retry_backoff_ms: u32,
    /// `retry.backoff.max.ms`: longest delay before a retry, in ms. Default: 1000.
    pub retry_backoff_max_ms: u32,
    /// `reconnect.backoff.ms`: delay before the producer connects to a broker again, in ms. It doubles with each
    /// failure. Default: 50.
    pub reconnect_backoff_ms: Option<u32>,
    /// `reconnect.backoff.max.ms`: longest delay before the producer connects again, in ms. Default: 1000, or
    /// `reconnect_backoff_ms` if that is set.
    pub reconnect_backoff_max_ms: Option<u32>,
    /// `request.timeout.ms`: time without a reply after which a client closes the connection and retries, in ms.
    /// Default: 30000.
    pub request_timeout_ms: u32,
    /// `delivery.timeout.ms`: time after which `send` fails, in ms. Default: 120000.
    pub delivery_timeout_ms: u32,
    /// `metadata.max.age.ms`: interval at which the producer refreshes its metadata even without errors, in ms.
    /// Default: 300000.
    pub metadata_max_age_ms: u32,
    /// `linger.ms`: time for which the producer waits for more records before it sends a batch, in ms. Default: 0.
    pub linger_ms: u32,
    /// `batch.size`: size of a full batch, in bytes. Default: 16384.
    pub batch_size: u32,
    /// `enable.idempotence`: whether leaders drop repeated batches and keep the producer's order. Default: true, unless
    /// `acks`, `retries` or `max_in_flight_requests_per_connection` rules it out.
    pub enable_idempotence: Option<bool>,
    /// `max.in.flight.requests.per.connection`: number of unacknowledged batches per partition. Default: 5.
    pub max_in_flight_requests_per_connection: u32,
    /// Size of a record in a batch, in bytes. It only decides how many records fill `batch_size`. Default: 100.
    pub record_bytes: u32,
    /// Number of application nodes, each with one producer. Default: 1.
    pub applications: u32,
    /// Consumer groups. Default: none.
    pub groups: Vec<KafkaGroup>,
}

/// A group of Kafka consumers. Its members are nodes named after the group: `billing0`, `billing1` and so on.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct KafkaGroup {
    /// `group.id`: name of the group. Default: `consumers`.
    pub group_id: String,
    /// Number of consumers. Default: 1.
    #[describe(size)]
    pub members: u32,
    /// Processing time per record. Default: 1 ms.
    pub work: Distribution,
    /// `group.instance.id`: whether each consumer has one. It then keeps its partitions across a restart, without a
    /// rebalance. Default: false.
    pub group_instance_id: bool,
    /// `session.timeout.ms`: time without a heartbeat after which the coordinator removes a consumer, in ms. Default:
    /// 45000.
    pub session_timeout_ms: u32,
    /// `heartbeat.interval.ms`: interval of a consumer's heartbeats, in ms. Default: 3000.
    pub heartbeat_interval_ms: u32,
    /// `max.poll.interval.ms`: time between two polls after which a consumer leaves the group, in ms. Default: 300000.
    pub max_poll_interval_ms: u32,
    /// `max.poll.records`: maximum number of records in a poll. Default: 500.
    pub max_poll_records: u32,
    /// `enable.auto.commit`: whether polls commit offsets. If not, a consumer calls `commitSync` after it has processed
    /// the records of each poll. Default: true.
    pub enable_auto_commit: bool,
    /// `auto.commit.interval.ms`: interval of automatic commits, in ms. Default: 5000.
    pub auto_commit_interval_ms: u32,
    /// `auto.offset.reset`: starting position without a committed offset. Default: `Latest`.
    pub auto_offset_reset: OffsetReset,
    /// `partition.assignment.strategy`: assignment of partitions to consumers. Default: `Range`.
    pub partition_assignment_strategy: Assignor,
}

impl Default for Kafka {
    fn default() -> Kafka {
        Kafka {
            num_partitions: 1,
            default_replication_factor: 1,
            min_insync_replicas: 1,
            unclean_leader_election_enable: false,
            replica_lag_time_max_ms: 30_000,
            replica_fetch_wait_max_ms: 500,
            broker_heartbeat_interval_ms: 2_000,
            broker_session_timeout_ms: 9_000,
            controlled_shutdown_enable: true,
            auto_leader_rebalance_enable: true,
            leader_imbalance_check_interval_seconds: 300,
            flush_messages: None,
            group_initial_rebalance_delay_ms: 3_000,
            acks: Acks::All,
            retries: 2_147_483_647,
            retry_backoff_ms: 100,
            retry_backoff_max_ms: 1_000,
            reconnect_backoff_ms: None,
            reconnect_backoff_max_ms: None,
            request_timeout_ms: 30_000,
            delivery_timeout_ms: 120_000,
            metadata_max_age_ms: 300_000,
            linger_ms: 0,
            batch_size: 16_384,
            enable_idempotence: None,
            max_in_flight_requests_per_connection: 5,
            record_bytes: 100,
            applications: 1,
            groups: Vec::new(),
        }
    }
}

impl Default for KafkaGroup {
    fn default() -> KafkaGroup {
        KafkaGroup {
            group_id: "consumers".into(),
            members: 1,
            work: Distribution::Fixed(SimDuration::ms(1)),
            group_instance_id: false,
            session_timeout_ms: 45_000,
            heartbeat_interval_ms: 3_000,
            max_poll_interval_ms: 300_000,
            max_poll_records: 500,
            enable_auto_commit: true,
            auto_commit_interval_ms: 5_000,
            auto_offset_reset: OffsetReset::Latest,
            partition_assignment_strategy: Assignor::Range,
        }
    }
}
