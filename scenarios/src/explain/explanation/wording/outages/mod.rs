//! Words the findings on failures of a whole run.

pub mod failures;
pub mod leadership;
pub mod replicas;
pub mod traffic;
pub mod trends;
pub mod waits;
