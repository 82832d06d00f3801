//! Detects from the invocations whether a history's values are `[key value]` pairs, as `jepsen.independent` writes
//! them.
//!
//! A read of `[key nil]` or a compare-and-set of `[key [from to]]` proves that they are. A write of a two-element list
//! does not, because the list may be the written value itself.

use sim_core::Key;

use super::calls::{Function, Payload};
use super::event::{Event, KeyField, Kind, Process};
use super::syntax::value::Datum;

/// The decision on how to read a history's values: as `[key value]` pairs, as plain values, or not yet known.
pub(crate) enum Tuples {
    No,
    Yes,
    /// Undecided so far. Buffers the events until the question is settled.
    Undecided(Vec<Event>),
}

/// The evidence that one event gives on whether values are `[key value]` pairs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Evidence {
    Nothing,
    /// A read that names no key.
    KeylessRead,
    /// A value that may be a pair.
    LooksKeyed,
    Keyed,
    Keyless,
}

/// Returns the evidence that an event gives on whether values are pairs.
pub(crate) fn evidence(event: &Event) -> Evidence {
    if event.kind != Some(Kind::Invoke) || event.process == Process::Nemesis {
        return Evidence::Nothing;
    }
    if matches!(event.function, Some(Function::Txn | Function::Method(_)))
        || event.key != KeyField::No && !repeats_key(event)
    {
        return Evidence::Keyless;
    }
    let names = |key: &Datum| matches!(key, Datum::Int(_) | Datum::Text(_) | Datum::Word(_));
    let pair = match &event.payload {
        Payload::Plain(value) => value.pair().filter(|(key, _)| names(key)),
        _ => None,
    };
    match (&event.function, &event.payload, pair) {
        (Some(Function::Read), Payload::Absent | Payload::Plain(Datum::Nil), _) => Evidence::KeylessRead,
        (Some(Function::Read), _, Some((_, Datum::Nil))) => Evidence::Keyed,
        (Some(Function::Cas), _, Some((_, inner))) if inner.pair().is_some() => Evidence::Keyed,
        (Some(Function::Cas), ..) => Evidence::Keyless,
        (_, Payload::Pair(..), _) | (_, _, Some(_)) => Evidence::LooksKeyed,
        _ => Evidence::Keyless,
    }
}

/// Returns whether the value starts with the event's `:key`, as in files written by Squall.
fn repeats_key(event: &Event) -> bool {
    let first = match &event.payload {
        Payload::Pair(first, _) => Some(*first),
        Payload::Plain(value) => match value.pair() {
            Some((Datum::Int(first), _)) => Some(*first),
            _ => None,
        },
        _ => None,
    };
    first
        .and_then(|first| u64::try_from(first).ok())
        .is_some_and(|first| event.key == KeyField::By(Key(first)))
}

/// Decides whether values are pairs when the file has ended without conclusive evidence.
pub(crate) fn decide_at_eof(waiting: &[Event]) -> Tuples {
    let has = |wanted: Evidence| waiting.iter().any(|event| evidence(event) == wanted);
    if has(Evidence::LooksKeyed) && !has(Evidence::KeylessRead) { Tuples::Yes } else { Tuples::No }
}
