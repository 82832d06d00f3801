//! Model-independent parts of a run's configuration (schedule and clocks), and the configuration error type.

use serde::{Deserialize, Serialize};

use crate::types::describe::Describe;
use crate::types::time::SimDuration;

/// Timeline of a run: when faults end, when clients stop, and when the run ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub struct Schedule {
    /// Time at which all faults heal. No fault is injected later.
    pub heal_at: SimDuration,
    /// Time at which clients stop issuing new operations.
    pub stop_at: SimDuration,
    /// End of the run.
    pub end_at: SimDuration,
}

/// Bounds of the clock error. Each node draws its own error uniformly within them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct ClockConfig {
    /// Maximum initial error of the wall clock, in either direction. Default: 0.
    pub offset: SimDuration,
    /// Maximum drift of the clock in parts per million, fast or slow. Default: 0.
    pub drift_ppm: f64,
    /// Error bound that the clock reports to its node. Default: 0.
    pub uncertainty: SimDuration,
}

impl ClockConfig {
    /// Returns whether the clock is perfect.
    #[must_use]
    pub fn is_perfect(&self) -> bool {
        *self == ClockConfig::default()
    }
}
