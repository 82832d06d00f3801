//! The user's own policies on a node's outgoing edges: their hints and errors.

use sim_core::policy::custom::decider::Decider;

use super::Caller;
use crate::services::messages::Ctx;

impl Caller {
    pub(in crate::services) fn deciders(&self, edge: u16) -> impl Iterator<Item = &Decider> {
        let out = &self.edges[usize::from(edge)];
        out.stack.deciders().chain(self.balancers[out.balancer].decider())
    }

    /// Ends the run if a policy of the edge has an error.
    #[cold]
    pub(in crate::services) fn check_policies(&self, edge: u16, ctx: &mut Ctx<'_>) {
        self.deciders(edge).for_each(|decider| ctx.check_policy(decider));
    }

    /// Calls `handle` for a reply that has a hint.
    #[cold]
    #[inline(never)]
    pub(in crate::services) fn with_hint(&mut self, edge: u16, hint: f64, handle: impl FnOnce(&mut Caller)) {
        // A Byzantine node can cause a reply on an edge that this node does not have.
        if usize::from(edge) < self.edges.len() {
            self.set_hint(edge, hint);
            handle(self);
            self.set_hint(edge, 0.0);
        }
    }

    fn set_hint(&mut self, edge: u16, hint: f64) {
        self.edges[usize::from(edge)].stack.set_hint(hint);
        self.balancer(edge).set_hint(hint);
    }
}
