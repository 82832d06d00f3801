//! Input data for the report of a metastability search: a search for the shortest temporary disturbance (trigger) from
//! which a system does not recover.

/// Results of a search for the shortest trigger that causes a metastable failure.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Stability {
    pub title: String,
    /// Description of the trigger.
    pub trigger: String,
    /// Description of the condition that counts as recovery.
    pub recovered: String,
    /// Path of the setting that controls the load.
    pub load: String,
    /// Shortest trigger duration tested.
    pub shortest_ns: f64,
    /// Longest trigger duration tested.
    pub longest_ns: f64,
    /// Labels of the trigger sizes tested; empty if the size was not varied.
    pub sizes: Vec<String>,
    /// Results for each load level.
    pub loads: Vec<LoadPoint>,
}

/// Results at one load level.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LoadPoint {
    /// The load value, in scenario file syntax.
    pub label: String,
    /// How the system behaves at this load: `stable` (recovers from every trigger tested), `vulnerable` (does not
    /// recover from some), `overloaded` (unhealthy even without a trigger) or `unknown`.
    pub region: String,
    /// The threshold for each trigger size.
    pub sizes: Vec<TriggerThreshold>,
}

/// The trigger duration beyond which the system does not recover, in nanoseconds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum TriggerThreshold {
    /// The system is unhealthy even without a trigger.
    Overloaded,
    /// The system recovers even from the longest trigger tested.
    Never,
    /// The trigger had no effect.
    Unknown,
    /// The system does not recover even from the shortest trigger tested.
    Shortest {
        /// Shortest trigger duration tested.
        stuck: f64,
    },
    /// The threshold lies between two tested durations.
    Between {
        /// Longest trigger from which the system recovered.
        recovers: f64,
        /// Shortest trigger from which the system did not recover.
        stuck: f64,
    },
}

impl TriggerThreshold {
    /// Returns the shortest trigger duration from which the system did not recover.
    #[must_use]
    pub fn stuck(&self) -> Option<f64> {
        match self {
            TriggerThreshold::Shortest { stuck } | TriggerThreshold::Between { stuck, .. } => Some(*stuck),
            _ => None,
        }
    }
}
