//! Settings of a partitioned log, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::clients::ClientConfig;
use sim_core::{ConfigError, Describe, Rate, Routing, SimDuration};

use super::cleanup::config::Cleanup;
use super::groups::config::{Commit, ConsumerGroup};
use super::projection::config::Projection;

/// A partitioned, replicated log, as in Kafka. Brokers store the replicas of each partition, and a controller elects
/// the leaders. The cluster's nodes are, in order: brokers, the controller, consumer group members and projection
/// nodes, and applications. Applications append and read with Kafka's client library. An append sends a record with a
/// key. A read returns a key's records in the order in which a consumer receives them. The model `Kafka` has
/// Kafka's own setting names and defaults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct PartitionedLog {
    /// Number of partitions of each topic. Default: 1.
    #[describe(size)]
    pub partitions: u32,
    /// Number of topics. Applications append to and read from topic 0. Consumers write to the other topics. Default: 1.
    pub topics: u32,
    /// Number of replicas of each partition. Kafka's own default is 1. Default: 3.
    #[describe(size)]
    pub replication_factor: u32,
    /// Number of application nodes, which produce and read for clients. Default: 1.
    pub applications: u32,
    /// Replicas that must have a record before its producer receives the acknowledgement. Default: `All`.
    pub acks: Acks,
    /// Minimum number of in-sync replicas. With fewer, the leader rejects records sent with `acks: All` and commits
    /// nothing. Default: 1.
    pub min_insync_replicas: u32,
    /// Whether the controller may choose a leader that is not in sync when no in-sync replica is up. Default: false.
    pub unclean_leader_election: bool,
    /// Rule by which a replica truncates its log when it follows a new leader. Default: `LeaderEpoch`.
    pub truncation: Truncation,
    /// Whether brokers sync each batch to disk before acknowledging or replicating it, as with `flush.messages=1`.
    /// Otherwise a power failure loses up to 5 s of a broker's log. Default: false.
    pub flush: bool,
    /// Strategy for assigning records to partitions. Default: `Key`.
    pub partitioner: Partitioner,
    /// Whether leaders deduplicate retried batches and reject out-of-order batches. As in Kafka, this has no effect
    /// unless `acks` is `All` and `max_in_flight` is at most 5. Default: true.
    pub idempotence: bool,
    /// Maximum number of unacknowledged batches per producer and partition. Kafka counts requests per broker instead.
    /// Default: 5.
    pub max_in_flight: u32,
    /// Time for which a producer waits for more records before it sends a batch. Default: 5 ms.
    pub linger: SimDuration,
    /// Maximum number of records in a batch. Like Kafka's `batch.size`, but in records. Default: 100.
    pub batch_size: u32,
    /// Time without a reply after which an application retries a request. Default: 30 s.
    pub request_timeout: SimDuration,
    /// Time after which an application gives up an append or a read. Default: 2 min.
    pub delivery_timeout: SimDuration,
    /// Delay before an application retries a failed request, or connects to a broker again. Default: 100 ms.
    pub retry_backoff: SimDuration,
    /// Interval of a broker's heartbeats to the controller. Default: 2 s.
    pub heartbeat: SimDuration,
    /// Time without a heartbeat after which the controller considers a broker down. Default: 9 s.
    pub session_timeout: SimDuration,
    /// Time for which a follower may lag before the leader removes it from the in-sync replicas. Default: 30 s.
    pub replica_lag: SimDuration,
    /// Maximum time for which a leader delays its reply to a follower's fetch when there are no new records. Default:
    /// 500 ms.
    pub fetch_wait: SimDuration,
    /// Consumer groups. Default: none.
    pub groups: Vec<ConsumerGroup>,
    /// Time for which the coordinator waits for more members before the first rebalance of an empty group
    /// (`group.initial.rebalance.delay.ms`). Default: 3 s.
    pub initial_rebalance_delay: SimDuration,
    /// Total rate of background records that the applications produce in addition to client requests. They have no
    /// value, are spread over all partitions, and do not appear in the history. Default: none.
    #[serde(alias = "background")]
    pub background_rate: Option<Rate>,
    /// Retention and compaction for topic 0. Default: none, so brokers keep all records.
    pub cleanup: Option<Cleanup>,
    /// A read model: nodes that build the state of each key from the log. If set, these nodes serve client reads
    /// instead of the brokers, and clients write events with `Write`. Default: none.
    pub projection: Option<Projection>,
}

/// Replicas that must have a record before its producer receives the acknowledgement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Acks {
    /// None: the producer does not wait (`acks=0`).
    #[serde(alias = "0")]
    Zero,
    /// The leader (`acks=1`). A failover loses the records that no other replica has yet.
    #[serde(alias = "1")]
    One,
    /// All in-sync replicas (`acks=all`).
    #[default]
    #[serde(alias = "all", alias = "-1")]
    All,
}

/// Rule by which a replica truncates its log when it follows a new leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Truncation {
    /// Discard the records that the leader does not have, found by comparing leader epochs (KIP-101, KIP-279).
    #[default]
    LeaderEpoch,
    /// Discard all records above the replica's high watermark, as Kafka did before KIP-101. This may discard committed
    /// records.
    HighWatermark,
}

