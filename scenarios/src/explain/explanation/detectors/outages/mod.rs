//! The detectors for failures of a whole run: outages, slow operations, unstable leaders, replicas that differ, and metrics.
//!
//! Their cause is seldom a single event. It is something that does not happen or that repeats, so these findings count
//! events, and compare the failing part of the run with the rest.

pub mod depositions;
pub mod failures;
pub mod hot_keys;
pub mod leadership;
pub mod replicas;
pub mod traffic;
pub mod trends;
pub mod waits;
