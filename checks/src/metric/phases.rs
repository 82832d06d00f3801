//! Divides a run into three fault phases: before the first fault, until the last fault ends, and after.

use sim_core::Time;
use sim_core::records::Record;

/// Returns the name, start and end of each phase, or nothing if no fault had an effect. A fault with no end lasts until
/// the run ends.
pub(super) fn fault_phases(record: &Record) -> Vec<(&'static str, Time, Time)> {
    let Some(first) = record.effective_faults().map(|fault| fault.at).min() else { return Vec::new() };
    let ends = record.effective_faults().map(|fault| fault.until.unwrap_or(record.ended));
    let last = ends.max().unwrap_or(first).max(first);
    vec![("before", Time::ZERO, first), ("during", first, last), ("after", last, Time::NEVER)]
}
