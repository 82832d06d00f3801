//! The parts of a node: its handlers, its context, and the types of time, operations, disks and records.
//!
//! [`prelude`](crate::prelude) has the names that most protocols need.

// Nodes.
pub use sim_core::env::clock::Clock;
pub use sim_core::env::disk::{Disk, FileId, SyncId, SyncResult};
pub use sim_core::env::random::Rng;
pub use sim_core::node_kinds;
pub use sim_core::nodes::consistency_level::ConsistencyLevel;
pub use sim_core::nodes::payload::PayloadItem;
pub use sim_core::nodes::{Context, Node, Reply, Request, RequestId, ScheduledWork, Token};

// Time, units, addresses and operations.
pub use sim_core::types::peer::Peer;
pub use sim_core::types::time::{SimDuration, Time};
pub use sim_core::types::units::{Bytes, Rate, Ratio};
pub use sim_core::types::value::{Call, Key, MicroOp, Operation, Value};

// A model's settings and names.
pub use sim_core::engine::NodeGroup;
pub use sim_core::env::random::distribution::Distribution;
pub use sim_core::observers::recording::{LogEntry, StateSnapshot};
pub use sim_core::records::terminology::{EpochName, RoleClass, Terminology};
pub use sim_core::types::config_error::ConfigError;
pub use sim_core::types::describe::Describe;
pub use sim_core::types::vocabulary::Vocabulary;

// Invariants.
pub use sim_core::engine::States;
#[doc(no_inline)] // Every `Node` has this trait, which bounds the types below.
pub use sim_core::engine::nodes::dispatch::EngineNode;
pub use sim_core::engine::nodes::dispatch::NodeInput;
pub use sim_core::engine::observer::{CausalLink, Observer, SimEvent, Step};
pub use sim_core::env::network::DropReason;
pub use sim_core::nodes::{Effect, Status};
pub use sim_core::records::Violation;
pub use sim_core::records::involved::Involved;

// The result of a run.
pub use sim_core::env::fingerprint::Fingerprint;
pub use sim_core::env::network::counts::NetworkCounts;
pub use sim_core::faults::FaultKind;
pub use sim_core::records::history::{Answer, Entry, History, Outcome, Reason};
pub use sim_core::records::{
    Injection, Measure, NodeInfo, ProcessChange, ProcessEvent, Record, StatusChange, TraceSpan,
};

/// The types behind [`Describe`].
pub mod types {
    /// The description of a setting's type.
    pub mod describe {
        pub use sim_core::types::describe::Shape;
        #[doc(hidden)] // For the derive macro.
        pub use sim_core::types::describe::{Description, Member, Spelling};
    }
}
