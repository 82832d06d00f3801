//! The state and metrics of a node's outgoing edges.

use sim_core::records::recording::StateSnapshot;

use super::{Caller, Ctx};
use crate::services::graph::compile::Part;
use crate::services::policy::BreakerState;

impl Caller {
    /// Adds each edge's circuit breaker and retry budget state to a state snapshot.
    pub(in crate::services) fn glance(&self, part: &Part, snapshot: &mut StateSnapshot) {
        for (out, edge) in self.edges.iter().zip(&part.edges) {
            if let Some(state) = out.stack.breaker(snapshot.now()) {
                let word = match state {
                    BreakerState::Closed => "closed",
                    BreakerState::HalfOpen { .. } => "half-open",
                    BreakerState::Open { .. } => "open",
                };
                snapshot.item("breakers", edge.spec.to.as_str(), word);
            }
            if let Some(may_retry) = out.stack.may_retry(snapshot.now()) {
                let word = if may_retry { "allowed" } else { "budget empty" };
                snapshot.item("retries", edge.spec.to.as_str(), word);
            }
        }
    }

    /// Emits each edge's metrics for the current window and resets its counters.
    pub(in crate::services) fn emit_metrics(&mut self, part: &Part, ctx: &mut Ctx<'_>) {
        for (out, edge) in self.edges.iter_mut().zip(&part.edges) {
            let carried = std::mem::take(&mut out.counters);
            ctx.measure(edge.names.calls, carried.calls as i64);
            ctx.measure(edge.names.attempts, carried.attempts as i64);
            ctx.measure(edge.names.failures, carried.failures as i64);
            if out.may_degrade {
                ctx.measure(edge.names.lesser, carried.degraded as i64);
            }
            if let Some(open) = out.balancer.open(ctx.now()) {
                ctx.measure(edge.names.hosts_open, open as i64);
            }
            if let Some(state) = out.stack.breaker(ctx.now()) {
                let number = match state {
                    BreakerState::Closed => 0,
                    BreakerState::HalfOpen { .. } => 1,
                    BreakerState::Open { .. } => 2,
                };
                ctx.measure(edge.names.breaker, number);
            }
        }
    }
}
