//! Rules and helpers for the settings of the consensus models that a hunt may vary.
//!
//! These protocols are safe under any timing and with any batches. Absent are the settings on which safety rests:
//! quorums, persistence, checksums, sessions, the kind of reads, and a lease's bound on drift.

use sim_core::{Distribution, SimDuration};

use crate::interface::{Cluster, Knob};

/// Returns the sizes of a cluster that decides by majorities. One or two nodes stay: a setting such as local reads can be
/// safe there only.
pub(super) fn majorities(cluster: &Cluster) -> Knob {
    Knob::nodes([3, 4, 5].into_iter().filter(|_| cluster.nodes >= 3))
}

/// Returns two shorter ranges for a randomized timeout, and a narrow one in which candidates collide.
pub(super) fn random_timeout(path: &str, timeout: &Distribution) -> Knob {
    let mean = timeout.mean().unwrap_or_else(|| timeout.least());
    let range = |(min, max)| format!("Uniform(min: {}, max: {})", part(mean, min), part(mean, max));
    Knob::new(path, [(2, 4), (4, 8), (8, 10)].map(range))
}

/// Returns so many ninths of a duration.
fn part(whole: SimDuration, ninths: u64) -> SimDuration {
    SimDuration::us(whole.0 / 9_000 * ninths)
}
