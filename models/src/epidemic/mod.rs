//! Gossip protocols: rumor mongering, anti-entropy, Plumtree, push-sum, SWIM and CRDTs, and a benchmark of failure
//! detectors.

pub(crate) mod crdt;
pub(crate) mod detector_benchmark;
pub(crate) mod gossip;
pub(crate) mod swim;
