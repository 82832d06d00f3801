//! Gossip protocols: rumor mongering, anti-entropy, Plumtree, SWIM, failure detectors and CRDTs.

pub(crate) mod crdt;
pub(crate) mod detector_benchmark;
pub mod gossip;
pub mod swim;
