//! Shrinks a non-linearizable history of one object to a small witness.
//!
//! No step can create a violation: if the original were linearizable, the result would be too. The steps are:
//!
//! - Cut off everything after the contradiction.
//! - Remove a read.
//! - Make an operation's outcome unknown.
//! - Remove a pending operation whose value nobody observes.
//! - Remove all operations on one value, if the model's values are independent.
//! - Replace the start of the history with the state that it leaves behind: see [`super::prefix`].
//!
//! The result is a local minimum, not necessarily the smallest witness. If each operation depends on the one before, as
//! with a counter, finding that minimum takes quadratic work. Shrinking therefore has a limit that is linear in the
//! history's length. At the limit, it isolates the part of the history around the first violation and shrinks that.

use indexmap::IndexSet;
use sim_core::{Answer, Call, MicroOp, Value};

use super::hash::BuildQuickHasher;
use super::prefix::{self, AssumedState};
use super::search::short_budget;
use super::solve::{first_position, solve};
use super::spec::{Op, SearchResult};
use super::work::Work;
use super::{Model, Options};

/// If a witness has more operations than this, shrinking also tries to start it in mid-history.
pub(super) const LONG_WITNESS: usize = 10;

/// The work that each stage of shrinking may take, counted in operations checked. The base takes about half a second.
const STAGE_WORK_BASE: u64 = 10_000_000;
pub(super) const STAGE_WORK_PER_OPERATION: u64 = 200;

/// A violation after shrinking.
#[derive(Clone, Debug)]
pub(super) struct Shrunk<'a> {
    pub deeds: Vec<Op<'a>>,
    /// The check's options, with `initial` set to the object's value before these operations.
    pub options: Options,
    /// Set if the witness starts in mid-history.
    pub assumed: Option<AssumedState>,
}

/// Tests whether parts of a history still fail, until its work is spent.
pub(super) struct Tester<'t> {
    pub model: Model,
    pub options: &'t Options,
    pub work: &'t Work,
    /// The first position of a log, as the whole history shows it.
    pub first_position: Option<i64>,
}

impl Tester<'_> {
    pub(super) fn fails(&self, deeds: &[Op<'_>]) -> bool {
        self.has_work()
            && self.keeps_positions(deeds)
            && matches!(solve(self.model, deeds, self.options, self.work), SearchResult::No(_))
    }

    pub(super) fn has_work(&self) -> bool {
        !self.work.is_spent()
    }

    /// Returns false if these operations suggest that a log counts from 1, although the whole history counts from 0.
    fn keeps_positions(&self, deeds: &[Op<'_>]) -> bool {
        self.model != Model::Log
            || first_position(deeds).is_none_or(|first| Some(first) == self.first_position)
    }
}

/// Shrinks a violation to a few operations. `position` is where the search found the contradiction.
pub(super) fn shrink<'a>(model: Model, deeds: &[Op<'a>], position: u64, options: &Options) -> Shrunk<'a> {
    let stage = || Work::of(STAGE_WORK_BASE + STAGE_WORK_PER_OPERATION * deeds.len() as u64);
    shrink_within(model, deeds, position, options, &[stage(), stage()])
}

/// Like `shrink`, with the work for shrinking from the start of the history, and for shrinking from a later point.
pub(super) fn shrink_within<'a>(
    model: Model,
    deeds: &[Op<'a>],
    position: u64,
    options: &Options,
    [first_stage, second_stage]: &[Work; 2],
) -> Shrunk<'a> {
    let options = Options { configurations_max: short_budget(deeds.len()), ..options.clone() };
    let tester =
        Tester { model, options: &options, work: first_stage, first_position: first_position(deeds) };
    let cut = up_to(deeds, position);
    let mut whole = if tester.fails(&cut) { cut } else { deeds.to_vec() };
    let mut from_start = without_idle_takes(minimize(whole.clone(), &tester), &tester);
    let mut later = None;
    if from_start.len() > LONG_WITNESS {
        let tester = Tester { work: second_stage, ..tester };
        let can_start_later = prefix::is_supported(&tester);
        if first_stage.is_spent() || can_start_later {
            whole = up_to_first_violation(&whole, &tester);
        }
        if first_stage.is_spent() && whole.len() < from_start.len() {
            from_start.clone_from(&whole);
        }
        if can_start_later {
            later = drop_prefix(&whole, &tester).filter(|later| later.deeds.len() < from_start.len());
        }
    }
    later.unwrap_or(Shrunk { deeds: from_start, options, assumed: None })
}

