//! The state and metrics of a node's outgoing edges.

use sim_core::observers::recording::StateSnapshot;
use sim_core::policy::Token;
use sim_core::policy::breaker::BreakerState;
use sim_core::records::series::Series;
use sim_core::{Peer, Time};

use super::Caller;
use crate::interface::StateView;
use crate::interface::facts::{Dependency, OpenAttempt};
use crate::services::plan::names::intern;
use crate::services::plan::{Part, Plan};
use crate::services::runtime::metrics::Emit;

/// Returns the ID under which the caller and the callee of an attempt show it.
pub(in crate::services) fn attempt_id(caller: Peer, edge: u16, attempt: u64) -> String {
    let attempt = Token::without_life(attempt);
    format!("{}.{edge}.{}.{}", caller.index(), attempt as u32, attempt >> 32)
}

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

    /// Shows each edge. `complete` adds the details that only the node knows of the edge at an index.
    pub(in crate::services) fn show_dependencies<'a>(
        &self,
        part: &'a Part,
        complete: impl Fn(usize, Dependency<'a>) -> Dependency<'a>,
        view: &mut StateView<'_>,
    ) {
        for (index, (out, edge)) in self.edges.iter().zip(&part.edges).enumerate() {
            let dependency = complete(index, Dependency::new(index, &edge.spec.to));
            view.show(&dependency.layers(&edge.spec.policies, &out.stack, view.now()));
        }
    }

    /// Shows the attempts in flight.
    pub(in crate::services) fn show_attempts(&self, plan: &Plan, part: &Part, view: &mut StateView<'_>) {
        for (index, (out, edge)) in (0..).zip(self.edges.iter().zip(&part.edges)) {
            for flight in out.flights.iter().flatten() {
                let id = attempt_id(self.me, index, flight.attempt.raw());
                let number = out.stack.attempts(flight.attempt).unwrap_or(1);
                let to = Peer::node(plan.parts[usize::from(edge.to)].first + flight.instance);
                view.show(&OpenAttempt::new(id, flight.baggage.request, number, to));
            }
        }
    }

    /// Returns the attempts minus the calls of all edges in the current window.
    pub(in crate::services) fn extra_attempts(&self) -> i64 {
        self.edges.iter().map(|out| out.counters.attempts as i64 - out.counters.calls as i64).sum()
    }

    /// Emits each edge's metrics for the current window and resets its counters.
    pub(in crate::services) fn emit_metrics(&mut self, part: &Part, now: Time, emit: Emit<'_>) {
        self.pools.emit_metrics(part, emit);
        for (out, edge) in self.edges.iter_mut().zip(&part.edges) {
            let carried = std::mem::take(&mut out.counters);
            emit(edge.names.calls, carried.calls as i64);
            emit(edge.names.attempts, carried.attempts as i64);
            emit(edge.names.failures, carried.failures as i64);
            if carried.abandoned > 0 {
                emit(intern(&Series::Abandoned.of(edge.names.plain)), carried.abandoned as i64);
            }
            if out.may_degrade {
                emit(edge.names.lesser, carried.degraded as i64);
            }
            if let Some(open) = self.balancers[out.balancer].open(now) {
                emit(edge.names.hosts_open, open as i64);
            }
            if let Some(state) = out.stack.breaker(now) {
                let number = match state {
                    BreakerState::Closed => 0,
                    BreakerState::HalfOpen { .. } => 1,
                    BreakerState::Open { .. } => 2,
                };
                emit(edge.names.breaker, number);
            }
        }
    }
}
