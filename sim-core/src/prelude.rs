//! The items needed to write a node: `use sim_core::prelude::*;`. None of them shadows Rust's prelude.

pub use crate::carried::Carried;
pub use crate::disk::{SyncId, SyncResult};
pub use crate::history::Reason;
pub use crate::node::{Context, Node, Reply, Request, RequestId, Words};
pub use crate::peer::Peer;
pub use crate::time::{Span, Time};
pub use crate::value::{Call, Key, Operation, Value};
pub use crate::world::{NodeGroup, World, WorldConfig};
