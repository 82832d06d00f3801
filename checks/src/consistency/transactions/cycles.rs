//! Classifies the cycles in one strongly connected component by Adya's and Elle's anomaly types. Finds a short example
//! of each type, and the consistency models that the component rules out.
//!
//! Like Elle, it searches in order of severity and skips types that an earlier finding implies (VLDB'20 §6). Snapshot
//! isolation allows only cycles with two adjacent anti-dependencies (Fekete et al., TODS'05; Cerone & Gotsman,
//! PODC'16). Each search takes polynomial time and has a work limit instead of a timeout. At the limit, a cycle is
//! still reported, but some of its types may be missing.

use std::collections::BTreeMap;

use super::lattice::{Anomaly, AnomalySet, Model, ModelSet, anomaly};
use super::order::{Kind, PROCESS, REALTIME, RW, WR, WW};
use crate::consistency::graph::{Edge, Graph, Searcher, components, shortest_cycle};

/// A cycle finding in one component.
#[derive(Debug)]
pub(crate) enum Cycle {
    /// A concrete cycle. `labels` has the dependency type of each edge, and the last edge returns to the first node.
    Found { anomaly: Anomaly, nodes: Vec<u32>, labels: Vec<u8> },
    /// These nodes contain an unclassified cycle that the model `LEVELS[level]` forbids.
    Exists { anomaly: Anomaly, level: usize, nodes: Vec<u32> },
}

/// Maximum number of edges that one search may visit.
const EDGE_VISITS_MAX: u64 = 20_000_000;

/// A consistency model and the cycles that violate it: those whose edges all have a label in `mask`. With `hops`, a
/// cycle that also has anti-dependencies is a violation too, unless two of them are adjacent.
struct Level {
    name: &'static str,
    anomaly: &'static str,
    mask: u8,
    hops: bool,
}

const fn level(name: &'static str, anomaly: &'static str, mask: u8, hops: bool) -> Level {
    Level { name, anomaly, mask, hops }
}

const LEVELS: [Level; 13] = [
    level("read-uncommitted", "PL-1-cycle-exists", WW, false),
    level("read-committed", "PL-2-cycle-exists", WW | WR, false),
    level("snapshot-isolation", "PL-SI-cycle-exists", WW | WR, true),
    level("repeatable-read", "PL-2.99-cycle-exists", WW | WR | RW, false),
    level("serializable", "PL-3-cycle-exists", WW | WR | RW, false),
    level("strong-session-read-uncommitted", "strong-session-PL-1-cycle-exists", WW | PROCESS, false),
    level("strong-session-read-committed", "strong-session-PL-2-cycle-exists", WW | WR | PROCESS, false),
    level(
        "strong-session-snapshot-isolation",
        "strong-session-snapshot-isolation-cycle-exists",
        WW | WR | PROCESS,
        true,
    ),
    level(
        "strong-session-serializable",
        "strong-session-serializable-cycle-exists",
        WW | WR | RW | PROCESS,
        false,
    ),
    level("strong-read-uncommitted", "strong-PL-1-cycle-exists", WW | REALTIME, false),
    level("strong-read-committed", "strong-PL-2-cycle-exists", WW | WR | REALTIME, false),
    level("strong-snapshot-isolation", "strong-snapshot-isolation-cycle-exists", WW | WR | REALTIME, true),
    level("strong-serializable", "PL-SS-cycle-exists", WW | WR | RW | REALTIME, false),
];

/// Cycle types, by the dependencies that they contain.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    /// Only write-write dependencies.
    G0,
    /// At least one write-read dependency, and no anti-dependency.
    G1c,
    /// Exactly one anti-dependency.
    Single,
    /// Several anti-dependencies, no two adjacent.
    Nonadjacent,
    /// Several anti-dependencies, at least two adjacent.
    Adjacent,
}

/// A kind of cycle to look for.
struct CycleQuery {
    anomaly: Anomaly,
    implied: AnomalySet,
    shape: Shape,
    /// The label of an edge that the cycle must include: `PROCESS`, `REALTIME`, or 0 if none is required.
    order: u8,
}

