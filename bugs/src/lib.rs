//! Finds a failing run, makes it small, and explains it. This crate is internal, and has no stable API.
//!
//! `hunt` adds faults to a scenario, `shrink` reduces a failure, `explain` tells its story, and `regressions` stores it.
//! A user's test of a scenario needs only the last, so the others are the feature `search`.

#[cfg(feature = "search")]
pub mod explain;
#[cfg(feature = "search")]
pub mod findings;
#[cfg(feature = "search")]
pub mod hunt;
pub mod regressions;
mod reseed;
pub mod safety;
#[cfg(feature = "search")]
pub mod shrink;
#[cfg(feature = "programs")]
pub mod suite;
#[cfg(feature = "search")]
pub mod verify;
