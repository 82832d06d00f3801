//! Facts for the diagram of logs and queues.

use serde::Serialize;
use sim_core::Peer;
use sim_core::env::fingerprint::content_hash;

use super::Fact;

/// A node's replica of one partition. A model that shows it gets the diagram of partitions, to which
/// [`PartitionLeader`] and [`ConsumerOffset`] add.
///
/// ```
/// use models::interface::StateView;
/// use models::interface::facts::PartitionReplica;
///
/// fn inspect(view: &mut StateView<'_>) {
///     // Partition 0 has ten records, of which eight are committed. Those from offset 6 on are of epoch 2.
///     view.show(&PartitionReplica::new(0, 0..10, 8).epoch(2, 6));
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PartitionReplica {
    partition: u32,
    start: u64,
    end: u64,
    high_watermark: u64,
    /// Each epoch, with the offset of its first record.
    epochs: Vec<(u64, u64)>,
}

impl PartitionReplica {
    /// A replica with the records at `offsets`. Consumers may read those below `high_watermark`.
    #[must_use]
    pub fn new(partition: u32, offsets: std::ops::Range<u64>, high_watermark: u64) -> PartitionReplica {
        let (start, end) = (offsets.start, offsets.end);
        PartitionReplica { partition, start, end, high_watermark, epochs: Vec::new() }
    }

    /// Adds the offset of the first record that the leader of `epoch` wrote. Records are coloured by epoch.
    #[must_use]
    pub fn epoch(mut self, epoch: u64, first_offset: u64) -> PartitionReplica {
        self.epochs.push((epoch, first_offset));
        self
    }
}

impl Fact for PartitionReplica {
    const KIND: &'static str = "partition replica";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.partition.to_string()
    }
}

/// The leader and the in-sync replicas of a partition. Only the node that decides them shows this fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PartitionLeader {
    partition: u32,
    #[cfg_attr(test, ts(as = "Option<u32>"))]
    leader: Option<Peer>,
    epoch: u64,
    #[cfg_attr(test, ts(as = "Vec<u32>"))]
    in_sync: Vec<Peer>,
}

impl PartitionLeader {
    /// `in_sync` includes the leader.
    #[must_use]
    pub fn new(partition: u32, leader: Option<Peer>, epoch: u64, in_sync: &[Peer]) -> PartitionLeader {
        PartitionLeader { partition, leader, epoch, in_sync: in_sync.to_vec() }
    }
}

impl Fact for PartitionLeader {
    const KIND: &'static str = "partition leader";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.partition.to_string()
    }
}

/// The offset of the next record that a consumer reads from a partition.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ConsumerOffset {
    partition: u32,
    offset: u64,
    /// The group of a committed offset; `None` for a consumer's position.
    group: Option<String>,
}

impl ConsumerOffset {
    /// The position of the node that shows the fact.
    #[must_use]
    pub fn position(partition: u32, offset: u64) -> ConsumerOffset {
        ConsumerOffset { partition, offset, group: None }
    }

    /// The committed offset of a consumer group, from which a new member continues.
    #[must_use]
    pub fn committed(group: &str, partition: u32, offset: u64) -> ConsumerOffset {
        ConsumerOffset { partition, offset, group: Some(group.into()) }
    }
}

impl Fact for ConsumerOffset {
    const KIND: &'static str = "consumer offset";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        format!("{} {}", self.partition, self.group.as_deref().unwrap_or_default())
    }
}

/// The tasks at a broker or at a worker. A model that shows them gets the diagram of a task queue.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct HeldTasks {
    holder: Holder,
    count: usize,
    /// The ID of each of the first tasks, and whether it is active.
    first: Vec<(u64, bool)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "lowercase")]
enum Holder {
    Leader,
    Replica,
    Worker,
}

impl HeldTasks {
    /// The number of tasks that are drawn one by one.
    const DRAWN: usize = 12;

    /// The tasks of the broker that delivers them, oldest first. Each has an ID, and is at a worker or not.
    #[must_use]
    pub fn leader(count: usize, tasks: impl Iterator<Item = (u64, bool)>) -> HeldTasks {
        HeldTasks { holder: Holder::Leader, count, first: tasks.take(HeldTasks::DRAWN).collect() }
    }

    /// The IDs of the tasks of a broker that keeps a copy, oldest first.
    #[must_use]
    pub fn replica(count: usize, tasks: impl Iterator<Item = u64>) -> HeldTasks {
        HeldTasks { holder: Holder::Replica, ..HeldTasks::leader(count, tasks.map(|id| (id, false))) }
    }

    /// The tasks of a worker. Each has an ID, and is running or not.
    #[must_use]
    pub fn worker(count: usize, tasks: impl Iterator<Item = (u64, bool)>) -> HeldTasks {
        HeldTasks { holder: Holder::Worker, ..HeldTasks::leader(count, tasks) }
    }
}

impl Fact for HeldTasks {
    const KIND: &'static str = "held tasks";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}
