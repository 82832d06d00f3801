//! Shrinks a non-linearizable history of one object to a small witness.
//!
//! No step can create a violation: if the original were linearizable, the result would be too. The steps are:
//!
//! - Cut off everything after the contradiction.
//! - Remove a read.
//! - Make an operation's outcome unknown.
//! - Remove a pending operation whose value nobody observes.
//! - Remove all operations on one value, if the model's values are independent.
//!
//! The result is a local minimum, not necessarily the smallest witness.

use indexmap::IndexSet;
use sim_core::{Answer, Call, MicroOp, Value};

use super::hash::BuildQuickHasher;
use super::solve::{final_value, solve};
use super::spec::{Op, SearchResult};
use super::{Model, Options};

/// Base number of configurations that one shrinking attempt may search. The limit grows by four for each operation.
const ATTEMPT_MAX: u64 = 20_000;

/// If a witness has more operations than this, shrinking also tries to drop everything before a quiescent point: a
/// moment when only pending operations are in progress.
const LONG_WITNESS: usize = 10;

/// Maximum number of quiescent points to try.
const QUIET_POINTS_MAX: usize = 60;

/// A violation after shrinking.
#[derive(Clone, Debug)]
pub(super) struct Shrunk<'a> {
    pub deeds: Vec<Op<'a>>,
    /// The check's options, with `initial` set to the object's value before these operations.
    pub options: Options,
    /// Set if the witness starts mid-history: the position after which it starts, and a description of the object's
    /// state there.
    pub after: Option<(u64, String)>,
}

/// Shrinks a violation to a few operations. `position` is where the search found the contradiction.
pub(super) fn shrink<'a>(model: Model, deeds: &[Op<'a>], position: u64, options: &Options) -> Shrunk<'a> {
    let configurations_max = ATTEMPT_MAX + 4 * deeds.len() as u64;
    let options = Options { configurations_max, ..options.clone() };
    let cut: Vec<Op<'a>> = deeds.iter().filter_map(|deed| cut_off(*deed, position)).collect();
    let whole = if fails(model, &cut, &options) { cut } else { deeds.to_vec() };
    let deeds = minimize(model, whole.clone(), &options);
    let from_start = Shrunk { deeds, options, after: None };
    if from_start.deeds.len() <= LONG_WITNESS {
        return from_start;
    }
    let later = drop_prefix(model, &whole, &from_start.options);
    later.filter(|later| later.deeds.len() < from_start.deeds.len()).unwrap_or(from_start)
}

fn fails(model: Model, deeds: &[Op<'_>], options: &Options) -> bool {
    matches!(solve(model, deeds, options), SearchResult::No(_))
}

/// Applies all reductions until none makes progress.
fn minimize<'a>(model: Model, mut left: Vec<Op<'a>>, options: &Options) -> Vec<Op<'a>> {
    let fails = |deeds: &[Op<'a>]| fails(model, deeds, options);
    if independent(model, &left) {
        left = without_values(left, &fails);
    }
    loop {
        let before = (left.len(), left.iter().filter(|deed| deed.is_required()).count());
        left = without(left, &fails, Op::is_observation);
        left = make_pending(left, &fails);
        left = without_unobserved(model, left, &fails);
        if before == (left.len(), left.iter().filter(|deed| deed.is_required()).count()) {
            return left;
        }
    }
}

