//! Finds the transactions that force the order of writes on a dependency path.
//!
//! The search for a version order decides a pair of writes if the opposite order would close a cycle. A later
//! contradiction rests on the reads in that cycle, so its witness needs them too.

use std::collections::BTreeSet;

use super::backtracking::Choice;
use super::closure::Order;
use crate::consistency::graph::{Edge, Graph, Searcher};
use crate::intern::Table;

/// The search for premises stops after it has examined this many edges and choices.
const WORK_MAX: u64 = 1 << 23;

/// The dependencies of an order, and the choices that forced some of them.
struct Dependencies<'d> {
    order: &'d Order,
    choices: &'d [Choice],
    searcher: Searcher<'d>,
    /// For each pair of nodes, the index of the first dependency in `order.edges` that connects them.
    first: Table<(u32, u32), usize>,
}

/// Returns the transactions that force the dependencies on `paths`, which are lists of nodes. The first `known`
/// dependencies of `order` follow from the history directly, and each later one from a forced choice.
pub(super) fn premises(
    order: &Order,
    known: usize,
    choices: &[Choice],
    mut paths: Vec<Vec<u32>>,
) -> BTreeSet<u32> {
    let mut arcs = Vec::new();
    let mut first = Table::default();
    for (index, edge) in order.edges.iter().enumerate() {
        let (pairs, count) = order.arcs(*edge);
        for &(from, to) in &pairs[..count] {
            first.entry((from, to)).or_insert(index);
            arcs.push(Edge::new(from, to, edge.labels));
        }
    }
    let graph = Graph::new(order.nodes, &arcs);
    let mut dependencies = Dependencies { order, choices, searcher: Searcher::new(&graph), first };
    let mut explained = BTreeSet::new();
    let mut txns = BTreeSet::new();
    while let Some(path) = paths.pop() {
        for pair in path.windows(2) {
            let index = dependencies.first[&(pair[0], pair[1])];
            if index >= known
                && dependencies.searcher.work < WORK_MAX
                && explained.insert(index)
                && let Some(cycle) = dependencies.excluded_cycle(index)
            {
                txns.extend(cycle.iter().map(|node| order.txn(*node)));
                paths.push(cycle);
            }
        }
    }
    txns
}

impl Dependencies<'_> {
    /// Returns the path of earlier dependencies that ruled out the opposite of the choice which added this dependency.
    fn excluded_cycle(&mut self, index: usize) -> Option<Vec<u32>> {
        let Dependencies { order, choices, searcher, first } = self;
        let edge = order.edges[index];
        let is_same =
            |other: &Edge| (other.from, other.to, other.labels) == (edge.from, edge.to, edge.labels);
        searcher.work += choices.len() as u64;
        for choice in choices.iter().filter(|choice| choice.first.contains(&edge.to)) {
            // All dependencies of one side lead to the later writer.
            let side = usize::from(choice.first[0] == edge.to);
            let Some(offset) = choice.then[side].iter().position(is_same) else { continue };
            let is_earlier = |from, to, _| first[&(from, to)] + offset < index;
            for opposite in choice.then[1 - side].iter().filter(|opposite| order.would_cycle(**opposite)) {
                let (pairs, count) = order.arcs(*opposite);
                let mut back = pairs[..count].iter();
                let path = back.find_map(|(from, to)| searcher.path(*to, *from, usize::MAX, is_earlier));
                if path.is_some() || searcher.work >= WORK_MAX {
                    return path;
                }
            }
        }
        None
    }
}