/// Search settings and caches shared by all components of a history.
pub(crate) struct Plan {
    priority: [u8; 3],
    queries: Vec<CycleQuery>,
    /// For each entry of `LEVELS`, the models that are ruled out if it is violated.
    impossible: Vec<ModelSet>,
    /// Cache from a bitmask of violated levels to the anomalies that cannot be present.
    absent: BTreeMap<u16, AnomalySet>,
}

const SHAPES: [(&str, Shape); 5] = [
    ("G0", Shape::G0),
    ("G1c", Shape::G1c),
    ("G-single-item", Shape::Single),
    ("G-nonadjacent-item", Shape::Nonadjacent),
    ("G2-item", Shape::Adjacent),
];

/// The cycle types to search for, in Elle's order of severity.
const ORDER: [(&str, Shape, u8); 15] = [
    ("G-single-item", Shape::Single, 0),
    ("G0", Shape::G0, 0),
    ("G-nonadjacent-item", Shape::Nonadjacent, 0),
    ("G-single-item-process", Shape::Single, PROCESS),
    ("G1c", Shape::G1c, 0),
    ("G-nonadjacent-item-process", Shape::Nonadjacent, PROCESS),
    ("G-single-item-realtime", Shape::Single, REALTIME),
    ("G2-item", Shape::Adjacent, 0),
    ("G-nonadjacent-item-realtime", Shape::Nonadjacent, REALTIME),
    ("G0-process", Shape::G0, PROCESS),
    ("G1c-process", Shape::G1c, PROCESS),
    ("G2-item-process", Shape::Adjacent, PROCESS),
    ("G0-realtime", Shape::G0, REALTIME),
    ("G1c-realtime", Shape::G1c, REALTIME),
    ("G2-item-realtime", Shape::Adjacent, REALTIME),
];

impl Plan {
    pub fn new(order: Kind, priority: [u8; 3]) -> Plan {
        let absent = match order {
            Kind::Data => PROCESS | REALTIME,
            Kind::Process => REALTIME,
            Kind::Realtime => PROCESS,
        };
        let hunts = ORDER.iter().filter(|(.., order)| order & absent == 0).map(|(name, shape, order)| {
            let anomaly = anomaly(name);
            let implied = [anomaly].into_iter().collect::<AnomalySet>().with_implied();
            CycleQuery { anomaly, implied, shape: *shape, order: *order }
        });
        let impossible = LEVELS.iter().map(|level| [model(level.name)].into_iter().collect::<ModelSet>());
        Plan {
            priority,
            queries: hunts.collect(),
            impossible: impossible.map(ModelSet::with_stronger).collect(),
            absent: BTreeMap::new(),
        }
    }

    /// Returns the anomalies that cannot be present if exactly the levels in the bitmask `failed` are violated.
    fn absent(&mut self, failed: u16) -> AnomalySet {
        let impossible = &self.impossible;
        *self.absent.entry(failed).or_insert_with(|| {
            let ruled_out = (0..LEVELS.len())
                .filter(|i| failed >> i & 1 == 1)
                .fold(ModelSet::default(), |set, i| set.union(impossible[i]));
            let possible = LEVELS.iter().map(|level| model(level.name)).filter(|m| !ruled_out.contains(*m));
            possible.collect::<ModelSet>().forbidden()
        })
    }
}

fn model(name: &str) -> Model {
    Model::parse(name).expect("the levels are models of the lattice")
}

/// Returns the model that a "cycle exists" anomaly violates.
pub(crate) fn model_of(anomaly: Anomaly) -> Option<Model> {
    LEVELS.iter().find(|level| level.anomaly == anomaly.name()).map(|level| model(level.name))
}

/// Looks for all kinds of cycle in a component.
pub(crate) fn search(graph: &Graph, plan: &mut Plan) -> Vec<Cycle> {
    let (mut found, failed) = levels(graph, plan);
    let mut redundant = plan.absent(failed);
    let component = Component::new(graph, plan.priority);
    for query in &plan.queries {
        if redundant.contains(query.anomaly) {
            continue;
        }
        if let Some((anomaly, nodes, labels)) = component.find(query) {
            redundant = redundant.union(query.implied);
            found.push(Cycle::Found { anomaly, nodes, labels });
        }
    }
    found.extend(fractured(graph));
    found
}

