//! Settings of consumer groups, with their defaults.

use serde::{Deserialize, Serialize};
use sim_core::{Describe, Distribution, Peer, SimDuration};

/// A consumer group. Its members are cluster nodes named after the group: `billing0`, `billing1` and so on. Each
/// partition belongs to one member at a time. A member polls for records, processes them in order, and polls again.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct ConsumerGroup {
    /// Name of the group (`group.id`). Default: `consumers`.
    pub name: String,
    /// Number of members. Default: 1.
    #[describe(size)]
    pub members: u32,
    /// Topic that the group consumes. Default: 0.
    pub topic: u32,
    /// Topic to which the group copies each record that it has processed. If there is no such topic, processing a
    /// record has an external side effect instead, which the `Effects` check counts. Default: none.
    pub output: Option<u32>,
    /// Processing time per record. Default: 1 ms.
    pub work: Distribution,
    /// Point at which consumers commit their offsets. Default: `Auto`.
    pub commit: Commit,
    /// Interval of commits with `commit: Auto` (`auto.commit.interval.ms`). Default: 5 s.
    pub auto_commit_interval: SimDuration,
    /// Whether consumers see records of uncommitted transactions (`isolation.level`). Default: `ReadUncommitted`.
    pub isolation: Isolation,
    /// Time after which the coordinator aborts a transaction (`transaction.timeout.ms`). Default: 1 min.
    pub transaction_timeout: SimDuration,
    /// Strategy for assigning partitions to members (`partition.assignment.strategy`). Default: `Range`.
    pub assignor: Assignor,
    /// Whether a consumer keeps its member identity across restarts (`group.instance.id`). It then gets its partitions
    /// back without a rebalance. Default: false.
    pub static_membership: bool,
    /// Starting position in a partition for which the group has no committed offset (`auto.offset.reset`). Default:
    /// `Latest`.
    pub offset_reset: OffsetReset,
    /// Time without a heartbeat after which the coordinator removes a member (`session.timeout.ms`). Default: 45 s.
    pub session_timeout: SimDuration,
    /// Interval of a member's heartbeats (`heartbeat.interval.ms`). Default: 3 s.
    pub heartbeat_interval: SimDuration,
    /// Maximum time between two polls, after which a member leaves the group (`max.poll.interval.ms`). A rebalance also
    /// waits this long for busy members. Default: 5 min.
    pub max_poll_interval: SimDuration,
    /// Maximum number of records that a poll returns (`max.poll.records`). Default: 500.
    pub max_poll_records: u32,
}

/// Point at which consumers commit their offsets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Commit {
    /// During a poll, if the last commit was at least `auto_commit_interval` ago; also before each rebalance
    /// (`enable.auto.commit=true`). Consumers do not wait for the result.
    #[default]
    Auto,
    /// After each poll, before processing. A crash loses the records not yet processed.
    BeforeWork,
    /// After processing all records of a poll. A crash causes records to be processed again.
    AfterWork,
    /// Atomically with the output records, in one transaction per poll. Requires `output`.
    Transaction,
}

/// Visibility of transactional records to consumers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Isolation {
    /// All records, including those of open and aborted transactions.
    #[default]
    #[serde(alias = "read_uncommitted")]
    ReadUncommitted,
    /// Only committed records, up to the first open transaction.
    #[serde(alias = "read_committed")]
    ReadCommitted,
}

/// Strategy for assigning partitions to members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Assignor {
    /// Each member gets consecutive partitions (`RangeAssignor`). In a rebalance, all members stop and give up all
    /// their partitions before the coordinator reassigns them.
    #[default]
    #[serde(alias = "org.apache.kafka.clients.consumer.RangeAssignor")]
    Range,
    /// Moves as few partitions as possible (`CooperativeStickyAssignor`). Members continue with the partitions that
    /// they keep, and a second rebalance assigns the revoked ones.
    #[serde(alias = "org.apache.kafka.clients.consumer.CooperativeStickyAssignor")]
    CooperativeSticky,
}

/// Starting position in a partition for which a group has no committed offset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum OffsetReset {
    /// The end of the partition. The group never sees earlier records.
    #[default]
    #[serde(alias = "latest")]
    Latest,
    /// The beginning of the partition.
    #[serde(alias = "earliest")]
    Earliest,
}

impl Default for ConsumerGroup {
    fn default() -> ConsumerGroup {
        ConsumerGroup {
            name: "consumers".into(),
            members: 1,
            topic: 0,
            output: None,
            work: Distribution::Fixed(SimDuration::ms(1)),
            commit: Commit::Auto,
            auto_commit_interval: SimDuration::secs(5),
            isolation: Isolation::ReadUncommitted,
            transaction_timeout: SimDuration::secs(60),
            assignor: Assignor::Range,
            static_membership: false,
            offset_reset: OffsetReset::Latest,
            session_timeout: SimDuration::secs(45),
            heartbeat_interval: SimDuration::secs(3),
            max_poll_interval: SimDuration::secs(300),
            max_poll_records: 500,
        }
    }
}

impl ConsumerGroup {
    /// Returns the member ID of a node with boot count `life`. A static member always uses 0, so its ID survives
    /// restarts.
    pub(super) fn member(&self, node: Peer, life: u32) -> (Peer, u32) {
        (node, if self.static_membership { 0 } else { life })
    }
}
