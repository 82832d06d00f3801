//! Makes the checks whose deadline counts from a key's last write hold under any faults.
//!
//! `Converges(2s)` compares all reads from 2 s after that write. A replica that is down or cut off for longer fails it
//! without any bug. Where a search chooses the faults, the deadline therefore also counts from the end of the last fault.
//! A fault that delays messages or syncs ends only when the last of them is through.

use std::collections::BTreeMap;

use sim_core::__private::{Fault, FaultParameters, Injection, Record};
use sim_core::{Distribution, SimDuration, Time};

use crate::format::schema::{CheckSpec, Scenario};
use crate::runner::Outcome;
use crate::runner::verdicts::run_checks;

/// Evaluates each such check that failed again, without the reads that came too soon after a fault. A failure that
/// remains keeps its original witness, which is the one that a replay shows.
pub(crate) fn count_from_last_fault(scenario: &Scenario, outcome: &mut Outcome) {
    // The checks of an audit trail wait for the last fault by themselves.
    if scenario.model.get().contract().is_some() {
        return;
    }
    let Outcome { record, checks, metrics, upper_bounds, .. } = outcome;
    for (check, result) in scenario.all_checks().zip(checks).filter(|(_, result)| result.verdict.is_fail()) {
        let judge = |record: &Record| {
            let alone = Scenario { checks: vec![check.clone()], shows: Vec::new(), ..scenario.clone() };
            run_checks(&alone, record, (metrics, upper_bounds)).into_iter().next()
        };
        let waits_for_faults = matches!(check, CheckSpec::Agrees(_) | CheckSpec::Own(_));
        let again = match deadline(check) {
            Some(after) => judge(&without_early_reads(until_arrival(scenario, record), after)),
            // A process, too, can fail a check of its model.
            None if waits_for_faults
                && longest_delay(scenario, record) > SimDuration::ZERO
                && judge(record).is_some_and(|own| own.verdict.is_fail()) =>
            {
                judge(&until_arrival(scenario, record))
            }
            None => None,
        };
        if let Some(again) = again.filter(|again| !again.verdict.is_fail()) {
            *result = again;
        }
    }
}

/// Returns the time for which a run's faults may hold messages and syncs after their own end.
pub(crate) fn longest_delay(scenario: &Scenario, record: &Record) -> SimDuration {
    record.faults.iter().map(|fault| delay_of(scenario, fault)).max().unwrap_or_default()
}

fn delay_of(scenario: &Scenario, fault: &Injection) -> SimDuration {
    let Some(FaultParameters::Planned(fault)) = &fault.parameters else { return SimDuration::ZERO };
    let mean = |delay: &Distribution| delay.mean().unwrap_or_default();
    match fault {
        Fault::Delay(Distribution::Fixed(by) | Distribution::Uniform { max: by, .. })
        | Fault::Reorder { by, .. } => *by,
        Fault::Delay(Distribution::Quantiles(points)) => {
            points.last().map_or(SimDuration::ZERO, |last| last.1)
        }
        // Only the scenario's own faults have a delay without a bound.
        Fault::Delay(delay) => mean(delay).times(10.0),
        // One sync may wait for another.
        Fault::SlowDisk { factor } => mean(&scenario.cluster.disk.sync).times(4.0 * factor),
        _ => SimDuration::ZERO,
    }
}

fn until_arrival(scenario: &Scenario, record: &Record) -> Record {
    let mut record = record.clone();
    for fault in &mut record.faults {
        fault.until = fault.until.map(|until| until + delay_of(scenario, fault));
    }
    record
}

/// Returns the deadline of a check that counts it from a key's last write alone.
fn deadline(check: &CheckSpec) -> Option<SimDuration> {
    match check {
        CheckSpec::Converges(after)
        | CheckSpec::Durable(after)
        | CheckSpec::Updates(after)
        | CheckSpec::Delivery { after, .. } => Some(*after),
        _ => None,
    }
}

/// Drops the reads that began between their key's last successful write and `after` past the last fault. Earlier reads
/// stay, because they show which versions the writers had seen.
fn without_early_reads(mut record: Record, after: SimDuration) -> Record {
    let ends = record.faults.iter().map(|fault| fault.end().unwrap_or(record.ended));
    let due = ends.max().map_or(Time::ZERO, |healed| healed + after);
    let mut written = BTreeMap::new();
    for entry in record.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only()) {
        let last = written.entry(entry.operation.key).or_insert(Time::ZERO);
        if entry.is_ok() {
            *last = entry.completed.max(*last);
        }
    }
    record.history.entries.retain(|entry| {
        let is_early = |last: &Time| (*last..due).contains(&entry.invoked);
        !(entry.operation.call.is_read_only() && written.get(&entry.operation.key).is_some_and(is_early))
    });
    record
}