/// Strategy for assigning records to partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Partitioner {
    /// A record's key determines its partition. Records without a key go to each partition in turn, `batch_size` at a
    /// time.
    #[default]
    Key,
    /// Each partition in turn, ignoring the key, as with `RoundRobinPartitioner`.
    RoundRobin,
}

impl Default for PartitionedLog {
    fn default() -> PartitionedLog {
        PartitionedLog {
            partitions: 1,
            topics: 1,
            replication_factor: 3,
            applications: 1,
            acks: Acks::All,
            min_insync_replicas: 1,
            unclean_leader_election: false,
            truncation: Truncation::LeaderEpoch,
            flush: false,
            partitioner: Partitioner::Key,
            idempotence: true,
            max_in_flight: 5,
            linger: SimDuration::ms(5),
            batch_size: 100,
            request_timeout: SimDuration::secs(30),
            delivery_timeout: SimDuration::secs(120),
            retry_backoff: SimDuration::ms(100),
            heartbeat: SimDuration::secs(2),
            session_timeout: SimDuration::secs(9),
            replica_lag: SimDuration::secs(30),
            fetch_wait: SimDuration::ms(500),
            groups: Vec::new(),
            initial_rebalance_delay: SimDuration::secs(3),
            background_rate: None,
            cleanup: None,
            projection: None,
        }
    }
}

/// Lower bound for most intervals and timeouts, which bounds the number of messages.
pub(super) const MIN_DURATION: SimDuration = SimDuration::ms(10);

/// Maximum number of partitions over all topics, which bounds the number of messages.
const PARTITIONS_MAX: u32 = 10_000;

/// Number of recent batches per producer that a leader remembers for deduplication (Kafka's `NUM_BATCHES_TO_RETAIN`).
pub(super) const BATCHES_TO_RETAIN: usize = 5;

pub(super) type Checked = Result<(), ConfigError>;

pub(super) fn fail(field: &str, reason: String) -> Checked {
    Err(ConfigError::new(field, reason))
}

impl PartitionedLog {
    /// Returns the number of brokers in a cluster of `nodes` nodes.
    #[must_use]
    pub fn brokers(&self, nodes: u32) -> u32 {
        nodes.saturating_sub(1).saturating_sub(self.applications).saturating_sub(self.consumers())
    }

    /// Returns the total number of partitions. Partitions are numbered consecutively across topics, starting with topic 0.
    pub(super) fn all_partitions(&self) -> u32 {
        self.partitions.saturating_mul(self.topics)
    }

    /// Returns the total number of consumer group members and projection nodes.
    pub(super) fn consumers(&self) -> u32 {
        let views = self.projection.as_ref().map_or(0, |projection| projection.replicas);
        self.groups.iter().fold(views, |sum, group| sum.saturating_add(group.members))
    }

    /// Returns whether idempotence is in effect, so that leaders deduplicate retried batches.
    #[must_use]
    pub fn is_idempotent(&self) -> bool {
        self.idempotence && self.acks == Acks::All && self.max_in_flight as usize <= BATCHES_TO_RETAIN
    }