/// Finds a fractured read: a transaction that saw one write of another transaction but missed a second.
fn fractured(graph: &Graph) -> Option<Cycle> {
    let misses = |edge: &Edge| edge.labels & RW != 0 && graph.labels(edge.to, edge.from) & WR != 0;
    let edge = graph.edges().find(misses)?;
    let (nodes, labels) = (vec![edge.from, edge.to], vec![RW, WR]);
    Some(Cycle::Found { anomaly: anomaly("fractured-read"), nodes, labels })
}

/// Searches `graph`, the subgraph on a cycle's nodes, for a shorter cycle with the same anomaly.
pub(crate) fn shorter(graph: &Graph, plan: &Plan, anomaly: Anomaly) -> Option<(Vec<u32>, Vec<u8>)> {
    let query = plan.queries.iter().find(|query| query.anomaly == anomaly)?;
    let (found, nodes, labels) = Component::new(graph, plan.priority).find(query)?;
    (found == anomaly && nodes.len() < graph.nodes()).then_some((nodes, labels))
}

/// Checks the graph against each entry of `LEVELS`. Returns a finding for each violated entry, and a bitmask of their
/// indexes.
fn levels(graph: &Graph, plan: &Plan) -> (Vec<Cycle>, u16) {
    let (mut found, mut failed) = (Vec::new(), 0);
    let mut ruled_out = ModelSet::default();
    for (i, level) in LEVELS.iter().enumerate() {
        if ruled_out.contains(model(level.name)) {
            continue;
        }
        let cyclic = match level.hops {
            true => components(&no_adjacent_rw_graph(graph, level.mask), u8::MAX).cyclic,
            false => components(graph, level.mask).cyclic,
        };
        let Some(smallest) = cyclic.into_iter().min_by_key(Vec::len) else { continue };
        found.push(Cycle::Exists { anomaly: anomaly(level.anomaly), level: i, nodes: smallest });
        failed |= 1 << i;
        ruled_out = ruled_out.union(plan.impossible[i]);
    }
    (found, failed)
}

/// Returns a short cycle that violates the level, and the name of the level's model.
pub(crate) fn example(graph: &Graph, level: usize, nodes: &[u32]) -> (Vec<u32>, &'static str) {
    let Level { name, mask, hops: jumps, .. } = LEVELS[level];
    if !jumps {
        return (shortest_cycle(graph, nodes, mask, EDGE_VISITS_MAX).unwrap_or_else(|| nodes.to_vec()), name);
    }
    let walk = shortest_cycle(&no_adjacent_rw_graph(graph, mask), nodes, u8::MAX, EDGE_VISITS_MAX)
        .unwrap_or_else(|| nodes.to_vec());
    let walk: Vec<u32> = walk.into_iter().map(|node| node / 2).collect();
    let allowed = |part: &Vec<u32>| {
        let next = part.iter().cycle().skip(1);
        let anti: Vec<bool> = part.iter().zip(next).map(|(a, b)| graph.labels(*a, *b) & mask == 0).collect();
        part.len() > 1 && (0..anti.len()).all(|i| !(anti[i] && anti[(i + 1) % anti.len()]))
    };
    (simple_cycles(&walk).into_iter().find(allowed).unwrap_or(walk), name)
}

/// Builds a graph whose paths never take two anti-dependencies in a row. Node `n` becomes `2n + 1` when reached by an
/// anti-dependency, and `2n` otherwise.
fn no_adjacent_rw_graph(graph: &Graph, mask: u8) -> Graph {
    let mut edges = Vec::with_capacity(graph.edge_count() * 2);
    for Edge { from, to, labels } in graph.edges() {
        if labels & mask != 0 {
            edges.push(Edge::new(2 * from, 2 * to, labels & mask));
            edges.push(Edge::new(2 * from + 1, 2 * to, labels & mask));
        }
        if labels & RW != 0 {
            edges.push(Edge::new(2 * from, 2 * to + 1, RW));
        }
    }
    Graph::new(2 * graph.nodes(), &edges)
}

/// Returns the highest-priority label of an edge that has several.
fn best_label(labels: u8, priority: [u8; 3]) -> u8 {
    let data = priority.into_iter().find(|label| labels & label != 0);
    data.unwrap_or(if labels & PROCESS != 0 { PROCESS } else { REALTIME })
}

