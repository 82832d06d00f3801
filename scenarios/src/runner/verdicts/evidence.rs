//! Counts the evidence on which the checks have passed, and names each that has too little.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::ops::Range;

use checks::consistency::vacuity;
use checks::metric::Metrics;
use checks::metric::availability::in_flight::InFlight;
use checks::verdict::Verdict;
use sim_core::faults::Fault;
use sim_core::records::terminology::RoleClass;
use sim_core::records::{Injection, Record};
use sim_core::{Call, Entry, Load, Time};

use super::faults::is_left_to_chance;
use super::{CheckResult, phases};
use crate::format::schema::{CheckSpec, Scenario};
use crate::runner::caveats::Caveat;
use crate::runner::caveats::FaultNames;

/// Number of operations that `Live` or a check on values needs. A system that is wrong half of the time passes 5 in 3% of
/// the runs.
const OPERATIONS_MIN: u64 = 5;
/// The least and the most that a share needs. A share of 90% needs 10 operations before it can tell one failure from none.
const SAMPLE: (u64, u64) = (10, 100);

/// The evidence that a check needs for a pass.
enum Evidence {
    /// Operations that could see an update, also after each fault.
    Observations,
    /// The same, unless the model's audit trail or final state shows what was kept.
    ObservationsOrState,
    /// Enough operations of a period to measure a share.
    Sample { period: Range<Time>, needed: u64 },
    /// A successful operation, if the clients have tried any.
    Progress,
    /// A fault.
    Fault,
    /// The check itself is unknown without evidence, or states a fact about the run.
    Own,
}

fn needs(scenario: &Scenario, check: &CheckSpec) -> Evidence {
    let whole_run = Time::ZERO..Time::NEVER;
    match check {
        CheckSpec::Linearizable
        | CheckSpec::Sequential
        | CheckSpec::Causal
        | CheckSpec::CausalMemory
        | CheckSpec::MonotonicReads
        | CheckSpec::MonotonicWrites
        | CheckSpec::WritesFollowReads
        | CheckSpec::NoStaleReads
        | CheckSpec::Converges(_)
        | CheckSpec::NoLostUpdates(_)
        | CheckSpec::Delivery { .. } => Evidence::Observations,
        CheckSpec::ReadYourWrites | CheckSpec::Durable(_) => Evidence::ObservationsOrState,
        CheckSpec::Available(share)
        | CheckSpec::Latency { share, .. }
        | CheckSpec::Objective { share, .. } => {
            Evidence::Sample { period: whole_run, needed: sample_size(share.get()) }
        }
        CheckSpec::Live(_) => {
            let phases = phases(scenario);
            Evidence::Sample { period: phases.calm_from..phases.stop_at, needed: OPERATIONS_MIN }
        }
        CheckSpec::Share { from, until, min, .. } => Evidence::Sample {
            period: Time::ZERO + *from..Time::ZERO + *until,
            needed: sample_size(min.get()),
        },
        CheckSpec::Invariants | CheckSpec::StableLeader(_) => Evidence::Progress,
        CheckSpec::Recovers(_) => Evidence::Fault,
        CheckSpec::ReplicasConverge(_)
        | CheckSpec::Consumed { .. }
        | CheckSpec::Effects { .. }
        | CheckSpec::Commits(_)
        | CheckSpec::CatchesUp(_)
        | CheckSpec::Learns(_)
        | CheckSpec::Metric(..)
        | CheckSpec::Count(..)
        | CheckSpec::Reaches(_)
        | CheckSpec::Sometimes(_)
        | CheckSpec::Own(_) => Evidence::Own,
    }
}

/// Returns the caveats of the checks that have passed.
pub(crate) fn doubts(
    scenario: &Scenario,
    (record, metrics): (&Record, &Metrics),
    results: &[CheckResult],
) -> Vec<Caveat> {
    // A violation ends a run early, which explains the lack.
    if record.violation.is_some() {
        return Vec::new();
    }
    let is_sampled = samples(scenario, &(Time::ZERO..Time::NEVER));
    let has_trail = scenario.is_audited() && scenario.model.get().contract().is_some();
    let has_final_state = metrics.contains_key("lost_writes");
    let in_flight = LazyCell::new(|| InFlight::of(record));
    let (mut caveats, mut observers) = (Vec::new(), Vec::new());
    let passed = scenario.all_checks().zip(results).filter(|(_, result)| result.verdict == Verdict::Pass);
    for (check, result) in passed {
        let name = result.name.clone();
        match needs(scenario, check) {
            Evidence::ObservationsOrState if has_trail => {}
            Evidence::ObservationsOrState if matches!(check, CheckSpec::Durable(_)) && has_final_state => {}
            Evidence::Observations | Evidence::ObservationsOrState => observers.push(name),
            Evidence::Sample { period, needed } if samples(scenario, &period) => {
                let entries = &record.history.entries;
                let first = entries.partition_point(|entry| entry.invoked < period.start);
                let invoked = entries[first..].iter().take_while(|entry| entry.invoked < period.end);
                let ended = invoked.filter(|entry| entry.is_ok() || !in_flight.contains(entry));
                let operations = ended.take(needed as usize).count() as u64;
                if operations < needed {
                    caveats.push(Caveat::FewOperations { check: name, operations, needed });
                }
            }
            Evidence::Progress if is_sampled && has_only_failures(record) => {
                caveats.push(Caveat::NoSuccess { check: name });
            }
            Evidence::Fault if scenario.faults.is_empty() && record.faults.is_empty() => {
                caveats.push(Caveat::NothingToRecoverFrom);
            }
            Evidence::Sample { .. } | Evidence::Progress | Evidence::Fault | Evidence::Own => {}
        }
    }
    caveats.extend(of_observers(scenario, record, observers, is_sampled));
    caveats
}

