//! The ordering of values in a priority queue. Numbers of any size compare by value. Lists compare by their first
//! differing element, so `[priority item]` is ordered by priority.
//!
//! A mix of numbers and strings has no defined order, and such a history is not checked.

use std::cmp::Ordering;

use sim_core::{Call, History, Value};

use crate::histories::{Decimal, as_written};

/// Compares two values in the order in which a priority queue dequeues them.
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

/// Returns the reason why the enqueued values have no clear order, or `None` if their order is clear. There are two
/// reasons. Fractional numbers are stored as text, so they cannot be ordered against other strings. Distinct values
/// with equal priority, such as 1 and 1.0, could be dequeued in either order.
pub(crate) fn ambiguous_order(history: &History) -> Option<String> {
    let added = history.entries.iter().filter_map(|entry| match &entry.operation.call {
        Call::Enqueue(value) => Some(value),
        _ => None,
    });
    let mut values: Vec<&Value> = added.collect();
    let is_number = |value: &Value| Decimal::of_value(value).is_some();
    let texts = || values.iter().map(|value| priority(value)).filter(|value| matches!(value, Value::Text(_)));
    let number = texts().find(|value| is_number(value))?;
    if let Some(text) = texts().find(|value| !is_number(value)) {
        return Some(format!("the priorities {} and {text} have no known order", as_written(number)));
    }
    values.sort_by(|a, b| compare(a, b));
    let tied = values.windows(2).find(|pair| pair[0] != pair[1] && compare(pair[0], pair[1]).is_eq())?;
    Some(format!("{} and {} have the same priority", as_written(tied[0]), as_written(tied[1])))
}

/// Returns the primary sort key of a value: the first element of a list, otherwise the value itself.
fn priority(value: &Value) -> &Value {
    match value {
        Value::List(items) => items.first().map_or(value, priority),
        _ => value,
    }
}
