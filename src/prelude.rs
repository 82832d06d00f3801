//! Common imports for implementing a protocol: `use squall::prelude::*;`. None of them shadows a name in Rust's
//! prelude.

pub use scenarios::checks::check::{Check, Finished};
pub use scenarios::checks::metrics::{About, MetricSet, Metrics, Phases};
pub use scenarios::checks::verdict::{self, Judged};
pub use scenarios::models::model::{Cluster, Model, Moment, NodeState, StateView, Words};
pub use scenarios::sim_core;
pub use scenarios::sim_core::describe::Describe;
pub use scenarios::sim_core::disk::{SyncId, SyncResult};
pub use scenarios::sim_core::history::{Answer, Entry, Outcome, Reason};
pub use scenarios::sim_core::node::{Context, Node, Reply, Request, RequestId};
pub use scenarios::sim_core::observer::{Involved, Observer, Step};
pub use scenarios::sim_core::peer::Peer;
pub use scenarios::sim_core::record::{Record, Violation};
pub use scenarios::sim_core::recording::LogEntry;
pub use scenarios::sim_core::terminology::{EpochName, RoleClass, Terminology};
pub use scenarios::sim_core::time::{Span, Time};
pub use scenarios::sim_core::value::{Call, Key, Operation, Value};
pub use scenarios::sim_core::world::{ConfigError, NodeGroup};
