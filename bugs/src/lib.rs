//! Searches for failing runs. `explore` tries seeds, `hunt` adds faults, `shrink` reduces a failure, and `regressions`
//! stores it.

pub(crate) mod explore;
pub(crate) mod findings;
mod hidden;
pub(crate) mod hunt;
pub(crate) mod regressions;
pub(crate) mod shrink;
#[cfg(feature = "programs")]
pub(crate) mod suite;
pub(crate) mod verify;
