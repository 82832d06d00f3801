//! Metrics of replicated stores: stale reads, lost writes and convergence.

pub mod anomalies;
pub(crate) mod convergence;
pub(crate) mod staleness;
pub(crate) mod visibility;