/// Applies all reductions until none makes progress.
fn minimize<'a>(mut left: Vec<Op<'a>>, tester: &Tester<'_>) -> Vec<Op<'a>> {
    if independent(tester.model, &left) {
        left = without_values(left, tester);
    }
    loop {
        let before = size(&left);
        left = without(left, tester, Op::is_observation);
        left = make_pending(left, tester);
        left = without_unobserved(left, tester);
        if before == size(&left) {
            return left;
        }
    }
}

/// Returns the number of operations, and of the required ones among them.
fn size(deeds: &[Op<'_>]) -> (usize, usize) {
    (deeds.len(), deeds.iter().filter(|deed| deed.is_required()).count())
}

/// Removes the pending dequeues and pops of a minimal violation, unless they are the reason for some of its operations.
/// This step comes last, because a pending dequeue can explain why another one skipped an element.
fn without_idle_takes<'a>(mut left: Vec<Op<'a>>, tester: &Tester<'_>) -> Vec<Op<'a>> {
    let last_end = ends(&left).pop();
    left.retain(|deed| !deed.is_pending_take() || Some(deed.invoked) < last_end);
    let rest: Vec<Op<'a>> = left.iter().filter(|deed| !deed.is_pending_take()).copied().collect();
    let are_idle =
        rest.len() < left.len() && size(&minimize(rest.clone(), tester)) == size(&rest) && tester.has_work();
    if are_idle { rest } else { left }
}

/// Returns the completion positions of the required operations, in ascending order.
fn ends(deeds: &[Op<'_>]) -> Vec<u64> {
    let mut ends: Vec<u64> =
        deeds.iter().filter(|deed| deed.is_required()).map(|deed| deed.returned).collect();
    ends.sort_unstable();
    ends
}

/// Finds the shortest prefix of a failing history that still fails, by bisection.
fn up_to_first_violation<'a>(deeds: &[Op<'a>], tester: &Tester<'_>) -> Vec<Op<'a>> {
    let ends = ends(deeds);
    let mut shortest = deeds.to_vec();
    let mut open = 0..ends.len();
    // A search has usually cut the history at its first violation already.
    let mut middle = ends.len().saturating_sub(2);
    while !open.is_empty() {
        let prefix = up_to(deeds, ends[middle]);
        if tester.fails(&prefix) {
            shortest = prefix;
            open.end = middle;
        } else {
            open.start = middle + 1;
        }
        middle = open.start.midpoint(open.end);
    }
    shortest
}

/// Tries to replace the start of the history with the state that it leaves behind, and minimizes the rest.
fn drop_prefix<'a>(deeds: &[Op<'a>], tester: &Tester<'_>) -> Option<Shrunk<'a>> {
    let state = prefix::latest_state(deeds, tester)?;
    let options = state.options(tester.options);
    let deeds = minimize(state.rest(deeds), &Tester { options: &options, ..*tester });
    Some(Shrunk { deeds, options, assumed: Some(state) })
}

/// Returns the history truncated at `position`.
fn up_to<'a>(deeds: &[Op<'a>], position: u64) -> Vec<Op<'a>> {
    deeds.iter().filter_map(|deed| cut_off(*deed, position)).collect()
}

