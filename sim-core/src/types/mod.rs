//! Basic types: time, units, addresses, operations and their values, and descriptions of settings.

pub mod config_error;
pub mod describe;
pub mod nearest;
pub mod number;
pub mod peer;
pub mod quantity;
pub mod time;
pub mod units;
pub mod value;
pub mod vocabulary;
