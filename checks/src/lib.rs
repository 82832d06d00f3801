//! Consistency checkers, property checks and metrics for simulated runs and external histories.
//! This crate is internal, and has no stable API.
//!
//! `histories` reads and writes history files, `query` checks them by model name, and `stats` summarizes many runs. All
//! depend only on histories and run records, never on a protocol's internals.

pub mod consistency;
pub mod findings;
pub mod histories;
mod intern;
pub mod metric;
pub mod properties;
pub mod query;
pub mod stats;
pub mod tables;
pub mod verdict;
