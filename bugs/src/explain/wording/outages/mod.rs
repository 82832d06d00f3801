//! Words the findings on failures of a whole run.

pub(crate) mod failures;
pub(crate) mod leadership;
pub(crate) mod replicas;
pub(crate) mod traffic;
pub(crate) mod trends;
pub(crate) mod waits;
