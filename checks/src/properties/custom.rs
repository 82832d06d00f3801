//! The `Check` trait, with which crates define further checks for scenario files.
//!
//! A check evaluates the record of a finished run. Properties that are checked during a run are invariants of a model.

use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;
use sim_core::Describe;
use sim_core::records::Record;

use crate::metric::{Metrics, Phases};
use crate::verdict::DetailedVerdict;

/// A custom check. The implementing type holds the check's settings, as in `checks: [Decided(within: "2s")]`.
pub trait Check: Clone + Debug + Serialize + DeserializeOwned + Describe + Send + Sync + 'static {
    /// The name in scenario files and listings, which is the same as the type's name. Results split the name into
    /// words: `EveryVote` prints as "every vote".
    const NAME: &'static str;
    /// The property in one sentence, without a full stop.
    const SUMMARY: &'static str;
    /// Whether this is a safety property, which must hold under any faults. `squall hunt` evaluates only safety checks.
    /// Set it to false for availability and speed.
    const SAFETY: bool = true;

    /// Validates the settings. The default accepts all settings.
    ///
    /// # Errors
    /// A message that says what is invalid.
    fn validate(&self) -> Result<(), String> {
        Ok(())
    }

    /// Evaluates a finished run. [`crate::verdict`] has a constructor for each kind of result.
    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict;
}

/// The input of a check: a finished run with its metrics.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Finished<'r> {
    /// The run's client operations, marks, measures, roles and faults. `record.violation` is set if an invariant ended
    /// the run early.
    pub record: &'r Record,
    /// The metrics of the run.
    pub metrics: &'r Metrics,
    /// The boundaries of the run's phases.
    pub phases: Phases,
}

impl<'r> Finished<'r> {
    /// Bundles a run's record with its metrics and phases.
    #[must_use]
    pub fn new(record: &'r Record, metrics: &'r Metrics, phases: Phases) -> Finished<'r> {
        Finished { record, metrics, phases }
    }
}
