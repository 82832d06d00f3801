//! The detectors for failures of a whole run: outages, slow operations, unstable leaders, replicas that differ, and metrics.
//!
//! Their cause is seldom a single event. It is something that does not happen or that repeats, so these findings count
//! events, and compare the failing part of the run with the rest.

pub(crate) mod depositions;
pub(crate) mod failures;
pub(crate) mod hot_keys;
pub(crate) mod leadership;
pub(crate) mod replicas;
pub(crate) mod traffic;
pub(crate) mod trends;
pub(crate) mod waits;
