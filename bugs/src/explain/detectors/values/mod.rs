//! The detectors that follow the value of one operation from message to message, and find where it is lost, repeated,
//! reordered or late.

pub(crate) mod journey;
pub(crate) mod lost;
pub(crate) mod repeated;
pub(crate) mod routes;
pub(crate) mod slow;
