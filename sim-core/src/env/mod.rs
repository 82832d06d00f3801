//! The simulated environment of a node: network, disk, clock, CPU and random numbers.

pub(crate) mod clock;
pub(crate) mod cpu;
pub(crate) mod disk;
pub(crate) mod error_replies;
pub(crate) mod fingerprint;
pub(crate) mod in_progress;
pub(crate) mod network;
pub(crate) mod random;
pub(crate) mod usage;
