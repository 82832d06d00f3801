//! The findings that several studies share: curves, doubts, failed checks, and the result of a saved run.

pub mod curves;
pub mod doubts;
pub mod failed_checks;
pub mod saved_run;
pub mod trend;

use scenarios::campaigns::RunTable;

/// Returns whether a panic or a policy's error has ended a run.
#[must_use]
pub fn has_error(runs: &RunTable) -> bool {
    runs.panics().next().is_some() || runs.policy_error().is_some()
}