/// Returns the highest-priority label of each edge in a cycle.
pub(crate) fn labels_of(graph: &Graph, cycle: &[u32], priority: [u8; 3]) -> Vec<u8> {
    let next = cycle.iter().cycle().skip(1);
    cycle.iter().zip(next).map(|(a, b)| best_label(graph.labels(*a, *b), priority)).collect()
}

/// Returns the anomaly of a cycle whose edges have these labels.
pub(crate) fn classify(labels: &[u8]) -> Anomaly {
    let count = |label: u8| labels.iter().filter(|l| **l == label).count();
    let anti = count(RW);
    let adjacent = (0..labels.len()).any(|i| labels[i] == RW && labels[(i + 1) % labels.len()] == RW);
    let shape = match anti {
        0 if count(WR) > 0 => Shape::G1c,
        0 => Shape::G0,
        1 => Shape::Single,
        _ if adjacent => Shape::Adjacent,
        _ => Shape::Nonadjacent,
    };
    let name = SHAPES.iter().find(|(_, s)| *s == shape).expect("every shape has a name").0;
    let ending = if count(REALTIME) > 0 {
        "-realtime"
    } else if count(PROCESS) > 0 {
        "-process"
    } else {
        ""
    };
    anomaly(&format!("{name}{ending}"))
}

type Found = (Anomaly, Vec<u32>, Vec<u8>);

/// One component as two graphs: `raw` has all labels, and `labeled` only the highest-priority label of each edge.
struct Component<'g> {
    raw: &'g Graph,
    labeled: Graph,
    more_severe: std::cell::OnceCell<bool>,
}

