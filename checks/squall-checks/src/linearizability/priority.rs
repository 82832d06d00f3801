//! Which of two values of a priority queue comes first: numbers by their value, whatever their size; lists by their first element
//! that differs, so that `[priority item]` is ordered by its priority.
//!
//! Not covered: an order of numbers among texts. A history that needs one is not judged.

use std::cmp::Ordering;

use sim_core::history::History;
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::value::{Call, Value};

use crate::format::{Decimal, as_written};

/// The order in which a priority queue gives out two values.
pub(super) fn compare(a: &Value, b: &Value) -> Ordering {
    match (a, b) {
        (Value::Text(_), Value::Int(_) | Value::Text(_)) | (Value::Int(_), Value::Text(_)) => {
            match (Decimal::of_value(a), Decimal::of_value(b)) {
                (Some(one), Some(other)) => one.cmp(&other),
                (one, other) => other.is_some().cmp(&one.is_some()).then_with(|| a.cmp(b)),
            }
        }
        (Value::List(one), Value::List(other)) => {
            let differing = one.iter().zip(other).map(|(a, b)| compare(a, b)).find(|order| order.is_ne());
            differing.unwrap_or_else(|| one.len().cmp(&other.len()))
        }
        _ => a.cmp(b),
    }
}

/// Why nothing tells which of a history's values comes first, if nothing does: a number that is not whole is text here, so among
/// other texts it may be one; and a queue may give out 1 and 1.0 in any order.
pub(crate) fn unclear(history: &History) -> Option<String> {
    let added = history.entries.iter().filter_map(|entry| match &entry.operation.call {
        Call::Enqueue(value) => Some(value),
        _ => None,
    });
    let mut values: Vec<&Value> = added.collect_vec();
    let is_number = |value: &Value| Decimal::of_value(value).is_some();
    let texts = || values.iter().map(|value| priority(value)).filter(|value| matches!(value, Value::Text(_)));
    let number = texts().find(|value| is_number(value))?;
    if let Some(text) = texts().find(|value| !is_number(value)) {
        return Some(format!("the priorities {} and {text} have no known order", as_written(number)));
    }
    values.order_by(|a, b| compare(a, b));
    let tied = values.windows(2).find(|pair| pair[0] != pair[1] && compare(pair[0], pair[1]).is_eq())?;
    Some(format!("{} and {} have the same priority", as_written(tied[0]), as_written(tied[1])))
}

/// The part of a value that orders it first.
fn priority(value: &Value) -> &Value {
    match value {
        Value::List(items) => items.first().map_or(value, priority),
        _ => value,
    }
}
