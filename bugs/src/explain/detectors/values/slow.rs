//! Finds where the work for a value waits, and what the other nodes of that group do meanwhile.

use super::journey::Journey;
use crate::explain::candidate::Candidate;
use crate::explain::findings::Waiting;
use crate::explain::index::{Index, Line, Lines, actors_of};

/// The longest wait of a value up to `end`.
pub fn queue<'a>(run: &'a Index<'a>, journey: &Journey<'a>, end: &'a Line) -> Option<Vec<Candidate<'a>>> {
    let mut stops: Lines<'a> = journey.arrivals.iter().copied().filter(|arrival| *arrival < end).collect();
    stops.push(end);
    let longest_gap = stops.windows(2).max_by_key(|pair| pair[1].at.since(pair[0].at))?;
    let from = longest_gap[0];
    let until = longest_gap[1];
    // The wait is at the node that passes the value on.
    let next = journey.sends.iter().copied().find(|sent| run.arrival(sent) == Some(until)).unwrap_or(until);
    let arrival = *stops.iter().rfind(|stop| **stop <= from && stop.who == next.who && **stop < next)?;
    let meanwhile = run.between(arrival, next).iter().filter(|line| *line != arrival && *line != next);
    let is_same_kind = |line: &Line, other: &Line| line.what == other.what && line.hop() == other.hop();
    let is_at_node = |line: &&Line| line.who == arrival.who;
    let other_work = meanwhile.clone().filter(|line| is_same_kind(line, next));
    let (ahead, elsewhere): (Lines<'a>, Lines<'a>) = other_work.partition(is_at_node);
    let piled = meanwhile.filter(|line| is_same_kind(line, arrival)).filter(is_at_node).count();
    let operation = journey.operation();
    let mut found = vec![Candidate::cause(Waiting::Queued { operation, arrival, next, ahead })];
    let other_workers = actors_of(&elsewhere);
    let is_shared = journey.sends.iter().any(|sent| other_workers.contains(&*sent.peer));
    if !elsewhere.is_empty() && !is_shared {
        found.push(Candidate::cause(Waiting::Idle { operation, arrival, next, elsewhere, piled }));
    }
    Some(found)
}
