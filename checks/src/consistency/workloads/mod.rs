//! Checkers for special-purpose workloads that each test one invariant: bank transfers, grow-only sets, counters, logs
//! with or without retention, exactly-once effects, long forks and write skew.
//!
//! They detect fewer anomalies than the general checkers, but need less information and report in the workload's terms.
//! They follow Jepsen's workloads of the same names.

pub mod backlog;
pub mod bank;
pub mod consumed;
pub mod counter;
pub mod delivery;
pub mod effects;
pub(crate) mod final_sum;
pub(crate) mod kafka;
pub mod long_fork;
pub(crate) mod replies;
pub mod retained;
pub mod set_full;
pub mod write_skew;
