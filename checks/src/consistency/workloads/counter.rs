//! Checks that each read of a concurrently updated counter lies within the possible bounds.
//!
//! The lower bound counts the increments acknowledged before the read began and the decrements attempted before it
//! ended. The upper bound counts the decrements acknowledged before the read began and the increments attempted before
//! it ended. The check is one pass over the events.

use sim_core::{Call, Entry, History, Key, Outcome, Value};

use crate::intern::Table;
use crate::verdict::{Verdict, Witness, nothing_to_check};

/// Running totals of the attempted and the acknowledged increments and decrements.
#[derive(Clone, Copy, Debug, Default)]
struct Sums {
    attempted_up: i128,
    attempted_down: i128,
    certain_up: i128,
    certain_down: i128,
}

/// The totals of acknowledged increments and decrements when a read began.
#[derive(Clone, Copy)]
struct AckedAtStart {
    increments: i128,
    decrements: i128,
}

/// Checks all reads of all counters. Each counter starts at `initial`.
#[must_use]
pub fn check(history: &History, initial: i64) -> Verdict {
    let mut events: Vec<(u64, bool, usize)> = Vec::with_capacity(history.entries.len() * 2);
    for (i, entry) in history.entries.iter().enumerate().filter(|(_, entry)| !entry.is_failed()) {
        events.push((entry.invoked_index, false, i));
        if entry.is_ok() {
            events.push((entry.completed_index, true, i));
        }
    }
    events.sort_unstable();
    let mut sums: Table<Option<Key>, Sums> = Table::default();
    let mut began: Vec<Option<AckedAtStart>> = vec![None; history.entries.len()];
    let mut reads = 0;
    for (_, ends, i) in events {
        let entry = &history.entries[i];
        let sums = sums.entry(entry.operation.key).or_default();
        match (&entry.operation.call, ends) {
            (Call::Add(n), false) => {
                sums.attempted_up += i128::from(*n).max(0);
                sums.attempted_down += i128::from(*n).min(0);
            }
            (Call::Add(n), true) => {
                sums.certain_up += i128::from(*n).max(0);
                sums.certain_down += i128::from(*n).min(0);
            }
            (Call::Read, false) => {
                began[i] = Some(AckedAtStart { increments: sums.certain_up, decrements: sums.certain_down })
            }
            (Call::Read, true) => {
                let Some(began) = began[i] else { continue };
                reads += 1;
                let min = i128::from(initial) + began.increments + sums.attempted_down;
                let max = i128::from(initial) + began.decrements + sums.attempted_up;
                if let Some(mut witness) = outside(i, entry, min, max) {
                    show_additions(history, i, &mut witness);
                    return Verdict::Fail(Box::new(witness));
                }
            }
            _ => {}
        }
    }
    match reads {
        0 => Verdict::Unknown(nothing_to_check("no read of a counter succeeded")),
        _ => Verdict::Pass,
    }
}

fn outside(i: usize, entry: &Entry, min: i128, max: i128) -> Option<Witness> {
    let Outcome::Ok(_) = entry.outcome else { return None };
    // A counter that does not exist yet is 0.
    let value = match entry.value()? {
        Value::Nil => &Value::Int(0),
        value => value,
    };
    if let Value::Int(n) = value
        && (min..=max).contains(&i128::from(*n))
    {
        return None;
    }
    let (anomaly, reason) = match value {
        Value::Int(n) if i128::from(*n) < min => {
            (LOST_INCREMENT, "less than what had been acknowledged before")
        }
        Value::Int(_) => ("phantom increment", "more than the sum of all attempted increments"),
        _ => ("not a number", "no number"),
    };
    Some(Witness {
        anomaly: anomaly.to_string(),
        headline: format!("a counter was read as {value}, which is {reason}"),
        story: vec![
            format!("Operation {i} (process {}) read {value}.", entry.process),
            format!("With all that was certain when it began, the counter held at least {min};"),
            format!("with all that had been attempted when it ended, at most {max}."),
        ],
        entries: vec![i],
        edges: Vec::new(),
    })
}

/// The anomaly of a read that is too low.
const LOST_INCREMENT: &str = "lost increment";

/// Maximum number of additions that a witness lists.
const SHOWN_MAX: usize = 5;

/// Adds the last few relevant increments to a witness. If the read was too low, these are the ones acknowledged before
/// the read began. Otherwise they are the ones attempted before the read ended.
fn show_additions(history: &History, read: usize, witness: &mut Witness) {
    let it = &history.entries[read];
    let too_little = witness.anomaly == LOST_INCREMENT;
    let is_relevant = |(_, other): &(usize, &Entry)| {
        let before = match too_little {
            true => other.is_ok() && other.completed_index < it.invoked_index,
            false => !other.is_failed() && other.invoked_index < it.completed_index,
        };
        before
            && other.operation.key == it.operation.key
            && matches!(other.operation.call, Call::Add(n) if n > 0)
    };
    let mut additions: Vec<(usize, &Entry)> =
        history.entries.iter().enumerate().filter(is_relevant).collect();
    let more = additions.len().saturating_sub(SHOWN_MAX);
    additions.drain(..more);
    let word = if too_little { "acknowledged before it began" } else { "attempted before it ended" };
    for (index, entry) in &additions {
        let amount = if let Call::Add(n) = entry.operation.call { n } else { 0 };
        witness.story.push(format!("Operation {index} (process {}) added {amount}, {word}.", entry.process));
    }
    if more > 0 {
        witness.story.push(format!("So did {more} earlier ones."));
    }
    witness.entries.splice(0..0, additions.into_iter().map(|(index, _)| index));
}
