//! The result of a model's search for deadlocks among its nodes.

use sim_core::Peer;

/// The deadlocks at one instant.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Deadlocks {
    /// The deadlocks, which have no member in common.
    pub found: Vec<Deadlock>,
    /// Number of requests that the search examined. Squall waits longer after a costly search.
    pub examined: u64,
}

/// Requests that wait for each other, so that only a timeout, a cancellation or a failure can end their wait.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Deadlock {
    /// One sentence that names the resources.
    pub summary: String,
    /// The holders and waiters, one group a line.
    pub story: Vec<String>,
    /// The members, as (node, request ID). They identify the deadlock in a later search.
    pub members: Vec<(Peer, u64)>,
    /// The awaited resources, as (name, node of the waiters, number of waiters).
    pub awaited: Vec<(String, Peer, u32)>,
}
