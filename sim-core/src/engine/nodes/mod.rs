//! Event handling at a node.

pub mod any_node;
mod arrivals;
pub mod dispatch;
pub(crate) mod inbox;
mod process;
mod tasks;
