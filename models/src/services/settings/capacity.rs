//! The basis of a service's capacity, in a graph that was imported from traces.

use serde::{Deserialize, Serialize};
use sim_core::{Describe, Rate};

/// Basis of a service's `workers` and `cores`. Unless they are measured, a run warns when an instance gets clearly more
/// requests than were recorded.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub enum Capacity {
    /// The traces show a queue that this capacity explains, or you know the capacity.
    Measured,
    /// The traces suggest this capacity.
    Guessed {
        /// Highest recorded rate of one instance. Default: none, so any load causes the warning.
        #[serde(default)]
        recorded_load: Option<Rate>,
    },
    /// The traces do not show the capacity, so the service never makes a request wait.
    Unknown {
        /// Highest recorded rate of one instance. Default: none, so any load causes the warning.
        #[serde(default)]
        recorded_load: Option<Rate>,
    },
}

impl Capacity {
    /// Returns the rate per second up to which the model of an instance is known to hold, if there is such a limit.
    pub(in crate::services) fn known_load(self) -> Option<f64> {
        match self {
            Capacity::Measured => None,
            Capacity::Guessed { recorded_load } | Capacity::Unknown { recorded_load } => {
                Some(recorded_load.map_or(0.0, Rate::get))
            }
        }
    }
}
