//! The key-value store under Raft's name for it: the state machine.

pub use crate::kit::KvStore as Machine;
