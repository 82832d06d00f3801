//! A wait-for graph in which a vertex waits for k of n others (Bracha and Toueg, "Distributed deadlock detection", 1987).
//!
//! A cycle alone is no deadlock: any holder of a pool can free a unit. A vertex is stuck only if it still waits after
//! everything that can proceed has done so.

use std::collections::BTreeMap;

use petgraph::Direction;
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};

/// A vertex without a wait can proceed.
pub(crate) struct WaitGraph<V> {
    /// Each vertex with the number of its edges that must lead to a vertex that proceeds.
    graph: DiGraph<(V, usize), ()>,
    indexes: BTreeMap<V, NodeIndex>,
}

impl<V: Copy + Ord> WaitGraph<V> {
    pub(crate) fn new() -> WaitGraph<V> {
        WaitGraph { graph: DiGraph::new(), indexes: BTreeMap::new() }
    }

    /// States that `waiter` proceeds once `need` of `others` have. Each vertex has at most one wait.
    pub(crate) fn wait(&mut self, waiter: V, need: usize, others: &[V]) {
        let from = self.index(waiter);
        self.graph[from].1 = need.min(others.len());
        for other in others {
            let to = self.index(*other);
            self.graph.add_edge(from, to, ());
        }
    }

    /// Returns the groups of stuck vertices that wait for each other, without those that only wait behind them.
    pub(crate) fn deadlocks(mut self) -> Vec<Vec<V>> {
        let mut free: Vec<NodeIndex> =
            self.graph.node_indices().filter(|index| self.graph[*index].1 == 0).collect();
        while let Some(index) = free.pop() {
            let mut waiters = self.graph.neighbors_directed(index, Direction::Incoming).detach();
            while let Some(waiter) = waiters.next_node(&self.graph) {
                let need = &mut self.graph[waiter].1;
                if *need == 1 {
                    free.push(waiter);
                }
                *need = need.saturating_sub(1);
            }
        }
        let stuck =
            self.graph.filter_map(|_, (vertex, need)| (*need > 0).then_some(*vertex), |_, ()| Some(()));
        let cycles = kosaraju_scc(&stuck).into_iter().filter(|group| group.len() > 1);
        cycles.map(|group| group.into_iter().map(|index| stuck[index]).collect()).collect()
    }

    fn index(&mut self, vertex: V) -> NodeIndex {
        *self.indexes.entry(vertex).or_insert_with(|| self.graph.add_node((vertex, 0)))
    }
}

#[cfg(test)]
mod tests {
    use super::WaitGraph;

    fn check(waits: &[(u8, usize, &[u8])], expected: &[&[u8]]) {
        let mut graph = WaitGraph::new();
        waits.iter().for_each(|(waiter, need, others)| graph.wait(*waiter, *need, others));
        let mut found = graph.deadlocks();
        found.iter_mut().for_each(|group| group.sort_unstable());
        assert_eq!(found, expected, "{waits:?}");
    }

    #[test]
    fn a_cycle_is_a_deadlock_only_without_a_way_out() {
        check(&[(1, 1, &[2]), (2, 1, &[1]), (3, 1, &[1])], &[&[1, 2]]);
        check(&[(1, 1, &[2]), (2, 1, &[1, 3])], &[]);
        check(&[(1, 1, &[2]), (2, 2, &[1, 3])], &[&[1, 2]]);
        check(&[(1, 1, &[2]), (2, 2, &[1, 3, 3])], &[]);
    }
}
