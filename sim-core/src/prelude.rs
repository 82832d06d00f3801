//! The items needed to write a node: `use sim_core::prelude::*;`. None of them shadows Rust's prelude.

pub use crate::compat::released::WorldConfig;
pub use crate::engine::{NodeGroup, World};
pub use crate::env::disk::{SyncId, SyncResult};
pub use crate::nodes::payload::PayloadItem;
pub use crate::nodes::{Context, Node, Reply, Request, RequestId};
pub use crate::records::history::Reason;
pub use crate::types::peer::Peer;
pub use crate::types::time::{SimDuration, Time};
pub use crate::types::value::{Call, Key, Operation, Value};
pub use crate::types::vocabulary::Vocabulary;

#[doc(hidden)]
#[deprecated]
pub use crate::compat::prelude::*;
