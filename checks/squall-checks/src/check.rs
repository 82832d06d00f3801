//! Checks of other crates: one type for each, with its settings as scenario files write them.
//!
//! A check judges the record of a finished run. Properties that are watched while a run goes on are invariants of a model.

use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;
use sim_core::describe::Describe;
use sim_core::record::Record;

use crate::metrics::{Metrics, Phases};
use crate::verdict::Judged;

/// A check, as its settings in a scenario file: `checks: [Decided(within: "2s")]`.
pub trait Check: Clone + Debug + Serialize + DeserializeOwned + Describe + Send + Sync + 'static {
    /// The name in scenario files and listings, that of the settings' type. Results print it in words: `EveryVote` is "every
    /// vote".
    const NAME: &'static str;
    /// The property in one sentence, without a full stop.
    const SUMMARY: &'static str;
    /// Whether the property must hold whatever faults strike. `squall hunt` evaluates only such checks. Set it to false for
    /// availability and speed.
    const SAFETY: bool = true;

    /// Whether the settings make sense. By default, they always do.
    ///
    /// # Errors
    /// What is wrong with them.
    fn validate(&self) -> Result<(), String> {
        Ok(())
    }

    /// Judges a run. [`crate::verdict`] has a function for each answer.
    fn judge(&self, run: &Finished<'_>) -> Judged;
}

/// A finished run, as checks see it.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Finished<'r> {
    /// What the run left: the operations of clients, marks, measures, roles and faults. `record.violation` is set if an
    /// invariant ended the run early.
    pub record: &'r Record,
    /// The metrics of the run.
    pub metrics: &'r Metrics,
    /// The parts of the run.
    pub phases: Phases,
}

impl<'r> Finished<'r> {
    /// A run with its metrics.
    #[must_use]
    pub fn new(record: &'r Record, metrics: &'r Metrics, phases: Phases) -> Finished<'r> {
        Finished { record, metrics, phases }
    }
}
