//! Coordination between services: locks with leases, atomic commit, and optimistic concurrency.

pub(crate) mod contention;
pub(crate) mod lock;
pub(crate) mod transaction;