/// Tries to drop a prefix of the history. Cuts at the latest point that meets three conditions: only operations with
/// unknown outcomes are in progress, the object has exactly one possible state, and the rest of the history still
/// fails.
fn drop_prefix<'a>(model: Model, deeds: &[Op<'a>], options: &Options) -> Option<Shrunk<'a>> {
    let mut ends: Vec<u64> =
        deeds.iter().filter(|deed| deed.is_required()).map(|deed| deed.returned).collect();
    ends.sort_unstable();
    ends.reverse();
    let spans = |deed: &Op<'_>, end: u64| deed.is_required() && deed.invoked < end && deed.returned > end;
    let quiet = ends.into_iter().filter(|&end| !deeds.iter().any(|deed| spans(deed, end)));
    for end in quiet.take(QUIET_POINTS_MAX) {
        let earlier: Vec<Op<'a>> = deeds.iter().filter(|deed| deed.invoked <= end).copied().collect();
        let later: Vec<Op<'a>> =
            deeds.iter().filter(|deed| deed.invoked > end || !deed.is_required()).copied().collect();
        let Some((initial, description)) = final_value(model, &earlier, options) else { continue };
        let options = Options { initial, ..options.clone() };
        if fails(model, &later, &options) {
            let deeds = minimize(model, later, &options);
            return Some(Shrunk { deeds, options, after: Some((end, description)) });
        }
    }
    None
}

/// Returns the operation as it would appear in a history truncated at `position`.
fn cut_off(deed: Op<'_>, position: u64) -> Option<Op<'_>> {
    if deed.invoked > position {
        return None;
    }
    if deed.returned <= position {
        return Some(deed);
    }
    (!deed.call.is_read_only()).then(|| deed.into_pending())
}

impl Op<'_> {
    /// Returns true for a read or a failed compare-and-set. Removing these only removes constraints.
    fn is_observation(&self) -> bool {
        let refused = matches!(self.call, Call::Cas { .. }) && self.value() == Some(&Value::Bool(false));
        self.call.is_read_only() || refused
    }
}

