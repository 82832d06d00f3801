//! Finds the order that shows a small history to be linearizable or sequentially consistent. The checkers keep no path
//! through their search, so this search runs only when somebody asks for the order.

use std::collections::BTreeSet;

use sim_core::History;

use super::partition::parts;
use super::solve::{Task, with_spec};
use super::spec::{Op, Spec};
use super::{Model, Options};

/// Longer histories get no order, because nobody would read it.
pub(crate) const ORDER_MAX: usize = 30;
/// The search gives up after this many configurations.
const CONFIGURATIONS_MAX: usize = 200_000;

/// The pairs of operations whose order must stay.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Keeps {
    RealTime,
    ProcessOrder,
}

/// Returns history indexes in an order that explains every result. It has all operations that succeeded.
/// Returns `None` if there is no such order, or if the history is too large.
pub(crate) fn find(history: &History, model: Model, options: &Options, keeps: Keeps) -> Option<Vec<usize>> {
    if history.entries.len() > ORDER_MAX {
        return None;
    }
    let parts = parts(history, model);
    let (mut objects, mut ops) = (Vec::new(), Vec::new());
    for entry in 0..history.entries.len() {
        for (object, part) in parts.iter().enumerate() {
            if let Some(op) = part.deeds.iter().find(|op| op.entry == entry) {
                objects.push(object);
                ops.push(*op);
            }
        }
    }
    let process = |op: &Op<'_>| history.entries[op.entry].process;
    let predecessors = |op: &Op<'_>| {
        required(&ops, &|other| match keeps {
            Keeps::RealTime => other.returned < op.invoked,
            Keeps::ProcessOrder => process(other) == process(op) && other.invoked < op.invoked,
        })
    };
    let predecessors = ops.iter().map(predecessors).collect();
    with_spec(model, &ops, options, Search { ops: &ops, objects, predecessors, seen: BTreeSet::new() })
}

/// Returns a bit for each completed operation that satisfies `is_wanted`.
fn required(ops: &[Op<'_>], is_wanted: &dyn Fn(&Op<'_>) -> bool) -> u32 {
    ops.iter().rev().fold(0, |bits, op| 2 * bits + u32::from(op.is_required() && is_wanted(op)))
}

struct Search<'a> {
    ops: &'a [Op<'a>],
    /// The object of each operation.
    objects: Vec<usize>,
    /// For each operation, a bit for each one that must precede it.
    predecessors: Vec<u32>,
    seen: BTreeSet<(u32, Vec<u32>)>,
}

impl Task for Search<'_> {
    type Outcome = Option<Vec<usize>>;

    fn with<S: Spec>(mut self, spec: &mut S) -> Self::Outcome {
        let mut actions = Vec::new();
        for op in self.ops {
            actions.push(spec.action(op).ok()?);
        }
        let states = vec![spec.initial(); self.ops.len()];
        self.rest(0, &states, &mut |state, op| {
            actions[op].map_or(Some(state), |action| spec.step(state, action))
        })
    }
}

impl Search<'_> {
    /// Orders the operations that are not `done`. `step` applies an operation to its object's state.
    fn rest(
        &mut self,
        done: u32,
        states: &[u32],
        step: &mut dyn FnMut(u32, usize) -> Option<u32>,
    ) -> Option<Vec<usize>> {
        if required(self.ops, &|_| true) & !done == 0 {
            return Some(Vec::new());
        }
        if self.seen.len() >= CONFIGURATIONS_MAX || !self.seen.insert((done, states.to_vec())) {
            return None;
        }
        for op in 0..self.ops.len() {
            let (bit, object) = (1 << op, self.objects[op]);
            if done & bit == 0
                && self.predecessors[op] & !done == 0
                && let Some(state) = step(states[object], op)
            {
                let mut next = states.to_vec();
                next[object] = state;
                if let Some(mut order) = self.rest(done | bit, &next, step) {
                    order.insert(0, self.ops[op].entry);
                    return Some(order);
                }
            }
        }
        None
    }
}
