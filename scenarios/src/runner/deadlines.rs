//! Makes the checks whose deadline counts from a key's last write hold under any faults.
//!
//! `Converges(2s)` compares all reads from 2 s after that write. A replica that is down or cut off for longer fails it
//! without any bug. Where a search chooses the faults, the deadline therefore also counts from the end of the last fault.

use std::collections::BTreeMap;

use sim_core::records::Record;
use sim_core::{SimDuration, Time};

use crate::format::schema::{CheckSpec, Scenario};
use crate::runner::Outcome;
use crate::runner::verdicts::run_checks;

/// Evaluates each such check that failed again, without the reads that came too soon after a fault. A failure that
/// remains keeps its original witness, which is the one that a replay shows.
pub fn count_from_last_fault(scenario: &Scenario, outcome: &mut Outcome) {
    // The checks of an audit trail wait for the last fault by themselves.
    if scenario.model.get().contract().is_some() {
        return;
    }
    for (check, result) in scenario.all_checks().zip(&mut outcome.checks) {
        let Some(after) = deadline(check).filter(|_| result.verdict.is_fail()) else { continue };
        let alone = Scenario { checks: vec![check.clone()], demonstrates: Vec::new(), ..scenario.clone() };
        let again = run_checks(
            &alone,
            &without_early_reads(&outcome.record, after),
            (&outcome.metrics, &outcome.upper_bounds),
        );
        if let Some(again) = again.into_iter().next().filter(|again| !again.verdict.is_fail()) {
            *result = again;
        }
    }
}

/// Returns the deadline of a check that counts it from a key's last write alone.
fn deadline(check: &CheckSpec) -> Option<SimDuration> {
    match check {
        CheckSpec::Converges(after)
        | CheckSpec::Durable(after)
        | CheckSpec::NoLostUpdates(after)
        | CheckSpec::Delivery { after, .. } => Some(*after),
        _ => None,
    }
}

/// Drops the reads that began between their key's last successful write and `after` past the last fault. Earlier reads
/// stay, because they show which versions the writers had seen.
fn without_early_reads(record: &Record, after: SimDuration) -> Record {
    let ends = record.faults.iter().map(|fault| fault.end().unwrap_or(record.ended));
    let due = ends.max().map_or(Time::ZERO, |healed| healed + after);
    let mut written = BTreeMap::new();
    for entry in record.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only()) {
        let last = written.entry(entry.operation.key).or_insert(Time::ZERO);
        if entry.is_ok() {
            *last = entry.completed.max(*last);
        }
    }
    let mut record = record.clone();
    record.history.entries.retain(|entry| {
        let is_early = |last: &Time| (*last..due).contains(&entry.invoked);
        !(entry.operation.call.is_read_only() && written.get(&entry.operation.key).is_some_and(is_early))
    });
    record
}
