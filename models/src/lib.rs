//! Squall's models: protocols and services, written as state machines that run on the engine. They are grouped by
//! family, and `kit` has the parts that they share.
//!
//! A model depends only on the engine, never on scenarios, checkers or files. To write one, implement [`Model`].
//!
//! Each family of models is a feature. All are on by default.
//!
//! | feature | models |
//! |---|---|
//! | `consensus` | Raft, Multi-Paxos, Zab, PBFT |
//! | `stores` | Dynamo-style quorums, primary-backup, chain replication, a single server |
//! | `epidemic` | rumors, anti-entropy, push-sum, Plumtree, SWIM, failure detectors, CRDTs |
//! | `messaging` | a partitioned log, a task queue |
//! | `coordination` | a lock service, atomic commit, optimistic concurrency |
//! | `services` | a graph of services under load |

#![cfg_attr(
    not(all(feature = "epidemic", feature = "messaging", feature = "coordination", feature = "services")),
    allow(
        dead_code,
        unused_imports,
        unused_macros,
        reason = "each family uses only a part of the shared code"
    )
)]

#[doc(hidden)]
pub mod __private;
#[doc(hidden)]
mod compat;
#[cfg(feature = "consensus")]
#[doc(hidden)]
mod consensus;
#[cfg(feature = "coordination")]
#[doc(hidden)]
mod coordination;
pub mod details;
#[cfg(feature = "epidemic")]
#[doc(hidden)]
mod epidemic;
#[doc(hidden)]
mod interface;
mod kit;
#[cfg(feature = "messaging")]
#[doc(hidden)]
mod messaging;
#[cfg(feature = "services")]
#[doc(hidden)]
mod services;
pub mod settings;
#[cfg(feature = "stores")]
mod stores;

// Writing a model.
pub use crate::interface::surviving_writes::SurvivingWrites;
pub use crate::interface::{
    Cluster, Delays, Knob, Model, NodeState, ObservedAt, ReplicaState, Replicas, StateView, facts,
};
pub use crate::kit::wal::{Opened, Recovery, Wal};
pub use crate::kit::{Command, KvStore};

// The built-in models.
#[cfg(feature = "coordination")]
#[doc(inline)]
pub use crate::compat::contention::Contention;
#[cfg(feature = "consensus")]
#[doc(inline)]
pub use crate::compat::pbft::Pbft;
#[cfg(feature = "messaging")]
#[doc(inline)]
pub use crate::compat::queue::TaskQueue;
#[cfg(feature = "coordination")]
#[doc(inline)]
pub use crate::compat::transaction::Transactions;
#[cfg(feature = "consensus")]
pub use crate::consensus::paxos::{Paxos, Synod};
#[cfg(feature = "consensus")]
pub use crate::consensus::raft::{Etcd, Raft};
#[cfg(feature = "consensus")]
pub use crate::consensus::zab::{Zab, ZooKeeper};
#[cfg(feature = "coordination")]
pub use crate::coordination::lock::LockService;
#[cfg(feature = "epidemic")]
pub use crate::epidemic::crdt::Crdt;
#[cfg(feature = "epidemic")]
pub use crate::epidemic::detector_benchmark::Detectors;
#[cfg(feature = "epidemic")]
pub use crate::epidemic::gossip::anti_entropy::AntiEntropy;
#[cfg(feature = "epidemic")]
pub use crate::epidemic::gossip::plumtree::Plumtree;
#[cfg(feature = "epidemic")]
pub use crate::epidemic::gossip::push_sum::PushSum;
#[cfg(feature = "epidemic")]
pub use crate::epidemic::gossip::rumor::Rumor;
#[cfg(feature = "epidemic")]
pub use crate::epidemic::swim::{Memberlist, Swim};
#[cfg(feature = "messaging")]
pub use crate::messaging::log::PartitionedLog;
#[cfg(feature = "messaging")]
pub use crate::messaging::log::kafka::{Kafka, KafkaGroup};
#[cfg(feature = "messaging")]
pub use crate::messaging::queue::rabbitmq::{ClientLibrary, HaMode, HaSyncMode, QueueType, RabbitMq};
#[cfg(feature = "services")]
pub use crate::services::Service;
#[cfg(feature = "stores")]
pub use crate::stores::chain::Chain;
#[cfg(feature = "stores")]
pub use crate::stores::primary_backup::Replication;
#[cfg(feature = "stores")]
pub use crate::stores::primary_backup::patroni::Patroni;
#[cfg(feature = "stores")]
pub use crate::stores::quorum::Quorum;
#[cfg(feature = "stores")]
pub use crate::stores::redis::{AppendFsync, Sentinel};
#[cfg(feature = "stores")]
pub use crate::stores::solo::Solo;

// The paths of released versions.
#[doc(hidden)]
#[deprecated]
pub use crate::compat::*;
