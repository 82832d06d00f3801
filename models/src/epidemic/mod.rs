//! Gossip protocols: rumor mongering, anti-entropy, Plumtree, push-sum, SWIM and CRDTs, and a benchmark of failure
//! detectors.

pub mod crdt;
pub mod detector_benchmark;
pub mod gossip;
pub mod swim;