/// Returns whether any clients send random operations in a period. A script has exactly those that its author wants.
fn samples(scenario: &Scenario, period: &Range<Time>) -> bool {
    let mut random = scenario.clients.iter().filter(|group| !matches!(group.load, Load::Script(_)));
    random.any(|group| {
        Time::ZERO + group.start < period.end
            && group.stop.is_none_or(|stop| Time::ZERO + stop > period.start)
    })
}

/// Returns whether there are several updates, and all write the same value.
fn writes_one_value(record: &Record) -> bool {
    let calls = record.history.entries.iter().map(|entry| &entry.operation.call);
    let mut updates = calls.filter(|call| !call.is_read_only());
    let Some(first @ Call::Write(_)) = updates.next() else { return false };
    updates.clone().nth(OPERATIONS_MIN as usize).is_some() && updates.all(|call| call == first)
}

/// Returns whether the system has a lock, but its only client sent one operation at a time.
fn has_one_contender(scenario: &Scenario, record: &Record) -> bool {
    let has_lock = || {
        let terms = scenario.model.get().terminology();
        terms.role_names().any(|role| terms.class_of(role) == RoleClass::LockHolder)
    };
    let is_in_turn = |[one, next]: &[Entry; 2]| one.completed_index < next.invoked_index;
    record.clients.len() == 1 && record.history.entries.array_windows().all(is_in_turn) && has_lock()
}

fn has_only_failures(record: &Record) -> bool {
    let entries = &record.history.entries;
    !entries.is_empty() && !entries.iter().any(Entry::is_ok)
}

fn sample_size(share: f64) -> u64 {
    let for_one_failure = if share < 1.0 { (1.0 / (1.0 - share)).round() as u64 } else { 0 };
    for_one_failure.clamp(SAMPLE.0, SAMPLE.1)
}

/// Returns the caveats of the named checks, which judge what operations saw.
fn of_observers(scenario: &Scenario, record: &Record, checks: Vec<String>, is_sampled: bool) -> Vec<Caveat> {
    if checks.is_empty() {
        return Vec::new();
    }
    let observations = vacuity::observations(&record.history);
    let operations = observations.clone().take(OPERATIONS_MIN as usize).count() as u64;
    if operations == 0 {
        // A script that reads after a failed update tests that the update has left no trace.
        let is_failed_update = |entry: &Entry| entry.is_failed() && !entry.operation.call.is_read_only();
        if !is_sampled && record.history.entries.iter().any(is_failed_update) {
            return Vec::new();
        }
        // The other checks are then unknown, or have the final state of the replicas.
        return Vec::from_iter(
            checks.contains(&CheckSpec::Linearizable.name()).then_some(Caveat::NoReadAfterWrite),
        );
    }
    if is_sampled && writes_one_value(record) {
        return vec![Caveat::EqualValues { checks }];
    }
    if is_sampled && has_one_contender(scenario, record) {
        return vec![Caveat::OneContender { checks }];
    }
    let last = LazyCell::new(|| observations.last().map(|entry| entry.invoked));
    let is_tested = |fault: &Injection| {
        if destroys_most_copies(record, fault) {
            vacuity::sees_an_update_from_before(&record.history, fault.at)
        } else {
            !is_sampled || *last >= Some(fault.at)
        }
    };
    // One tested injection suffices, because the last of a repeated fault may come at any time.
    let is_untested = |line: &usize| {
        let mut injections = record.effective_faults().filter(|fault| fault.line == *line).peekable();
        injections.peek().is_some() && !injections.any(is_tested)
    };
    let mut faults: Vec<usize> = (0..scenario.faults.len()).filter(is_untested).collect();
    if !faults.is_empty() && record.effective_faults().any(is_tested) {
        // A fault that is left to chance may come too late, just as it may not come at all.
        faults.retain(|line| {
            !is_left_to_chance(scenario, &scenario.faults[*line])
                || scenario.faults[*line].fault.destroys_data()
        });
    }
    if !faults.is_empty() {
        return vec![Caveat::NoReadAfterFault { faults, names: FaultNames::of(scenario), checks }];
    }
    if !is_sampled || operations >= OPERATIONS_MIN {
        return Vec::new();
    }
    checks
        .into_iter()
        .map(|check| Caveat::FewOperations { check, operations, needed: OPERATIONS_MIN })
        .collect()
}

/// Returns whether a fault destroys data on most nodes, alone or with those in force. A later write would hide the loss.
fn destroys_most_copies(record: &Record, fault: &Injection) -> bool {
    let destroys = |fault: &Injection| fault.planned().is_some_and(Fault::destroys_data);
    let is_in_force =
        |other: &&Injection| other.at <= fault.at && other.until.is_none_or(|until| until >= fault.at);
    let damaged = || {
        record
            .effective_faults()
            .filter(is_in_force)
            .filter(|other| destroys(other))
            .flat_map(|other| &other.targets)
    };
    destroys(fault) && 2 * damaged().collect::<BTreeSet<_>>().len() > record.node_count as usize
}
