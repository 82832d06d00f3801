//! Workloads for the other simulators that are Rust libraries, each written in that library's usual style.

mod nexosim;
mod turmoil;

use crate::worker::Measured;

/// Takes one measurement, or returns `None` if no linked peer of this name has the workload.
#[must_use]
pub fn measure(engine: &str, workload: &str, size: u32, budget_s: f64) -> Option<Measured> {
    match (engine, workload) {
        ("nexosim", "H") => Some(nexosim::hold(size, budget_s)),
        ("nexosim", "P") => Some(nexosim::ping(size, budget_s)),
        ("nexosim", "S") => Some(nexosim::seeds(budget_s)),
        ("turmoil", "H") => Some(turmoil::hold(size, budget_s)),
        ("turmoil", "P") => Some(turmoil::ping(size, budget_s)),
        ("turmoil", "S") => Some(turmoil::seeds(budget_s)),
        _ => None,
    }
}
