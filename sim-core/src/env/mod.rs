//! The simulated environment of a node: network, disk, clock, CPU and random numbers.

pub mod clock;
pub mod cpu;
pub mod disk;
pub(crate) mod error_replies;
pub mod fingerprint;
pub(crate) mod in_progress;
pub mod network;
pub mod random;
pub(crate) mod usage;
