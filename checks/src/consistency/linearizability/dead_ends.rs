//! Explains a violation by listing its dead ends: valid orders of some of the operations, to which no remaining
//! operation can be added.

use super::solve::{Task, with_spec};
use super::spec::{Op, PENDING, Spec};
use super::{Model, Options};

/// A partial linearization that respects real time but cannot be extended.
#[derive(Clone, Debug)]
pub(super) struct DeadEnd {
    /// The operations that took effect, in order.
    pub order: Vec<usize>,
    /// The operations that real time allows next, but whose results do not fit the state.
    pub blocked: Vec<usize>,
    /// A description of the object's state after `order`.
    pub state: String,
}

/// Returns all dead ends of a few operations, or an empty list if there are too many orders to try.
pub(super) fn dead_ends(model: Model, deeds: &[Op<'_>], options: &Options) -> Vec<DeadEnd> {
    struct Enumerate<'a, 'd>(&'a [Op<'d>]);
    impl Task for Enumerate<'_, '_> {
        type Outcome = Vec<DeadEnd>;
        fn with<S: Spec>(self, spec: &mut S) -> Vec<DeadEnd> {
            let actions: Vec<Option<S::Action>> =
                self.0.iter().map(|deed| spec.action(deed).ok().flatten()).collect();
            let state = spec.initial();
            let mut walk =
                Walk { spec, deeds: self.0, actions, order: Vec::new(), dead: Vec::new(), steps: 0 };
            walk.visit(state);
            if walk.steps > WALK_MAX { Vec::new() } else { walk.dead }
        }
    }
    with_spec(model, deeds, options, Enumerate(deeds))
}

/// Maximum number of search steps for one explanation.
const WALK_MAX: u32 = 2_000;

/// A depth-first enumeration of all orders.
struct Walk<'a, 'd, S: Spec> {
    spec: &'a mut S,
    deeds: &'a [Op<'d>],
    actions: Vec<Option<S::Action>>,
    order: Vec<usize>,
    dead: Vec<DeadEnd>,
    steps: u32,
}

impl<S: Spec> Walk<'_, '_, S> {
    fn visit(&mut self, state: u32) {
        self.steps += 1;
        if self.steps > WALK_MAX {
            return;
        }
        let mut is_left = vec![true; self.deeds.len()];
        self.order.iter().for_each(|index| is_left[*index] = false);
        let left: Vec<usize> = (0..self.deeds.len()).filter(|index| is_left[*index]).collect();
        let bound = left.iter().map(|&index| self.deeds[index].returned).min().unwrap_or(PENDING);
        let mut stuck = true;
        let mut blocked = Vec::new();
        for &index in left.iter().filter(|&&index| self.deeds[index].invoked < bound) {
            let required = self.deeds[index].is_required();
            let after = self.actions[index].and_then(|action| self.spec.step(state, action));
            match after {
                // Omit pending operations that do not change the state.
                Some(after) if required || after != state => {
                    stuck &= !required;
                    self.order.push(index);
                    self.visit(after);
                    self.order.pop();
                }
                _ if required => blocked.push(index),
                _ => {}
            }
        }
        if stuck && !blocked.is_empty() {
            self.dead.push(DeadEnd { order: self.order.clone(), blocked, state: self.spec.show(state) });
        }
    }
}
