//! The identity of a failure.

pub mod oracle;
