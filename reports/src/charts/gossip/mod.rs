//! Charts of gossip and membership protocols.

pub(crate) mod dissemination;
pub(crate) mod hops;
pub mod infection;
pub(crate) mod suspicions;
