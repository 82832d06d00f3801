//! Workloads for the other simulators that are Rust libraries, each written in that library's usual style.

pub mod nexosim;
pub mod turmoil;
