//! Finds where the work for a value waits, and what the other nodes of that group do meanwhile.

use super::journey::Journey;
use crate::explain::candidate::Candidate;
use crate::explain::findings::Waiting;
use crate::explain::index::{Index, Line, Lines, whos};

/// The longest wait of a value up to `end`.
pub fn queue<'a>(run: &'a Index<'a>, journey: &Journey<'a>, end: &'a Line) -> Option<Vec<Candidate<'a>>> {
    let stops =
        Vec::from_iter(journey.arrivals.iter().copied().filter(|arrival| *arrival < end).chain([end]));
    let &[from, until] = stops.windows(2).max_by_key(|pair| pair[1].at.since(pair[0].at))? else {
        return None;
    };
    // The wait is at the node that passes the value on.
    let next = journey.sends.iter().copied().find(|sent| run.arrival(sent) == Some(until)).unwrap_or(until);
    let arrival = *stops.iter().rfind(|stop| **stop <= from && stop.who == next.who && **stop < next)?;
    let like = |model: &Line| -> (Lines<'a>, Lines<'a>) {
        let inside = run.between(arrival, next).iter().filter(|line| *line != arrival && *line != next);
        let alike = inside.filter(|line| line.what == model.what && line.hop() == model.hop());
        alike.partition(|line| line.who == arrival.who)
    };
    let (ahead, elsewhere) = like(next);
    let (piled, _) = like(arrival);
    let operation = journey.operation();
    let mut found = vec![Candidate::cause(Waiting::Queued { operation, arrival, next, ahead })];
    let is_shared = journey.sends.iter().any(|sent| whos(&elsewhere).contains(&*sent.peer));
    if !elsewhere.is_empty() && !is_shared {
        found.push(Candidate::cause(Waiting::Idle {
            operation,
            arrival,
            next,
            elsewhere,
            piled: piled.len(),
        }));
    }
    Some(found)
}
