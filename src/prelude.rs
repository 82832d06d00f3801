//! Common imports for implementing a protocol: `use squall::prelude::*;`. None of them shadows a name in Rust's
//! prelude.

pub use crate::checks::verdict::{self, DetailedVerdict};
pub use crate::checks::{Check, Finished, MetricDescriptor, MetricSet, Metrics, Phases};
pub use crate::models::{Cluster, Knob, Model, NodeState, ObservedAt, StateView};
pub use crate::sim_core::{
    self, Answer, Call, ConfigError, Context, Describe, Entry, EpochName, Involved, Key, LogEntry, Node,
    NodeGroup, Observer, Operation, Outcome, Peer, Reason, Record, Reply, Request, RequestId, RoleClass,
    SimDuration, Step, SyncId, SyncResult, Terminology, Time, Value, Violation, Vocabulary,
};
