//! Explains the failures of a whole run: outages, slow operations, unstable leaders, replicas that differ, and metrics.
//!
//! Their cause is seldom a single event. It is something that does not happen or that repeats, so these findings count
//! events, and compare the failing part of the run with the rest.

mod failures;
mod hot_keys;
mod leadership;
mod replicas;
mod traffic;
mod trends;
mod waits;
