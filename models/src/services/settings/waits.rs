//! Decides from a graph's steps whether its requests can wait for each other in a cycle.

use petgraph::algo::is_cyclic_directed;
use petgraph::graph::DiGraph;

use super::{Service, Step};

impl Service {
    /// Returns whether a run is judged for deadlocks: the graph has pools or locks, or a cycle of calls.
    pub(in crate::services) fn can_deadlock(&self) -> bool {
        self.services.values().any(|spec| !spec.pools.is_empty() || !spec.locks.is_empty())
            || self.has_call_cycle()
    }

    /// Returns whether no deadlock is possible: calls form no cycle, and the holder of a pool or a lock waits only for
    /// calls.
    pub(in crate::services) fn is_deadlock_free(&self) -> bool {
        let mut waits_while_holding = false;
        self.for_each_step(&mut |_, step| {
            if let Step::Hold { steps, .. } | Step::Lock { steps, .. } = step {
                waits_while_holding |= may_wait_for_request(steps);
            }
        });
        !waits_while_holding && !self.has_call_cycle()
    }

    fn has_call_cycle(&self) -> bool {
        let mut calls = Vec::new();
        self.for_each_step(&mut |service, step| {
            let index = |name: &str| self.services.get_index_of(name).map(|index| index as u32);
            calls.extend(step.edges().iter().filter_map(|edge| index(service).zip(index(&edge.to))));
        });
        is_cyclic_directed(&DiGraph::<(), ()>::from_edges(calls))
    }
}

fn may_wait_for_request(steps: &[Step]) -> bool {
    steps.iter().any(|step| {
        matches!(step, Step::Hold { .. } | Step::Lock { .. } | Step::Cached { .. })
            || step.nested().into_iter().any(|(_, inner)| may_wait_for_request(inner))
    })
}
