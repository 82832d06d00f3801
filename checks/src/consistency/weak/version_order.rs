//! Finds a cycle among "version A is no newer than version B" constraints. Each key is checked separately, because only
//! versions of one key are compared.
//!
//! A constraint on a whole list of versions goes through an auxiliary node, so many constraints on a growing list cost
//! only the length of the list. Keys whose constraints agree with the invocation order of their writes skip the graph
//! search. The cost is linear in the number of constraints.

use crate::consistency::graph::{Edge, Graph, components};

/// Sentinel for "no version" or "no transaction".
pub(super) const NONE: u32 = u32::MAX;

/// A constraint that node `from` is no newer than node `to`, caused by transaction `because`. A node is a version or an
/// auxiliary node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Link {
    pub from: u32,
    pub to: u32,
    pub because: u32,
}

/// A source of version-order constraints. It must produce the same constraints on every call.
pub(super) trait Constraints {
    /// Returns the number of keys.
    fn keys(&self) -> usize;
    /// Returns the number of nodes. Versions are numbered first, then auxiliary nodes.
    fn nodes(&self) -> usize;
    /// Returns true for a version, and false for an auxiliary node.
    fn is_version(&self, node: u32) -> bool;
    fn initial(&self, key: u32) -> u32;
    /// Returns a node's rank in a guessed version order that fits most histories. An auxiliary node has the highest
    /// rank of the versions that it represents.
    fn rank(&self, node: u32) -> u32;
    /// Calls `sink` with the key and link of every constraint.
    fn for_each_link(&self, sink: &mut impl FnMut(u32, Link));
}

/// A cycle of distinct versions of one key, each constrained to be no newer than the next.
pub(super) struct VersionCycle {
    pub key: u32,
    /// The links between consecutive versions. A link has `because` set to [`NONE`] if it only states that the initial
    /// version comes first.
    pub steps: Vec<Link>,
}

/// Finds a short cycle among the versions of some key.
pub(super) fn find_cycle(constraints: &impl Constraints) -> Option<VersionCycle> {
    let mut suspect = vec![false; constraints.keys()];
    constraints.for_each_link(&mut |key, link| {
        suspect[key as usize] |= constraints.rank(link.from) > constraints.rank(link.to);
    });
    if !suspect.contains(&true) {
        return None;
    }
    let mut links: Vec<Vec<Link>> = vec![Vec::new(); constraints.keys()];
    constraints.for_each_link(&mut |key, link| {
        if suspect[key as usize] {
            links[key as usize].push(link);
        }
    });
    let mut local = vec![NONE; constraints.nodes()];
    let mut smallest: Option<(usize, KeyGraph, Vec<u32>)> = None;
    for (number, links) in (0..).zip(links).filter(|(_, links)| !links.is_empty()) {
        let key = KeyGraph::new(constraints, number, links, &mut local);
        for members in components(&key.graph, 1).cyclic {
            let count = members.iter().filter(|node| key.is_version[**node as usize]).count();
            if count > 1 && smallest.as_ref().is_none_or(|(few, ..)| count < *few) {
                smallest = Some((count, key.clone(), members));
            }
        }
    }
    smallest.map(|(_, key, members)| VersionCycle { key: key.number, steps: key.shortest(&members) })
}

/// The constraint graph of one key.
#[derive(Clone)]
struct KeyGraph {
    number: u32,
    graph: Graph,
    links: Vec<Link>,
    /// Maps each local graph node to its global node ID.
    nodes: Vec<u32>,
    is_version: Vec<bool>,
}

/// A search state: a node, and whether the path to it has gone through any version other than the starting one.
type SearchState = (u32, bool);

impl KeyGraph {
    /// Builds the graph of one key. `local` is scratch space, all `NONE` on entry and on return.
    fn new(constraints: &impl Constraints, number: u32, links: Vec<Link>, local: &mut [u32]) -> KeyGraph {
        let mut nodes = vec![constraints.initial(number)];
        local[nodes[0] as usize] = 0;
        let mut edges: Vec<Edge> = Vec::with_capacity(2 * links.len());
        for link in &links {
            let ends = [link.from, link.to].map(|node| {
                let at = &mut local[node as usize];
                if *at == NONE {
                    *at = nodes.len() as u32;
                    nodes.push(node);
                    if constraints.is_version(node) {
                        edges.push(Edge::new(0, *at, 1));
                    }
                }
                *at
            });
            edges.push(Edge::new(ends[0], ends[1], 1));
        }
        nodes.iter().for_each(|node| local[*node as usize] = NONE);
        let is_version: Vec<_> = nodes.iter().map(|node| constraints.is_version(*node)).collect();
        KeyGraph { number, graph: Graph::new(nodes.len(), &edges), links, nodes, is_version }
    }

    /// Returns the cycle with the fewest versions that the search finds within its work limit.
    fn shortest(&self, members: &[u32]) -> Vec<Link> {
        let mut work = 0;
        let mut best: Option<Vec<u32>> = None;
        for &start in members.iter().filter(|node| self.is_version[**node as usize]) {
            let found = self.cycle_through(start, &mut work);
            let fewer = |found: &Vec<u32>| best.as_ref().is_none_or(|best| found.len() < best.len());
            best = found.filter(fewer).or(best);
            if work > 1 << 22 || best.as_ref().is_some_and(|best| best.len() <= 3) {
                break;
            }
        }
        let path = best.unwrap_or_default();
        let mut steps = Vec::new();
        let mut from = path.first().copied().unwrap_or(0);
        for pair in path.windows(2).filter(|pair| self.is_version[pair[1] as usize]) {
            let [last, to] = [pair[0], pair[1]].map(|node| self.nodes[node as usize]);
            let because = self.links.iter().find(|link| link.from == last && link.to == to);
            steps.push(Link {
                from: self.nodes[from as usize],
                to,
                because: because.map_or(NONE, |l| l.because),
            });
            from = pair[1];
        }
        steps
    }

    /// Returns a cycle from `start` through the fewest other versions (at least one), with `start` at both ends.
    fn cycle_through(&self, start: u32, work: &mut usize) -> Option<Vec<u32>> {
        let index = |(node, moved): SearchState| 2 * node as usize + usize::from(moved);
        let mut before: Vec<Option<SearchState>> = vec![None; 2 * self.nodes.len()];
        // 0-1 BFS: explore auxiliary nodes (`near`) before further versions (`far`).
        let mut near: Vec<SearchState> = vec![(start, false)];
        let mut far: Vec<SearchState> = Vec::new();
        loop {
            let Some(state) = near.pop() else {
                if far.is_empty() {
                    return None;
                }
                std::mem::swap(&mut near, &mut far);
                continue;
            };
            for (to, _) in self.graph.row(state.0) {
                *work += 1;
                if to == start {
                    if state.1 {
                        return Some(self.trace_back(state, start, &before));
                    }
                    continue;
                }
                let is_version = self.is_version[to as usize];
                let next = (to, state.1 || is_version);
                if before[index(next)].is_none() {
                    before[index(next)] = Some(state);
                    if is_version { far.push(next) } else { near.push(next) }
                }
            }
        }
    }

    fn trace_back(&self, last: SearchState, start: u32, before: &[Option<SearchState>]) -> Vec<u32> {
        let mut path = vec![start];
        let mut state = last;
        while state != (start, false) {
            path.push(state.0);
            let Some(earlier) = before[2 * state.0 as usize + usize::from(state.1)] else { break };
            state = earlier;
        }
        path.push(start);
        path.reverse();
        path
    }
}
