//! The trait [`Model`], which gives your nodes every command of Squall, and parts that many protocols need.
//!
//! The built-in models are here by name, for tests such as `check::<Raft>(…)`. Their settings are text, as in a scenario.

pub use models::interface::spans::SpanKind;
pub use models::interface::surviving_writes::{Acknowledged, SurvivingWrites, WriteId};
pub use models::interface::{
    Cluster, CommonQuantity, CommonSetting, Contents, Delays, DiskView, Knob, Model, NodeState, ObservedAt,
    ReplicaState, Replicas, StateView,
};
#[doc(no_inline)] // The default parameter of `Wal`, and its bound.
pub use models::kit::wal::lazy_record::{NoRecord, Record};
pub use models::kit::wal::{Lsn, Opened, Recovery, Wal};
pub use models::kit::{Command, KvStore};

// The built-in models.
#[cfg(feature = "services")]
#[doc(no_inline)]
pub use models::services::Service;
#[cfg(feature = "consensus")]
#[doc(no_inline)]
pub use models::{
    consensus::paxos::{Paxos, Synod},
    consensus::pbft::Pbft,
    consensus::raft::{Etcd, Raft},
    consensus::zab::{Zab, ZooKeeper},
};
#[cfg(feature = "coordination")]
#[doc(no_inline)]
pub use models::{
    coordination::contention::Contention, coordination::lock::LockService,
    coordination::transaction::Transactions,
};
#[cfg(feature = "epidemic")]
#[doc(no_inline)]
pub use models::{
    epidemic::crdt::Crdt,
    epidemic::detector_benchmark::Detectors,
    epidemic::gossip::{anti_entropy::AntiEntropy, plumtree::Plumtree, push_sum::PushSum, rumor::Rumor},
    epidemic::swim::{Memberlist, Swim},
};
#[cfg(feature = "messaging")]
#[doc(no_inline)]
pub use models::{
    messaging::log::{PartitionedLog, kafka::Kafka},
    messaging::queue::{TaskQueue, rabbitmq::RabbitMq},
};
#[cfg(feature = "stores")]
#[doc(no_inline)]
pub use models::{
    stores::chain::Chain,
    stores::primary_backup::{Replication, patroni::Patroni},
    stores::quorum::Quorum,
    stores::redis::Sentinel,
    stores::solo::Solo,
};

/// The facts that [`StateView::show`] turns into the diagrams of the lecture view.
pub mod facts {
    pub use models::interface::facts::{
        Beliefs, Byzantine, ConsumerOffset, Dependency, Digest, ElectionTimer, Fact, Falsehood,
        FollowerProgress, Heartbeats, HeldAttempts, HeldTasks, Instance, Knowledge, Occupancy, OpenAttempt,
        PartitionLeader, PartitionReplica, Probe, ProbeStage, QuorumRound, QuorumSizes, Refusal,
        RefusalReason, ReplicaValue, ReplicatedEntry, ReplicatedLog, Rounds, SizeControl, Tally, Vote,
    };
}
