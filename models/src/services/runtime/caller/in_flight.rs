//! A read-only view of a node's attempts in flight, for the search for deadlocks and for assertions.

use sim_core::Peer;
use sim_core::policy::{Layer, Token};

use super::Caller;
use crate::services::plan::{Part, Plan};

/// An attempt whose instance is chosen, and which has not ended.
pub(in crate::services) struct SentAttempt {
    pub(in crate::services) to: Peer,
    pub(in crate::services) edge: u16,
    pub(in crate::services) attempt: u64,
    /// The tag with which the call began.
    pub(in crate::services) tag: u64,
    pub(in crate::services) request: u64,
}

impl Caller {
    pub(in crate::services) fn open_calls(&self) -> u64 {
        self.open_calls
    }

    /// Returns whether an attempt is in progress. A forged message may name an edge that this node lacks.
    pub(in crate::services) fn awaits(&self, edge: u16, attempt: Token) -> bool {
        self.edges.get(usize::from(edge)).is_some_and(|out| out.stack.is_live(attempt))
    }

    pub(in crate::services) fn assert_conserved(&self) {
        let mut attempts = vec![0; self.balancers.len()];
        self.edges
            .iter()
            .for_each(|out| attempts[out.balancer] += out.flights.iter().flatten().count() as u32);
        for (balancer, attempts) in self.balancers.iter().zip(attempts) {
            assert_eq!(balancer.in_flight().iter().sum::<u32>(), attempts, "attempts of a balancer");
        }
        let flights = self.edges.iter().flat_map(|out| out.flights.iter().flatten());
        let pooled = flights.filter(|flight| flight.port.is_some()).count();
        assert_eq!(self.pools.calls(), pooled, "attempts on kept connections");
    }

    /// Returns the attempts on which their calls depend, which are those on edges without hedging.
    pub(in crate::services) fn sole_attempts(&self, plan: &Plan, part: &Part) -> Vec<SentAttempt> {
        let mut attempts = Vec::new();
        for (edge, (out, plan_edge)) in (0..).zip(self.edges.iter().zip(&part.edges)) {
            if plan_edge.spec.policies.iter().any(|layer| matches!(layer, Layer::Hedge(_))) {
                continue;
            }
            let first = plan.parts[usize::from(plan_edge.to)].first;
            attempts.extend(out.flights.iter().flatten().filter_map(|flight| {
                let (to, tag) = (Peer::node(first + flight.instance), out.stack.tag(flight.attempt)?);
                Some(SentAttempt {
                    to,
                    edge,
                    attempt: flight.attempt.raw(),
                    tag,
                    request: flight.baggage.request,
                })
            }));
        }
        attempts
    }
}
