//! The detectors that follow the value of one operation from message to message, and find where it is lost, repeated,
//! reordered or late.

pub mod journey;
pub mod lost;
pub mod repeated;
pub mod routes;
pub mod slow;
