//! Hunts the known bugs of the library, and confirms each find with its fix.

pub mod cure;
pub mod ordinary;
