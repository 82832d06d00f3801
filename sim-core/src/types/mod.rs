//! Basic types: time, units, addresses, operations and their values, and descriptions of settings.

pub mod describe;
pub mod number;
pub mod peer;
mod quantity;
pub mod time;
pub mod units;
pub mod value;
