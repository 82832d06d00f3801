//! The log that the primary writes and replicas copy.

pub use crate::kit::replicated_log::{Entry, Log, Position};