/// Removes operations that match `may_go` as long as the history still fails, trying large chunks first.
fn without<'a>(
    mut left: Vec<Op<'a>>,
    fails: &impl Fn(&[Op<'a>]) -> bool,
    may_go: impl Fn(&Op<'a>) -> bool,
) -> Vec<Op<'a>> {
    let mut size = left.len().next_power_of_two();
    while size > 0 {
        let mut end = left.len();
        while end > 0 {
            let start = end.saturating_sub(size);
            if left[start..end].iter().any(&may_go) {
                let kept = |(index, deed): (usize, &Op<'a>)| {
                    (index < start || index >= end || !may_go(deed)).then_some(*deed)
                };
                let trial: Vec<Op<'a>> = left.iter().enumerate().filter_map(kept).collect();
                if fails(&trial) {
                    left = trial;
                }
            }
            end = start;
        }
        size /= 2;
    }
    left
}

/// Makes the outcomes of updates unknown as long as the history still fails, trying large chunks first.
fn make_pending<'a>(mut left: Vec<Op<'a>>, fails: &impl Fn(&[Op<'a>]) -> bool) -> Vec<Op<'a>> {
    let mut size = left.len().next_power_of_two();
    while size > 0 {
        let mut end = left.len();
        while end > 0 {
            let start = end.saturating_sub(size);
            let may = |deed: &Op<'_>| deed.is_required() && !deed.is_observation();
            if left[start..end].iter().any(may) {
                let mut trial = left.clone();
                for deed in trial[start..end].iter_mut().filter(|deed| may(deed)) {
                    *deed = deed.into_pending();
                }
                if fails(&trial) {
                    left = trial;
                }
            }
            end = start;
        }
        size /= 2;
    }
    left
}

/// Removes pending operations whose values no other operation observes.
fn without_unobserved<'a>(
    model: Model,
    left: Vec<Op<'a>>,
    fails: &impl Fn(&[Op<'a>]) -> bool,
) -> Vec<Op<'a>> {
    let counts = |deed: &Op<'_>| matches!(deed.value(), Some(Value::Int(_)));
    if matches!(model, Model::Counter | Model::Mutex) || model == Model::Log && left.iter().any(counts) {
        return left;
    }
    let refusals = left.iter().any(|deed| matches!(deed.call, Call::Cas { .. }) && deed.is_observation());
    let mut left = left;
    loop {
        let observed: IndexSet<Value, BuildQuickHasher> = left.iter().flat_map(observed_values).collect();
        let idle = |deed: &Op<'a>| {
            let brought = if deed.is_required() || refusals { None } else { written_values(deed) };
            brought.is_some_and(|values| values.iter().all(|value| !is_observed(&observed, value)))
        };
        let trial: Vec<Op<'a>> = left.iter().filter(|deed| !idle(deed)).copied().collect();
        if trial.len() == left.len() || !fails(&trial) {
            return left;
        }
        left = trial;
    }
}

/// Returns true if `value` was observed, either directly or as part of a string or list.
fn is_observed(observed: &IndexSet<Value, BuildQuickHasher>, value: &Value) -> bool {
    observed.contains(value)
        || observed.iter().any(|seen| match (seen, value) {
            (Value::Text(seen), Value::Text(part)) => seen.contains(&**part),
            (Value::List(seen), part) => seen.contains(part),
            _ => false,
        })
}

/// Returns the values that an operation observed: those in its reply, the expected value of a compare-and-set, and the
/// element of a successful set operation.
fn observed_values(deed: &Op<'_>) -> Vec<Value> {
    let mut values: Vec<Value> = match deed.answer {
        Some(Answer::Value(value)) => vec![value.clone()],
        Some(Answer::Txn(steps)) => steps
            .iter()
            .filter_map(|step| match step {
                MicroOp::Read(_, value) => value.clone(),
                _ => None,
            })
            .collect::<Vec<_>>(),
        None => Vec::new(),
    };
    match deed.call {
        Call::Cas { from, .. } => values.push(from.clone()),
        Call::Contains(value) | Call::Remove(value) | Call::Insert(value) if deed.is_required() => {
            values.push(value.clone());
        }
        _ => {}
    }
    values
}

/// Returns the values that an operation writes, or `None` if it has other effects.
fn written_values(deed: &Op<'_>) -> Option<Vec<Value>> {
    match deed.call {
        Call::Write(v) | Call::Append(v) | Call::Insert(v) | Call::Enqueue(v) | Call::Push(v) => {
            Some(vec![v.clone()])
        }
        Call::Cas { to, .. } => Some(vec![to.clone()]),
        Call::Delete => Some(vec![Value::Nil]),
        Call::Txn(steps) => steps
            .iter()
            .filter_map(|step| match step {
                MicroOp::Write(_, value) => Some(Some(value.clone())),
                MicroOp::Append(..) => Some(None),
                MicroOp::Read(..) => None,
            })
            .collect(),
        _ => None,
    }
}

/// Returns true if removing all operations on one value preserves linearizability.
fn independent(model: Model, deeds: &[Op<'_>]) -> bool {
    match model {
        Model::Register | Model::KeyValue => {
            deeds.iter().all(|deed| matches!(deed.call, Call::Read | Call::Write(_) | Call::Delete))
        }
        // An unknown-outcome dequeue or pop that took the value can be treated as never having happened, so it can
        // stay.
        Model::Queue | Model::Stack | Model::PriorityQueue => true,
        _ => false,
    }
}

/// Removes all operations on a value as long as the history still fails, trying many values at once first.
fn without_values<'a>(mut left: Vec<Op<'a>>, fails: &impl Fn(&[Op<'a>]) -> bool) -> Vec<Op<'a>> {
    let value_of = |deed: &Op<'a>| match deed.call {
        Call::Write(v) | Call::Enqueue(v) | Call::Push(v) => v.clone(),
        _ => deed.value().cloned().unwrap_or_default(),
    };
    let mut values: IndexSet<Value, BuildQuickHasher> = left.iter().map(value_of).collect();
    let mut size = values.len().next_power_of_two();
    while size > 0 {
        let mut end = values.len();
        while end > 0 {
            let start = end.saturating_sub(size);
            let gone: IndexSet<Value, BuildQuickHasher> =
                values.as_slice()[start..end].iter().cloned().collect();
            let trial: Vec<Op<'a>> =
                left.iter().filter(|deed| !gone.contains(&value_of(deed))).copied().collect();
            if fails(&trial) {
                left = trial;
                values.retain(|value| !gone.contains(value));
            }
            end = start;
        }
        size /= 2;
    }
    left
}
