//! Checkers for special-purpose workloads that each test one invariant: bank transfers, grow-only sets, counters, logs
//! with or without retention, exactly-once effects, long forks and write skew.
//!
//! They detect fewer anomalies than the general checkers, but need less information and report in the workload's terms.
//! They follow Jepsen's workloads of the same names.

pub(crate) mod backlog;
pub(crate) mod bank;
pub(crate) mod consumed;
pub(crate) mod counter;
pub(crate) mod delivery;
pub(crate) mod effects;
pub(crate) mod final_sum;
pub(crate) mod kafka;
pub(crate) mod long_fork;
pub(crate) mod replies;
pub(crate) mod retained;
pub(crate) mod set_full;
pub(crate) mod write_skew;