impl Component<'_> {
    fn new(raw: &Graph, priority: [u8; 3]) -> Component<'_> {
        let labeled: Vec<Edge> =
            raw.edges().map(|e| Edge::new(e.from, e.to, best_label(e.labels, priority))).collect();
        Component { raw, labeled: Graph::new(raw.nodes(), &labeled), more_severe: std::cell::OnceCell::new() }
    }

    fn find(&self, query: &CycleQuery) -> Option<Found> {
        match query.shape {
            Shape::G0 => {
                self.through(self.raw, WW | query.order, if query.order == 0 { WW } else { query.order })
            }
            Shape::G1c => self.through(self.raw, WW | WR | query.order, WR),
            _ if self.first_is_more_severe(WW | WR) => None,
            Shape::Single => self.with_anti_dependency(WW | WR | query.order, query.anomaly),
            Shape::Nonadjacent => self.nonadjacent(WW | WR | query.order, query.anomaly),
            Shape::Adjacent => self.with_anti_dependency(WW | WR | RW | query.order, query.anomaly),
        }
    }

    /// Finds a shortest cycle that uses only edges in `mask` and includes an edge labeled `must`.
    fn through(&self, graph: &Graph, mask: u8, must: u8) -> Option<Found> {
        let parts = components(graph, mask);
        if parts.cyclic.is_empty() {
            return None;
        }
        let mut searcher = Searcher::new(graph);
        let mut shortest: Option<Vec<u32>> = None;
        for edge in graph.edges().filter(|e| e.labels & must != 0) {
            let limit = shortest.as_ref().map_or(usize::MAX, |s| s.len() - 1);
            if limit <= 1 || shortest.is_some() && searcher.work > EDGE_VISITS_MAX {
                break;
            }
            if parts.of[edge.from as usize] != parts.of[edge.to as usize] {
                continue;
            }
            let path = searcher.path(edge.to, edge.from, limit, |_, _, labels| labels & mask != 0);
            shortest = path.or(shortest);
        }
        let nodes = rotated(shortest?);
        let labels = self.labels(&nodes);
        Some((classify(&labels), nodes, labels))
    }

    /// Finds the first cycle through an anti-dependency, searching from the lowest node. Returns true if that
    /// anti-dependency's edge also has a higher-priority label. Elle then reports only the more severe anomaly for the
    /// component.
    fn first_is_more_severe(&self, mask: u8) -> bool {
        *self.more_severe.get_or_init(|| self.test_first_cycle(mask))
    }

    fn test_first_cycle(&self, mask: u8) -> bool {
        let parts = components(self.raw, mask | RW);
        let mut searcher = Searcher::new(self.raw);
        for start in 0..self.raw.nodes() as u32 {
            let mut first: Option<Vec<u32>> = None;
            for (to, _) in self.raw.row(start).filter(|(_, labels)| labels & RW != 0) {
                if parts.of[start as usize] == parts.of[to as usize] && searcher.work <= EDGE_VISITS_MAX {
                    let limit = first.as_ref().map_or(usize::MAX, |nodes| nodes.len() - 1);
                    first = searcher.path(to, start, limit, |_, _, labels| labels & mask != 0).or(first);
                }
            }
            if let Some(nodes) = first {
                return !self.labels(&nodes).contains(&RW);
            }
        }
        false
    }

    /// Finds a shortest `wanted` cycle that consists of an anti-dependency and a return path over edges in `mask`.
    fn with_anti_dependency(&self, mask: u8, wanted: Anomaly) -> Option<Found> {
        let parts = components(&self.labeled, mask | RW);
        let mut searcher = Searcher::new(&self.labeled);
        let mut shortest: Option<Found> = None;
        for edge in self.labeled.edges().filter(|e| e.labels == RW) {
            let limit = shortest.as_ref().map_or(usize::MAX, |(_, nodes, _)| nodes.len() - 1);
            if limit <= 1 || searcher.work > EDGE_VISITS_MAX {
                break;
            }
            if parts.of[edge.from as usize] != parts.of[edge.to as usize] {
                continue;
            }
            let path = searcher.path(edge.to, edge.from, limit, |_, _, labels| labels & mask != 0);
            shortest = path.and_then(|nodes| self.accept(nodes, wanted)).or(shortest);
        }
        shortest
    }

    /// Finds a shortest `wanted` cycle with several anti-dependencies, no two adjacent.
    fn nonadjacent(&self, mask: u8, wanted: Anomaly) -> Option<Found> {
        let jumping = no_adjacent_rw_graph(&self.labeled, mask);
        let parts = components(&jumping, u8::MAX);
        if parts.cyclic.is_empty() {
            return None;
        }
        let mut searcher = Searcher::new(&jumping);
        let mut shortest: Option<Found> = None;
        for edge in self.labeled.edges().filter(|e| e.labels == RW) {
            if searcher.work > EDGE_VISITS_MAX {
                break;
            }
            let (from, to) = (2 * edge.from, 2 * edge.to + 1);
            if parts.of[from as usize] != parts.of[to as usize] {
                continue;
            }
            let limit = shortest.as_ref().map_or(usize::MAX, |(_, nodes, _)| nodes.len());
            let Some(walk) = searcher.path(to, from, limit, |_, _, _| true) else { continue };
            let walk: Vec<u32> = walk.into_iter().map(|node| node / 2).collect();
            for nodes in simple_cycles(&walk) {
                let shorter = shortest.as_ref().is_none_or(|(_, best, _)| nodes.len() < best.len());
                shortest = self.accept(nodes, wanted).filter(|_| shorter).or(shortest);
            }
        }
        shortest
    }

    fn accept(&self, nodes: Vec<u32>, wanted: Anomaly) -> Option<Found> {
        let nodes = rotated(nodes);
        let labels = self.labels(&nodes);
        (classify(&labels) == wanted).then_some((wanted, nodes, labels))
    }

    fn labels(&self, nodes: &[u32]) -> Vec<u8> {
        let next = nodes.iter().cycle().skip(1);
        nodes.iter().zip(next).map(|(a, b)| self.labeled.labels(*a, *b)).collect()
    }
}

/// Rotates a cycle so that it starts at its lowest node.
fn rotated(mut nodes: Vec<u32>) -> Vec<u32> {
    let lowest = (0..nodes.len()).min_by_key(|i| nodes[*i]).unwrap_or(0);
    nodes.rotate_left(lowest);
    nodes
}

/// Cuts a closed walk into cycles that visit no node twice.
fn simple_cycles(walk: &[u32]) -> Vec<Vec<u32>> {
    let (mut parts, mut open): (Vec<Vec<u32>>, Vec<u32>) = (Vec::new(), Vec::new());
    for node in walk {
        if let Some(at) = open.iter().position(|n| n == node) {
            parts.push(open.split_off(at));
        }
        open.push(*node);
    }
    parts.push(open);
    parts
}
