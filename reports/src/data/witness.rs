//! Orders and formats the operations of a witness (the operations that prove a violation) for diagrams.

use checks::verdict::Witness;
use sim_core::{Answer, Call, Entry, MicroOp, Outcome, Reason, Time, Value};

use crate::data::violation_context::ViolationContext;

/// Maximum number of operations drawn.
const OPERATIONS_MAX: usize = 14;

/// One of the operations that prove a violation.
#[derive(Clone, Debug)]
pub struct WitnessOperation<'a> {
    /// Index in the history.
    pub position: usize,
    pub entry: &'a Entry,
    /// Short text of the request and its result.
    pub words: String,
}

/// Returns up to `OPERATIONS_MAX` operations of the witness, and the number omitted.
#[must_use]
pub fn witness_operations<'a>(
    witness: &Witness,
    case: &ViolationContext<'a>,
) -> (Vec<WitnessOperation<'a>>, usize) {
    let mut positions: Vec<usize> = Vec::new();
    let of_edges = witness.edges.iter().flat_map(|edge| [edge.from, edge.to]);
    for position in witness.entries.iter().copied().chain(of_edges) {
        if position < case.history.entries.len() && !positions.contains(&position) {
            positions.push(position);
        }
    }
    let more = positions.len().saturating_sub(OPERATIONS_MAX);
    positions.truncate(OPERATIONS_MAX);
    let exhibit = |position: usize| {
        let entry = &case.history.entries[position];
        WitnessOperation { position, entry, words: format_entry(entry, case) }
    };
    (positions.into_iter().map(exhibit).collect::<Vec<_>>(), more)
}

/// Formats an operation with its result: `read x3: 5`, `write x3 7`, `cas x3 1→2: false`.
#[must_use]
pub fn format_entry(entry: &Entry, case: &ViolationContext<'_>) -> String {
    match &entry.outcome {
        Outcome::Ok(Answer::Txn(steps)) => format!("txn {}", format_steps(steps, case)),
        _ => with_outcome(case.format_call(&entry.operation), entry),
    }
}

/// Like `format_entry`, but for a transaction shows only its steps.
#[cfg(feature = "pictures")]
pub(crate) fn format_transaction(entry: &Entry, case: &ViolationContext<'_>) -> String {
    match (&entry.outcome, &entry.operation.call) {
        (Outcome::Ok(Answer::Txn(steps)), _) => format_steps(steps, case),
        (_, Call::Txn(steps)) => with_outcome(format_steps(steps, case), entry),
        _ => format_entry(entry, case),
    }
}

fn format_steps(steps: &[MicroOp], case: &ViolationContext<'_>) -> String {
    steps.iter().map(|step| case.step(step)).collect::<Vec<_>>().join(" ")
}

/// Appends an operation's result to `request`. Omits a result that is a list of transaction steps or that adds no
/// information.
fn with_outcome(request: String, entry: &Entry) -> String {
    match &entry.outcome {
        Outcome::Ok(Answer::Txn(_)) => request,
        Outcome::Ok(Answer::Value(Value::Nil)) if !reads(&entry.operation.call) => request,
        Outcome::Ok(Answer::Value(value)) => format!("{request}: {value}"),
        Outcome::Failed(_) => format!("{request}: failed"),
        Outcome::Unknown(_) => format!("{request}: ?"),
    }
}

fn reads(call: &Call) -> bool {
    call.is_read_only() || matches!(call, Call::Dequeue | Call::Pop)
}

/// Describes an operation's client, start and end time, outcome, and the node that replied.
#[must_use]
pub fn entry_details(entry: &Entry, case: &ViolationContext<'_>) -> String {
    let reason_text = |reason: &Reason| match reason {
        Reason::Timeout => "timed out",
        Reason::EndOfRun => "the run ended",
        Reason::Rejected => "rejected",
        Reason::Unreachable => "unreachable",
        Reason::Aborted => "aborted",
        Reason::Unstated => "no reason stated",
    };
    let why = match &entry.outcome {
        Outcome::Ok(_) => String::new(),
        Outcome::Failed(reason) | Outcome::Unknown(reason) => format!(", {}", reason_text(reason)),
    };
    let by =
        entry.answered_by.map_or_else(String::new, |node| format!(", answered by {}", case.node_name(node)));
    format!("{}, {}{why}{by}", case.process_name(entry.process), time_and_outcome(entry, case))
}

/// Describes an operation's start and end time, and its outcome in one word.
pub(crate) fn time_and_outcome(entry: &Entry, case: &ViolationContext<'_>) -> String {
    let from = case.instant(entry.invoked);
    let outcome = match entry.outcome {
        Outcome::Ok(_) => "ok",
        Outcome::Failed(_) => "failed",
        Outcome::Unknown(_) => "unknown",
    };
    if entry.completed == Time::NEVER {
        format!("from {from} on, {outcome}")
    } else {
        format!("{from} to {}, {outcome}", case.instant(entry.completed))
    }
}

/// Returns the shortest cycle among the witness's edges, as edge indexes in cycle order.
#[must_use]
pub fn shortest_cycle(witness: &Witness) -> Option<Vec<usize>> {
    let edges = &witness.edges;
    let mut best: Option<Vec<usize>> = None;
    for start in 0..edges.len() {
        let mut came_by: Vec<Option<usize>> = vec![None; edges.len()];
        let mut wave = vec![start];
        let mut seen = vec![edges[start].to];
        let mut closing = (edges[start].to == edges[start].from).then_some(start);
        while closing.is_none() && !wave.is_empty() {
            let mut next = Vec::new();
            for &edge in &wave {
                for (after, candidate) in edges.iter().enumerate() {
                    if candidate.from != edges[edge].to || closing.is_some() {
                        continue;
                    }
                    if candidate.to == edges[start].from {
                        came_by[after] = Some(edge);
                        closing = Some(after);
                    } else if !seen.contains(&candidate.to) {
                        seen.push(candidate.to);
                        came_by[after] = Some(edge);
                        next.push(after);
                    }
                }
            }
            wave = next;
        }
        let Some(mut edge) = closing else { continue };
        let mut found = vec![edge];
        while let Some(before) = came_by[edge].filter(|_| edge != start) {
            found.push(before);
            edge = before;
        }
        found.reverse();
        if best.as_ref().is_none_or(|best| found.len() < best.len()) {
            best = Some(found);
        }
    }
    best
}

#[cfg(test)]
mod tests {
    use checks::verdict::{Witness, WitnessEdge};

    use super::shortest_cycle;

    fn witness(edges: &[(usize, usize)]) -> Witness {
        let edge = |(from, to): &(usize, usize)| WitnessEdge { from: *from, to: *to, why: "ww".into() };
        Witness { edges: edges.iter().map(edge).collect(), ..Witness::default() }
    }

    #[test]
    fn the_shortest_cycle_is_found() {
        assert_eq!(shortest_cycle(&witness(&[])), None);
        assert_eq!(shortest_cycle(&witness(&[(0, 1), (1, 2)])), None);
        assert_eq!(shortest_cycle(&witness(&[(0, 1), (1, 2), (2, 3), (3, 0), (2, 0)])), Some(vec![0, 1, 4]));
        assert_eq!(shortest_cycle(&witness(&[(5, 5)])), Some(vec![0]));
        assert_eq!(shortest_cycle(&witness(&[(9, 0), (0, 1), (1, 0)])), Some(vec![1, 2]));
    }
}
