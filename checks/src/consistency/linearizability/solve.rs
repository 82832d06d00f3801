//! Selects the specification for an object's model, and checks the object with a fast path or the general search.

use sim_core::{Call, Value};

use super::models::cell::Cell;
use super::models::counter::Counter;
use super::models::multi::Multi;
use super::models::mutex::Mutex;
use super::models::sequence::{Kind, Sequence};
use super::models::set::Set;
use super::spec::{Op, SearchResult, Spec};
use super::values::ValueInterner;
use super::work::Work;
use super::{Model, Options, fast, search};

/// A computation that is generic over the object's specification.
pub(super) trait Task {
    type Outcome;
    fn with<S: Spec>(self, spec: &mut S) -> Self::Outcome;
}

/// Builds the specification of `model` and runs `task` with it.
pub(super) fn with_spec<T: Task>(model: Model, deeds: &[Op<'_>], options: &Options, task: T) -> T::Outcome {
    match model {
        Model::Register | Model::KeyValue => task.with(&mut Cell::new(&options.initial)),
        Model::MultiRegister => task.with(&mut Multi::new(&options.initial, &options.names)),
        Model::Set => task.with(&mut Set::new(&options.initial)),
        Model::Queue => task.with(&mut Sequence::new(Kind::Queue, &options.initial)),
        Model::Stack => task.with(&mut Sequence::new(Kind::Stack, &options.initial)),
        Model::PriorityQueue => task.with(&mut Sequence::new(Kind::Priority, &options.initial)),
        Model::Counter => task.with(&mut Counter::new(&options.initial)),
        Model::Mutex => task.with(&mut Mutex(options.initial == Value::Bool(true))),
        Model::Log => {
            let kind = Kind::Log(first_position(deeds).unwrap_or(0));
            task.with(&mut Sequence::new(kind, &options.initial))
        }
    }
}

/// Infers whether a log's positions start at 0 or 1, if some append returned a position. Returns 1 only if none
/// returned 0.
pub(super) fn first_position(deeds: &[Op<'_>]) -> Option<i64> {
    let positions = deeds.iter().filter_map(|deed| match (deed.call, deed.value()) {
        (Call::Append(_), Some(Value::Int(position))) => Some(*position),
        _ => None,
    });
    positions.min().map(|min| i64::from(min > 0))
}

/// Checks one object's operations for linearizability.
pub(super) fn solve(model: Model, deeds: &[Op<'_>], options: &Options, work: &Work) -> SearchResult {
    solve_with(model, deeds, (options, options.configurations_max), &mut ValueInterner::default(), work)
}

/// Like `solve`, but visits at most `budget` configurations, and reuses the `values` table across objects.
pub(super) fn solve_with<'a>(
    model: Model,
    deeds: &[Op<'a>],
    (options, budget): (&'a Options, u64),
    values: &mut ValueInterner<'a>,
    work: &Work,
) -> SearchResult {
    struct Search<'a, 'd>(&'a [Op<'d>], u64, &'a Work);
    impl Task for Search<'_, '_> {
        type Outcome = SearchResult;
        fn with<S: Spec>(self, spec: &mut S) -> SearchResult {
            search::solve(spec, self.0, self.1, self.2)
        }
    }
    work.spend_on_operations(deeds.len());
    if options.fast_paths
        && let Some(solved) = fast::solve(model, deeds, options, values)
    {
        return solved;
    }
    with_spec(model, deeds, options, Search(deeds, budget, work))
}

/// Returns the object's value after these operations, with a description. Returns `None` if several states are possible
/// or no value represents the state.
pub(super) fn final_value(
    model: Model,
    deeds: &[Op<'_>],
    options: &Options,
    work: &Work,
) -> Option<(Value, String)> {
    struct Finals<'a, 'd>(&'a [Op<'d>], u64, &'a Work);
    impl Task for Finals<'_, '_> {
        type Outcome = Option<(Value, String)>;
        fn with<S: Spec>(self, spec: &mut S) -> Self::Outcome {
            match search::final_states(spec, self.0, self.1, self.2)?.as_slice() {
                [state] => Some((spec.as_initial(*state)?, spec.show(*state))),
                _ => None,
            }
        }
    }
    work.spend_on_operations(deeds.len());
    with_spec(model, deeds, options, Finals(deeds, options.configurations_max, work))
}