/// Returns the operation as it would appear in a history truncated at `position`.
fn cut_off(deed: Op<'_>, position: u64) -> Option<Op<'_>> {
    if deed.invoked > position {
        return None;
    }
    if deed.returned <= position {
        return Some(deed);
    }
    (!deed.is_observation()).then(|| deed.into_pending())
}

/// Removes operations that match `may_go` as long as the history still fails, trying large chunks first.
fn without<'a>(mut left: Vec<Op<'a>>, tester: &Tester<'_>, may_go: impl Fn(&Op<'a>) -> bool) -> Vec<Op<'a>> {
    let mut size = left.len().next_power_of_two();
    while size > 0 {
        let mut end = left.len();
        while end > 0 && tester.has_work() {
            let start = end.saturating_sub(size);
            if left[start..end].iter().any(&may_go) {
                let kept = |(index, deed): (usize, &Op<'a>)| {
                    (index < start || index >= end || !may_go(deed)).then_some(*deed)
                };
                let trial: Vec<Op<'a>> = left.iter().enumerate().filter_map(kept).collect();
                if tester.fails(&trial) {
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
fn make_pending<'a>(mut left: Vec<Op<'a>>, tester: &Tester<'_>) -> Vec<Op<'a>> {
    let mut size = left.len().next_power_of_two();
    while size > 0 {
        let mut end = left.len();
        while end > 0 && tester.has_work() {
            let start = end.saturating_sub(size);
            let may = |deed: &Op<'_>| deed.is_required() && !deed.is_observation();
            if left[start..end].iter().any(may) {
                let mut trial = left.clone();
                for deed in trial[start..end].iter_mut().filter(|deed| may(deed)) {
                    *deed = deed.into_pending();
                }
                if tester.fails(&trial) {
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
fn without_unobserved<'a>(left: Vec<Op<'a>>, tester: &Tester<'_>) -> Vec<Op<'a>> {
    let model = tester.model;
    let counts = |deed: &Op<'_>| matches!(deed.value(), Some(Value::Int(_)));
    if matches!(model, Model::Counter | Model::Mutex) || model == Model::Log && left.iter().any(counts) {
        return left;
    }
    let refusals = left.iter().any(|deed| matches!(deed.call, Call::Cas { .. }) && deed.is_observation());
    let has_appends = left.iter().any(appends);
    let mut left = left;
    loop {
        let mut observed: IndexSet<Value, BuildQuickHasher> = left.iter().flat_map(observed_values).collect();
        for index in 0..observed.len() {
            if let Value::List(items) = &observed[index] {
                observed.extend(items.clone());
            }
        }
        let texts: Vec<Value> =
            observed.iter().filter(|seen| matches!(seen, Value::Text(_))).cloned().collect();
        let idle = |deed: &Op<'a>| {
            // Appends can turn nil or a list into a value that somebody observes.
            let may_grow =
                |value: &Value| has_appends && !appends(deed) && matches!(value, Value::Nil | Value::List(_));
            let brought = if deed.is_required() || refusals { None } else { written_values(deed) };
            brought.is_some_and(|values| {
                values
                    .iter()
                    .all(|value| !observed.contains(value) && !is_part(&texts, value) && !may_grow(value))
            })
        };
        let trial: Vec<Op<'a>> = left.iter().filter(|deed| !idle(deed)).copied().collect();
        if trial.len() == left.len() || !tester.fails(&trial) {
            return left;
        }
        left = trial;
    }
}

fn appends(deed: &Op<'_>) -> bool {
    match deed.call {
        Call::Txn(steps) => steps.iter().any(|step| matches!(step, MicroOp::Append(..))),
        call => matches!(call, Call::Append(_)),
    }
}

/// Returns true if `value` is a part of one of the strings in `texts`.
fn is_part(texts: &[Value], value: &Value) -> bool {
    let Value::Text(part) = value else { return false };
    texts.iter().any(|text| matches!(text, Value::Text(text) if text.contains(&**part)))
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
        Call::Add(element) if deed.is_required() => values.push(Value::Int(*element)),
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
fn without_values<'a>(mut left: Vec<Op<'a>>, tester: &Tester<'_>) -> Vec<Op<'a>> {
    let value_of = |deed: &Op<'a>| match deed.call {
        Call::Write(v) | Call::Enqueue(v) | Call::Push(v) => Some(v.clone()),
        Call::Delete => Some(Value::Nil),
        _ if deed.is_pending_take() => None,
        _ => Some(deed.value().cloned().unwrap_or_default()),
    };
    let mut values: IndexSet<Value, BuildQuickHasher> = left.iter().filter_map(value_of).collect();
    // An initial element stays in its container, so the operation that takes it must stay too.
    if let Value::List(elements) = &tester.options.initial
        && !matches!(tester.model, Model::Register | Model::KeyValue)
    {
        let elements: IndexSet<&Value, BuildQuickHasher> = elements.iter().collect();
        values.retain(|value| !elements.contains(&value));
    }
    let mut size = values.len().next_power_of_two();
    while size > 0 {
        let mut end = values.len();
        while end > 0 && tester.has_work() {
            let start = end.saturating_sub(size);
            let gone: IndexSet<Value, BuildQuickHasher> =
                values.as_slice()[start..end].iter().cloned().collect();
            let stays = |deed: &&Op<'a>| value_of(deed).is_none_or(|value| !gone.contains(&value));
            let trial: Vec<Op<'a>> = left.iter().filter(stays).copied().collect();
            if tester.fails(&trial) {
                left = trial;
                values.retain(|value| !gone.contains(value));
            }
            end = start;
        }
        size /= 2;
    }
    left
}
