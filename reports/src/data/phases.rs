//! Results of a comparison for each phase of a run: before, during and after its faults.

use crate::draw::number::{fixed, short};

/// A mean over runs, with its 95% confidence interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Mean {
    pub mean: f64,
    /// Half-width of the 95% confidence interval.
    pub ci95: f64,
}

/// The unit of a measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// A fraction, shown as a percentage.
    Share,
    Milliseconds,
    /// A count per run.
    Count,
}

impl Unit {
    /// Formats a value in this unit: `99.98%`, `1.2 ms`, `17.3`.
    #[must_use]
    pub fn show(self, value: f64) -> String {
        match self {
            // Use more decimals, so that a value just below 100% does not round to 100%.
            Unit::Share if value < 1.0 && value > 0.9995 => format!("{}%", fixed(value * 100.0, 3)),
            Unit::Share => format!("{}%", fixed(value * 100.0, if value * 100.0 < 10.0 { 2 } else { 1 })),
            Unit::Milliseconds => format!("{} ms", short(value)),
            Unit::Count => short(value),
        }
    }
}

/// One measure of all systems in all phases.
#[derive(Clone, Debug, PartialEq)]
pub struct Measure {
    pub name: String,
    pub unit: Unit,
    /// Indexed by system, then by phase; `None` if there is no data.
    pub values: Vec<Vec<Option<Mean>>>,
}

/// Results of a comparison by system, phase and measure.
#[derive(Clone, Debug, PartialEq)]
pub struct PhaseTable {
    /// Names of the compared systems.
    pub systems: Vec<String>,
    /// Names of the phases.
    pub phases: Vec<String>,
    pub measures: Vec<Measure>,
    /// Number of seeds that each mean covers.
    pub seeds: usize,
}
