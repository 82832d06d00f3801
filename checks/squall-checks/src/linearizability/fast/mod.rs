//! Near-linear linearizability algorithms for histories with unique values. When none applies, the caller falls back to
//! the general search.
//!
//! Time is divided into gaps: gap `g` lies between the event at position `g` and the next event. An operation takes
//! effect in a gap between its invocation and its completion.
//!
//! The algorithms do not handle repeated values, or non-empty initial states except for registers. Removals with
//! unknown results are decided exactly for queues, and by heuristics for stacks and priority queues.

mod chain;
mod growing;
mod laying;
mod lives;
mod priority;
mod queue;
mod refused;
mod stack;
mod zones;

use sim_core::value::Value;

use super::problem::{Deed, Solved};
use super::values::Values;
use super::{Model, Options};
use lives::{Collected, Guess, Lives};

/// Decides linearizability with a near-linear algorithm. Returns `None` if none applies to this model and history.
pub(super) fn solve<'a>(
    model: Model,
    deeds: &[Deed<'a>],
    options: &'a Options,
    values: &mut Values<'a>,
) -> Option<Solved> {
    let is_empty_at_first = !matches!(&options.initial, Value::List(items) if !items.is_empty());
    let judge: fn(&Lives) -> Option<u64> = match model {
        Model::Register | Model::KeyValue => return zones::solve(deeds, &options.initial, values),
        _ if !is_empty_at_first => return None,
        Model::Set => return growing::solve(deeds),
        Model::Queue => queue::violation,
        Model::Stack => stack::violation,
        Model::PriorityQueue => priority::violation,
        _ => return None,
    };
    let lives = match lives::collect(deeds) {
        Collected::Lives(lives) => lives,
        Collected::Violation(position) => return Some(Solved::No(position)),
        Collected::Unfit => return None,
    };
    match judge(&lives) {
        None => Some(Solved::Yes),
        Some(position) if lives.pending_takes.is_empty() => Some(Solved::No(position)),
        Some(_) => with_pending_takes(model, &lives, judge),
    }
}

/// Decides a history in which removals with unknown results may have taken values. Returns `None` if the general search
/// is needed.
///
/// If even the relaxed history fails, the history fails. Otherwise this tries several assignments of values to
/// removals. For a queue, the oldest-first assignment is exact.
fn with_pending_takes(model: Model, lives: &Lives, judge: fn(&Lives) -> Option<u64>) -> Option<Solved> {
    if let Some(position) = judge(&lives.freed()) {
        return Some(Solved::No(position));
    }
    let guesses: &[Guess] = match model {
        Model::Queue => &[Guess::Oldest],
        Model::Stack => &[Guess::DueInStack, Guess::Newest, Guess::Oldest],
        _ => &[Guess::DueByPriority, Guess::Least, Guess::Oldest],
    };
    let mut failed = None;
    for &guess in guesses {
        failed = judge(&lives.guessed(guess));
        if failed.is_none() {
            return Some(Solved::Yes);
        }
    }
    failed.filter(|_| model == Model::Queue).map(Solved::No)
}
