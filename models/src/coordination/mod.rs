//! Coordination between services: locks with leases, atomic commit, and optimistic concurrency.

pub mod contention;
pub mod lock;
pub mod transaction;
