//! The items that Squall's other crates and this crate's tests use. They are outside the promise of compatibility.

#[cfg(feature = "consensus")]
pub use crate::consensus::paxos::Proposers;
#[cfg(feature = "consensus")]
pub use crate::consensus::pbft::{ByzantineBehavior, Liar};
#[cfg(feature = "consensus")]
pub use crate::consensus::raft::invariants::ServerStep;
#[cfg(feature = "consensus")]
pub use crate::consensus::raft::{
    Action, Admin, Invariants, MembershipChange, Persistence, RaftConfig, RaftNode, Snapshots,
};
#[cfg(feature = "coordination")]
pub use crate::coordination::contention::{Contention, ContentionNode};
#[cfg(feature = "coordination")]
pub use crate::coordination::transaction::{Protocol, Publish, ReplyPoint, Transactions};
#[cfg(feature = "epidemic")]
pub use crate::epidemic::gossip::rumor::{CallSchedule, Exchange, Feedback, StopRule};
#[cfg(feature = "epidemic")]
pub use crate::epidemic::swim::formulas::{periods_to_first_probe, periods_to_first_probe_unsynchronised};
pub use crate::interface::deadlock::{Deadlock, Deadlocks};
pub use crate::interface::external::{External, needs_servers};
pub use crate::interface::file_system::FileSystem;
pub use crate::interface::planning::{Component, MarkCounts, Resource, Unknown};
pub use crate::interface::prices::check_prices;
pub use crate::interface::progress::{Observed, Promise, Scope};
pub use crate::interface::runnable::{
    ClusterSample, Convergence, Ending, Runnable, SampleKind, Setup, Simulation, StopTrigger, TypedRun, Watch,
};
pub use crate::interface::runtime::{FaultReach, Hosting, Runtime, RuntimeSpec};
pub use crate::interface::spans::{SpanKind, TraceDetails};
pub use crate::interface::surviving_writes::Acknowledged;
pub use crate::interface::{Contents, IS_RELEASE_BUILD, Loop, NodeCount, PAST_RECORDED_LOAD};
#[cfg(feature = "messaging")]
pub use crate::messaging::log::cleanup::config::Cleanup;
#[cfg(feature = "messaging")]
pub use crate::messaging::log::{Acks, Truncation};
#[cfg(feature = "messaging")]
pub use crate::messaging::queue::{Acknowledge, Promote, Queue};
#[cfg(feature = "services")]
pub use crate::services::node::ServiceNode;
#[cfg(feature = "services")]
pub use crate::services::policy::cache::CacheConfig;
#[cfg(feature = "services")]
pub use crate::services::policy::shed::ShedConfig;
#[cfg(feature = "services")]
pub use crate::services::runtime::caller::balancer::Balancer;
#[cfg(feature = "services")]
pub use crate::services::settings::{Edge, ServiceSpec, Step, Subscription, TopicSpec};
#[cfg(feature = "stores")]
pub use crate::stores::primary_backup::{Commit, Member};

pub use crate::interface::capabilities::{
    Capabilities, ClientRules, FaultWarnings, LiveNodes, Probes, ReadinessProbe, TotalsProbe,
};
pub use crate::interface::exchanges::{Exchanges, Logged, Turn, Wait};

pub mod compat {
    pub use crate::compat::hooks::{check_clients, fault_warning};
}

pub mod chain {
    #[cfg(feature = "stores")]
    pub use crate::stores::chain::{Chain, Timer};
}

pub mod external {
    pub use crate::interface::external::{CHECK, FAILED, Unfinished};
}

pub mod lock {
    #[cfg(feature = "coordination")]
    pub use crate::coordination::lock::LockService;
}

pub mod log {
    #[cfg(feature = "messaging")]
    pub use crate::messaging::log::{PartitionedLog, Timer};
}

pub mod paxos {
    #[cfg(feature = "consensus")]
    pub use crate::consensus::paxos::{Bug, Paxos, Timer};
}

pub mod pbft {
    #[cfg(feature = "consensus")]
    pub use crate::consensus::pbft::{Pbft, Timer};
}

pub mod primary_backup {
    #[cfg(feature = "stores")]
    pub use crate::stores::primary_backup::Replication;
}

pub mod queue {
    #[cfg(feature = "messaging")]
    pub use crate::messaging::queue::{TaskQueue, Timer};
}

pub mod raft {
    #[cfg(feature = "consensus")]
    pub use crate::consensus::raft::message::{Message, Timer};
    #[cfg(feature = "consensus")]
    pub use crate::consensus::raft::{Bug, Raft, Reads};
}

pub mod services {
    #[cfg(feature = "services")]
    pub use crate::services::Service;
    #[cfg(feature = "services")]
    pub use crate::services::messages::Message;
}

pub mod transaction {
    #[cfg(feature = "coordination")]
    pub use crate::coordination::transaction::Timer;
}

pub mod zab {
    #[cfg(feature = "consensus")]
    pub use crate::consensus::zab::{Reads, Timer, Zab};
}
