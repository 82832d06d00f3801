//! Event handling at a node.

mod arrivals;
mod process;
mod tasks;
