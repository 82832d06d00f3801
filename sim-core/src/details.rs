//! The other types that this crate's signatures name. Most programs need none of them.

pub use crate::compat::released::{Effect, NodeInput};
pub use crate::engine::limits::{Limits, ProgressHandle};
pub use crate::engine::nodes::any_node::AnyNode;
pub use crate::engine::nodes::dispatch::EngineNode;
pub use crate::engine::observer::{CausalLink, DynObserver};
pub use crate::env::disk::LazyBytes;
pub use crate::env::network::DropReason;
pub use crate::env::network::counts::NetworkCounts;
pub use crate::env::network::topology::ZoneId;
pub use crate::faults::target::Names;
pub use crate::faults::validate_names::UndefinedName;
pub use crate::nodes::Status;
pub use crate::nodes::context::ScheduledWork;
pub use crate::observers::recording::StateSnapshot;
pub use crate::observers::trace::TraceLine;
pub use crate::policy::stack::Stack;
pub use crate::records::{ConvergedInterval, NodeInfo, PartitionGroups, ProcessChange, ProcessEvent};
pub use crate::types::describe::{Description, Member, Shape};
