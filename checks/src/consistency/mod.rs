//! Consistency checkers. Each decides whether a history satisfies a consistency model or a workload's invariant.

pub mod anomalies;
pub mod audit;
mod evidence;
pub(crate) mod graph;
pub mod linearizability;
pub(crate) mod result;
pub mod transactions;
pub mod vacuity;
pub mod weak;
pub mod workloads;
