//! Consistency checkers. Each decides whether a history satisfies a consistency model or a workload's invariant.

pub(crate) mod anomalies;
pub(crate) mod audit;
mod evidence;
pub(crate) mod graph;
pub(crate) mod linearizability;
pub(crate) mod result;
pub(crate) mod transactions;
pub(crate) mod vacuity;
pub(crate) mod weak;
pub(crate) mod workloads;
