//! Finds a failing run, makes it small, and explains it. This crate is internal, and has no stable API.
//!
//! `hunt` adds faults to a scenario, `shrink` reduces a failure, `explain` tells its story, and `regressions` stores it.

pub mod explain;
pub mod findings;
pub mod hunt;
pub mod regressions;
mod reseed;
pub mod shrink;
#[cfg(feature = "programs")]
pub mod suite;
pub mod verify;
