//! The types within a scenario's fields.
//!
//! They lack some newer settings. `Scenario::set` and `squall::sim` take text, and reach all of them.

pub use crate::compat::released::CheckSpec;
pub use crate::format::schema::{
    ClusterSpec, CustomCheck, Expect, LimitsSpec, ModelSpec, NetworkSpec, Prices, RunSpec, Stop, Version,
};