    /// Validates the settings for a cluster of `nodes` nodes.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub fn check(&self, nodes: u32) -> Checked {
        for (i, group) in self.groups.iter().enumerate() {
            let others = self.groups[..i].iter().map(|other| other.name.clone());
            group.check(others, self).map_err(|error| error.within(&format!("groups[{i}]")))?;
        }
        if let Some(projection) = &self.projection {
            projection.check().map_err(|error| error.within("projection"))?;
        }
        if let Some(cleanup) = &self.cleanup {
            cleanup.check().map_err(|error| error.within("cleanup"))?;
        }
        let consumers = self.consumers();
        if consumers > 0 && nodes < consumers.saturating_add(3) {
            let reason = format!(
                "{consumers} consumers need {} nodes at least, with a broker, the controller and an application",
                consumers.saturating_add(3)
            );
            return fail("groups", reason);
        }
        let Some(max) = (nodes - consumers).checked_sub(2).filter(|max| *max > 0) else {
            let reason = "the cluster needs 3 nodes at least: a broker, the controller and an application";
            return fail("applications", reason.into());
        };
        if !(1..=max).contains(&self.applications) {
            let reason = format!(
                "1 to {max}, the nodes besides one broker and the controller, found {}",
                self.applications
            );
            return fail("applications", reason);
        }
        let replicas = self.replication_factor;
        let counts = [
            ("topics", self.topics, PARTITIONS_MAX, "the maximum"),
            (
                "partitions",
                self.partitions,
                PARTITIONS_MAX / self.topics.max(1),
                "the maximum for all topics",
            ),
            ("replication_factor", replicas, self.brokers(nodes), "the number of brokers among the nodes"),
            ("min_insync_replicas", self.min_insync_replicas, replicas, "the value of replication_factor"),
            ("max_in_flight", self.max_in_flight, 1_000, "the maximum"),
            ("batch_size", self.batch_size, 1_000_000, "the maximum"),
        ];
        for (field, found, max, what) in counts {
            if !(1..=max).contains(&found) {
                return fail(field, format!("expected 1 to {max} ({what}), found {found}"));
            }
        }
        self.check_durations()
    }

    fn check_durations(&self) -> Checked {
        let durations = [
            ("request_timeout", self.request_timeout, MIN_DURATION, ""),
            (
                "delivery_timeout",
                self.delivery_timeout,
                self.linger.saturating_add(self.request_timeout),
                "linger + request_timeout = ",
            ),
            ("retry_backoff", self.retry_backoff, MIN_DURATION, ""),
            ("heartbeat", self.heartbeat, MIN_DURATION, ""),
            (
                "session_timeout",
                self.session_timeout,
                self.heartbeat.saturating_add(self.heartbeat),
                "2 * heartbeat = ",
            ),
            ("fetch_wait", self.fetch_wait, MIN_DURATION, ""),
            (
                "replica_lag",
                self.replica_lag,
                self.fetch_wait.saturating_add(self.fetch_wait),
                "2 * fetch_wait = ",
            ),
        ];
        for (field, found, min, what) in durations {
            if found < min {
                return fail(field, format!("{what}{min} at least, found {found}"));
            }
        }
        Ok(())
    }

    /// Checks that every client that always uses one fixed node uses an application node. Other clients need no check,
    /// because brokers redirect them to an application.
    ///
    /// # Errors
    /// Returns the path of the invalid field and the reason.
    pub(super) fn check_routing(&self, nodes: u32, clients: &[ClientConfig]) -> Checked {
        let first = self.brokers(nodes) + 1 + self.consumers();
        for (i, group) in clients.iter().enumerate() {
            let node = match group.routing {
                Routing::Node(node) | Routing::LocalFrom(node) => node,
                Routing::Local => 0,
                Routing::Sticky
                | Routing::StickyFrom(_)
                | Routing::StickyLocal
                | Routing::Random
                | Routing::RoundRobin => continue,
            };
            if node < first {
                let reason = format!(
                    "node {node} is not an application; use LocalFrom({first}), or Node(i) from {first} up"
                );
                return fail(&format!("clients[{i}].routing"), reason);
            }
        }
        Ok(())
    }
}

/// Names of the built-in node groups, which consumer groups cannot use.
const RESERVED_NAMES: [&str; 4] = ["n", "controller", "view", "app"];

impl ConsumerGroup {
    /// Validates a consumer group's settings. `others` are the names of the earlier groups.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    fn check(
        &self,
        mut others: impl Iterator<Item = String>,
        log: &PartitionedLog,
    ) -> Result<(), ConfigError> {
        let is_plain = |c: char| c.is_ascii_lowercase() || c == '-';
        if self.name.is_empty() || !self.name.chars().all(is_plain) {
            return Err(ConfigError::new(
                "name",
                format!("must consist of lowercase letters and hyphens, found {:?}", self.name),
            ));
        }
        if RESERVED_NAMES.contains(&self.name.as_str()) || others.any(|other| other == self.name) {
            return Err(ConfigError::new(
                "name",
                format!("{:?} is already used by another group of nodes", self.name),
            ));
        }
        for (field, found) in [("members", self.members), ("max_poll_records", self.max_poll_records)] {
            if !(1..=100_000).contains(&found) {
                return Err(ConfigError::new(field, format!("1 to 100000, found {found}")));
            }
        }
        if self.topic >= log.topics {
            return Err(ConfigError::new(
                "topic",
                format!("0 to {}, found {}", log.topics.saturating_sub(1), self.topic),
            ));
        }
        match self.output {
            Some(output) if output == 0 || output == self.topic || output >= log.topics => {
                let reason = "must be below `topics` and differ from 0 and `topic`, found";
                return Err(ConfigError::new("output", format!("{reason} {output}")));
            }
            None if self.commit == Commit::Transaction => {
                return Err(ConfigError::new(
                    "output",
                    "`commit: Transaction` needs a topic for the records",
                ));
            }
            Some(_) if log.acks != Acks::All => {
                return Err(ConfigError::new("output", "consumers that write need acks: All"));
            }
            _ => {}
        }
        self.work.validate().map_err(|error| error.within("work"))?;
        let session = self.heartbeat_interval.saturating_add(self.heartbeat_interval);
        let durations = [
            ("heartbeat_interval", self.heartbeat_interval, MIN_DURATION, ""),
            ("session_timeout", self.session_timeout, session, "2 * heartbeat_interval = "),
            ("max_poll_interval", self.max_poll_interval, MIN_DURATION, ""),
            ("auto_commit_interval", self.auto_commit_interval, MIN_DURATION, ""),
            ("transaction_timeout", self.transaction_timeout, MIN_DURATION, ""),
        ];
        for (field, found, min, what) in durations {
            if found < min {
                return Err(ConfigError::new(field, format!("{what}{min} at least, found {found}")));
            }
        }
        Ok(())
    }
}
