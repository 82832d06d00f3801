//! Event handling at a node.

pub(crate) mod any_node;
mod arrivals;
pub(crate) mod dispatch;
pub(crate) mod inbox;
mod process;
mod tasks;
