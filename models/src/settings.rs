//! The types within the built-in models' settings.
//!
//! They lack some newer settings. `Scenario::set` and `squall::sim` take text, and reach all of them.

/// Settings of [`Paxos`](crate::Paxos).
#[cfg(feature = "consensus")]
pub mod paxos {
    pub use crate::consensus::paxos::{Bug, Proposers, Reads};
}

/// Settings of [`Pbft`](crate::Pbft).
#[cfg(feature = "consensus")]
pub mod pbft {
    pub use crate::consensus::pbft::{ByzantineBehavior, Liar};
}

/// Settings of [`Raft`](crate::Raft).
#[cfg(feature = "consensus")]
pub mod raft {
    pub use crate::consensus::raft::config::{Bug, Persistence, Quorums, Reads, Snapshots};
    pub use crate::consensus::raft::membership::admin::{Action, Admin, MembershipChange};
}

/// Settings of [`Zab`](crate::Zab).
#[cfg(feature = "consensus")]
pub mod zab {
    pub use crate::consensus::zab::Reads;
}

/// Settings of [`LockService`](crate::LockService).
#[cfg(feature = "coordination")]
pub mod lock {
    pub use crate::coordination::lock::Purpose;
}

/// Settings of [`Transactions`](crate::Transactions).
#[cfg(feature = "coordination")]
pub mod transactions {
    pub use crate::coordination::transaction::{
        IdempotencyKeys, KeyWritePoint, Protocol, Publish, ReplyPoint,
    };
}

/// Settings of [`Crdt`](crate::Crdt).
#[cfg(feature = "epidemic")]
pub mod crdt {
    pub use crate::epidemic::crdt::{DeltaMode, Dissemination, Kind};
}

/// Settings of the gossip protocols.
#[cfg(feature = "epidemic")]
pub mod gossip {
    pub use crate::epidemic::gossip::anti_entropy::Compare;
    pub use crate::epidemic::gossip::plumtree::Tree;
    pub use crate::epidemic::gossip::push_sum::Values;
    pub use crate::epidemic::gossip::rumor::config::{CallSchedule, Exchange, Feedback, StopRule};
}

/// Settings of [`Swim`](crate::Swim).
#[cfg(feature = "epidemic")]
pub mod swim {
    pub use crate::epidemic::swim::config::{Choice, Gossip, Lifeguard, Phases, Suspicion};
}

/// Settings of failure detectors.
pub mod detectors {
    pub use crate::kit::detector::Detector;
    pub use crate::kit::detector::phi::{IntervalDistribution, Phi};
    pub use crate::kit::detector::presets::{Akka, Cassandra};
}

/// Settings of [`PartitionedLog`](crate::PartitionedLog).
#[cfg(feature = "messaging")]
pub mod log {
    pub use crate::messaging::log::cleanup::config::{Cleanup, Compaction};
    pub use crate::messaging::log::groups::config::{
        Assignor, Commit, ConsumerGroup, Isolation, OffsetReset,
    };
    pub use crate::messaging::log::projection::config::{Projection, Reads, Rebuild};
    pub use crate::messaging::log::{Acks, Partitioner, Truncation};
}

/// Settings of [`TaskQueue`](crate::TaskQueue).
#[cfg(feature = "messaging")]
pub mod queue {
    pub use crate::messaging::queue::{Acknowledge, Promote, Queue};
}

/// Settings of [`Service`](crate::Service).
#[cfg(feature = "services")]
pub mod service {
    pub use crate::services::policy::cache::CacheConfig;
    pub use crate::services::policy::dedup::DedupConfig;
    pub use crate::services::policy::eviction::Evict;
    pub use crate::services::policy::queue::Discipline;
    pub use crate::services::policy::shed::ShedConfig;
    pub use crate::services::settings::balancer::{
        BalancerConfig, Choice, HealthCheck, OutlierDetection, Outliers, RateOutliers, Retries,
    };
    pub use crate::services::settings::broker::Broker;
    pub use crate::services::settings::connections::grpc::{Grpc, GrpcPolicy};
    pub use crate::services::settings::connections::hikari::HikariCP;
    pub use crate::services::settings::connections::{ConnectionPool, Connections, Http2, Reconnect};
    pub use crate::services::settings::flow::{SagaStage, Times};
    pub use crate::services::settings::platform::autoscaling::{
        Autoscale, Level, ScaleRule, ScalingBehavior, ScalingLimit,
    };
    pub use crate::services::settings::platform::int_or_percent::Amount;
    pub use crate::services::settings::platform::pod::{Check, ContainerProbe, Lifecycle};
    pub use crate::services::settings::platform::resources::{Limits, Machines, Memory, Requests, WarmUp};
    pub use crate::services::settings::platform::rollout::{
        DisruptionBudget, Rollback, Rollout, Strategy, Version,
    };
    pub use crate::services::settings::platform::utilization::Utilization;
    pub use crate::services::settings::price::Price;
    pub use crate::services::settings::proxies::Proxy;
    pub use crate::services::settings::proxies::envoy::{
        Envoy, EnvoyHealthCheck, EnvoyRetryBudget, LbPolicy,
    };
    pub use crate::services::settings::proxies::haproxy::{
        Balance, Haproxy, HttpReuse, Observe, OnError, OnMarkedDown,
    };
    pub use crate::services::settings::proxies::nginx::{NextUpstream, Nginx};
    pub use crate::services::settings::proxies::pgbouncer::{PgBouncer, PoolMode};
    pub use crate::services::settings::resources::{LockMode, LockSpec, PoolSpec, ResourceScope, WaitOrder};
    pub use crate::services::settings::shared::Shared;
    pub use crate::services::settings::steps::{Edge, Step};
    pub use crate::services::settings::store::{Store, StoreSpec};
    pub use crate::services::settings::topics::{Subscription, TopicSpec};
    pub use crate::services::settings::transactions::{JobSpec, LeaseSpec};
    pub use crate::services::settings::{
        Capacity, Cores, Deploy, OnCancel, Pauses, Probe, Ranges, Recycle, Scaling, ServiceSpec, Slowdown,
        Threads, Users,
    };
}

/// Settings of [`Replication`](crate::Replication).
#[cfg(feature = "stores")]
pub mod replication {
    pub use crate::stores::primary_backup::config::{Commit, Confirm, Fencing, Reads, WaitPoint};
}

/// Settings of [`Quorum`](crate::Quorum).
#[cfg(feature = "stores")]
pub mod quorum {
    pub use crate::stores::quorum::config::{Action, Admin, Placement, Probe};
    pub use crate::stores::quorum::versions::Versions;
    pub use crate::stores::quorum::{AntiEntropy, Contact, Context, Liveness, Persistence, Reads, Sloppy};
}
