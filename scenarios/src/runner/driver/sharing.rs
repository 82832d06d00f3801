//! Leaves the programs' logs out of files that are made for sharing, if secrets are in use.

use programs::secrets;

use crate::format::validated::ValidScenario;
use crate::runner::{Outcome, RunOptions};

/// Calls `write`. If secrets forbid logs, the runs that it makes have none.
pub fn for_sharing<T>(write: impl FnOnce() -> T) -> T {
    if secrets::forbid_sharing_logs() { secrets::without_logs(write) } else { write() }
}

/// Returns the outcome without the lines of logs that its evidence quotes. The verdicts stay.
#[must_use]
pub fn without_quotes(loaded: &ValidScenario, mut outcome: Outcome) -> Outcome {
    let record = &mut outcome.record;
    if record.violation.is_none() && record.unready.is_none() {
        return outcome;
    }
    if let Some(violation) = &mut record.violation {
        let headline = violation.detail.lines().next().unwrap_or_default();
        violation.detail = format!("{headline}\nThe nodes' {}.", secrets::LOGS_LEFT_OUT);
    }
    if let Some(unready) = &mut record.unready {
        unready.log.clear();
    }
    Outcome::of(loaded, outcome.record, &RunOptions::default())
}
