//! Consistency checkers, property checks and metrics for simulated runs and external histories.
//!
//! They depend only on histories and run records, never on a protocol's internals.

pub mod anomalies;
pub mod bounds;
pub mod budget;
pub mod check;
pub mod critical;
pub mod downtime;
pub mod evidence;
pub mod foreign;
pub mod format;
pub mod graph;
pub mod in_flight;
mod intern;
pub mod linearizability;
pub mod metrics;
mod naming;
pub mod outage;
pub mod property;
pub mod services;
pub mod statistics;
pub mod steady;
pub mod transactions;
pub mod verdict;
pub mod weak;
pub mod workloads;

pub use naming::Named;
