//! Generates and judges random scenarios that must pass.

pub mod coverage;
pub mod judge;
pub mod world;
