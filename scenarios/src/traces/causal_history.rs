//! Extracts the causal history of an event, or of a failed check's violation, from a run's trace.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::observers::trace::TraceLine;
use sim_core::records::Record;
use sim_core::{Peer, StatusChange, Terminology, Time};

use crate::format::validated::ValidScenario;
use crate::runner::replay::for_each_line;
use crate::runner::{Outcome, RunOptions};

/// Maximum number of recent faults included in a failed check's causal history.
const FAULTS_MAX: usize = 6;

/// Returns the trace lines that caused `line`, oldest first, with their ids from the full trace.
///
/// If `line` is `None`, explains a failed check instead. It then returns the causes of the reported operation, of the
/// operations that it contradicts, and of the latest faults before it.
///
/// # Errors
/// The line does not exist, or no check failed.
pub fn past(loaded: &ValidScenario, seed: u64, line: Option<u64>) -> Result<Vec<TraceLine>, String> {
    let mut causes: Vec<Option<u64>> = Vec::new();
    let mut ends: BTreeMap<u64, u64> = BTreeMap::new();
    let mut faults: Vec<u64> = Vec::new();
    let mut statuses: BTreeMap<(Time, String), u64> = BTreeMap::new();
    let whole = (Time::ZERO, Time::NEVER);
    let record = for_each_line(loaded, seed, whole, |line| {
        causes.push(line.cause);
        if let (Some(operation), "complete") = (line.operation, line.what) {
            ends.insert(operation, line.id);
        }
        match line.what {
            "fault" => faults.push(line.id),
            "status" => drop(statuses.insert((line.at, line.who), line.id)),
            _ => {}
        }
    });
    let mut roots = Vec::new();
    match line {
        Some(line) => roots.push(line),
        None => {
            let stopped = record.violation.is_some();
            let leading = concurrent_leaders(&record, &loaded.scenario.model.get().terminology(), &statuses);
            let outcome = Outcome::of(loaded, record, &RunOptions::default());
            let witness_lines: Vec<u64> =
                outcome.witness_operations().filter_map(|operation| ends.get(&operation).copied()).collect();
            let last = stopped.then_some(causes.len() as u64);
            let end = witness_lines.last().copied().or(last);
            let end = end.ok_or("no check failed on an operation: select a trace line, as in --why 1234")?;
            roots.extend(witness_lines.into_iter().filter(|line| *line < end));
            let before = faults.partition_point(|line| *line < end);
            roots.extend(&faults[before.saturating_sub(FAULTS_MAX)..before]);
            roots.extend(leading(end));
            roots.push(end);
        }
    }
    if let Some(line) = roots.iter().find(|line| !(1..=causes.len() as u64).contains(line)) {
        return Err(format!("there is no line {line}: the trace has lines 1 to {}", causes.len()));
    }
    let before = |line: &u64| causes[*line as usize - 1];
    let mut wanted: BTreeSet<u64> = BTreeSet::new();
    for root in roots {
        // The causes of a line that is already there are there too.
        for line in std::iter::successors(Some(root), before) {
            if !wanted.insert(line) {
                break;
            }
        }
    }
    // Also include the status changes and marks of these events. They are not causes, but they explain the events.
    let is_effect = |line: &TraceLine| {
        matches!(line.what, "status" | "mark") && line.cause.is_some_and(|cause| wanted.contains(&cause))
    };
    let mut lines = Vec::new();
    for_each_line(loaded, seed, whole, |line| {
        if wanted.contains(&line.id) || is_effect(&line) {
            lines.push(line);
        }
    });
    Ok(lines)
}

/// Returns a function from a trace line to the lines at which the leaders of that moment became leader. The function's
/// result is empty unless there are several leaders, in which case an explanation must mention them all.
fn concurrent_leaders(
    record: &Record,
    terminology: &Terminology,
    statuses: &BTreeMap<(Time, String), u64>,
) -> impl Fn(u64) -> Vec<u64> + use<> {
    let line = |change: &StatusChange| {
        let name = record.nodes.get(change.node.index())?.name.clone();
        Some((change.node, terminology.class_of(&change.role).leads(), *statuses.get(&(change.at, name))?))
    };
    let changes: Vec<(Peer, bool, u64)> = record.statuses.iter().filter_map(line).collect();
    move |end| {
        let mut last: BTreeMap<Peer, Option<u64>> = BTreeMap::new();
        for (node, leads, line) in changes.iter().filter(|(_, _, line)| *line <= end) {
            last.insert(*node, leads.then_some(*line));
        }
        let leading: Vec<u64> = last.into_values().flatten().collect();
        if leading.len() > 1 { leading } else { Vec::new() }
    }
}
