//! Near-linear linearizability algorithms for histories with unique values. When none applies, the caller falls back to
//! the general search.
//!
//! Time is divided into gaps: gap `g` lies between the event at position `g` and the next event. An operation takes
//! effect in a gap between its invocation and its completion.
//!
//! The algorithms do not handle repeated values, or non-empty initial states except for registers. Removals with
//! unknown results are decided exactly for queues, and by heuristics for stacks and priority queues.

mod chain;
mod chain_placement;
mod failed_cas;
mod grow_only_set;
mod lifetimes;
mod priority;
mod queue;
mod stack;
mod zones;

use sim_core::Value;

use super::spec::{Op, SearchResult};
use super::values::ValueInterner;
use super::{Model, Options};
use lifetimes::{Collected, Guess, Lifetimes};

/// Decides linearizability with a near-linear algorithm. Returns `None` if none applies to this model and history.
pub(super) fn solve<'a>(
    model: Model,
    deeds: &[Op<'a>],
    options: &'a Options,
    values: &mut ValueInterner<'a>,
) -> Option<SearchResult> {
    let is_empty_at_first = !matches!(&options.initial, Value::List(items) if !items.is_empty());
    let judge: fn(&Lifetimes) -> Option<u64> = match model {
        Model::Register | Model::KeyValue => return zones::solve(deeds, &options.initial, values),
        _ if !is_empty_at_first => return None,
        Model::Set => return grow_only_set::solve(deeds),
        Model::Queue => queue::violation,
        Model::Stack => stack::violation,
        Model::PriorityQueue => priority::violation,
        _ => return None,
    };
    let lives = match lifetimes::collect(deeds) {
        Collected::Lives(lives) => lives,
        Collected::Violation(position) => return Some(SearchResult::No(position)),
        Collected::NotApplicable => return None,
    };
    match judge(&lives) {
        None => Some(SearchResult::Yes),
        Some(position) if lives.pending_takes.is_empty() => Some(SearchResult::No(position)),
        Some(_) => with_pending_takes(model, &lives, judge),
    }
}

/// Decides a history in which removals with unknown results may have taken values. Returns `None` if the general search
/// is needed.
///
/// First lets those removals take any number of values: if even that is not linearizable, the history is not. Otherwise
/// tries several assignments of values to removals. For a queue, trying the oldest-first assignment is enough.
fn with_pending_takes(
    model: Model,
    lives: &Lifetimes,
    judge: fn(&Lifetimes) -> Option<u64>,
) -> Option<SearchResult> {
    if let Some(position) = judge(&lives.relaxed()) {
        return Some(SearchResult::No(position));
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
            return Some(SearchResult::Yes);
        }
    }
    failed.filter(|_| model == Model::Queue).map(SearchResult::No)
}
