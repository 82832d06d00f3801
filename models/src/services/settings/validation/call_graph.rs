//! The call graph of a scenario's users, services and topics, used to reject unbounded recursion.
//!
//! Cycles are allowed. An edge's weight is the mean number of calls that one request makes over it. A call into a cycle
//! causes finitely many calls if and only if the spectral radius of the cycle's weights is below 1 (a branching
//! process; Harris 1963, ch. II).
//!
//! The weights assume that every cache lookup misses, because caches start empty. They ignore retries and hedges, which
//! have their own limits.

use petgraph::algo::tarjan_scc;
use petgraph::graph::{DiGraph, NodeIndex};

use crate::services::settings::flow::total;
use crate::services::settings::{Edge, Service, Step};

/// A call graph whose edge weights are mean calls per request.
pub(in crate::services) struct CallGraph<'a> {
    graph: DiGraph<&'a str, f64>,
}

/// A cycle that causes an unbounded number of calls.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::services) struct UnboundedCycle<'a> {
    /// Services along the cycle; the first name is repeated at the end.
    pub(in crate::services) path: Vec<&'a str>,
    /// Growth factor of the number of calls per hop around the cycle (the spectral radius).
    pub(in crate::services) growth: f64,
}

/// Number of power iteration steps; the error shrinks geometrically.
const POWER_ITERATIONS: usize = 300;

impl<'a> CallGraph<'a> {
    /// Builds the call graph. Edges to unknown targets are skipped; validation rejects them elsewhere.
    pub(in crate::services) fn new(service: &'a Service) -> CallGraph<'a> {
        let mut graph = DiGraph::new();
        let users = graph.add_node("users");
        // Each route of a service is a separate graph node.
        let plain = service.services.keys().chain(service.topics.keys()).map(|name| (name.as_str(), None));
        let routed = service
            .services
            .iter()
            .flat_map(|(name, spec)| spec.routes.keys().map(|route| (name.as_str(), Some(route.as_str()))));
        let names: Vec<(&str, Option<&str>)> = plain.chain(routed).collect();
        let nodes: Vec<NodeIndex> = names.iter().map(|(name, _)| graph.add_node(*name)).collect();
        let lookup = |name: &str, route: Option<&str>| {
            names.iter().position(|other| *other == (name, route)).map(|lookup| nodes[lookup])
        };
        let mut add = |from: NodeIndex, edge: &Edge, calls: f64| {
            if let Some(to) = lookup(&edge.to, edge.route.as_deref()) {
                let calls = calls * edge.probability.get();
                match graph.find_edge(from, to) {
                    Some(known) => graph[known] += calls,
                    None => drop(graph.add_edge(from, to, calls)),
                }
            }
        };
        service.users.calls.iter().for_each(|edge| add(users, edge, 1.0));
        for (name, spec) in &service.services {
            let routes = spec.routes.iter().map(|(route, steps)| (Some(route.as_str()), steps));
            for (route, steps) in std::iter::once((None, &spec.steps)).chain(routes) {
                if let Some(from) = lookup(name, route) {
                    walk(steps, 1.0, &mut |edge, calls| add(from, edge, calls));
                }
            }
        }
        for (name, topic) in &service.topics {
            if let Some(from) = lookup(name, None) {
                topic.subscriptions.iter().for_each(|subscription| add(from, &subscription.deliver, 1.0));
            }
        }
        CallGraph { graph }
    }

    /// Returns the first cycle that causes an unbounded number of calls.
    pub(in crate::services) fn unbounded_cycle(&self) -> Option<UnboundedCycle<'a>> {
        tarjan_scc(&self.graph).into_iter().rev().find_map(|part| {
            let growth = self.spectral_radius(&part);
            (growth > 1.0 - 1e-6).then(|| UnboundedCycle { path: self.heaviest_cycle(&part), growth })
        })
    }

    fn weight(&self, from: NodeIndex, to: NodeIndex) -> f64 {
        self.graph.find_edge(from, to).map_or(0.0, |edge| self.graph[edge])
    }

    /// Returns the spectral radius of a strongly connected component's weights, by power iteration. Adding 1 to the
    /// diagonal makes the iteration converge on periodic graphs too.
    fn spectral_radius(&self, part: &[NodeIndex]) -> f64 {
        if part.len() == 1 {
            return self.weight(part[0], part[0]);
        }
        let (mut vector, mut radius) = (vec![1.0; part.len()], 1.0);
        for _ in 0..POWER_ITERATIONS {
            let next: Vec<f64> = part
                .iter()
                .zip(&vector)
                .map(|(from, current)| {
                    current + part.iter().zip(&vector).map(|(to, x)| self.weight(*from, *to) * x).sum::<f64>()
                })
                .collect();
            radius = next.iter().fold(0.0_f64, |max, x| max.max(*x));
            vector = next.into_iter().map(|x| x / radius).collect();
        }
        radius - 1.0
    }

    /// Returns a cycle in a strongly connected component by following the heaviest edges.
    fn heaviest_cycle(&self, part: &[NodeIndex]) -> Vec<&'a str> {
        let mut path = vec![part[0]];
        while let Some(last) = path.last() {
            let heavier =
                |a: &&NodeIndex, b: &&NodeIndex| self.weight(*last, **a).total_cmp(&self.weight(*last, **b));
            let Some(next) = part.iter().max_by(heavier) else { break };
            let seen = path.iter().position(|node| node == next);
            path.push(*next);
            if let Some(seen) = seen {
                return path[seen..].iter().map(|node| self.graph[*node]).collect();
            }
        }
        Vec::new()
    }
}

/// Calls `add` with each edge in `steps` and its expected number of calls, given that the steps start with probability
/// `reached`. Returns the probability of reaching their end.
fn walk(steps: &[Step], reached: f64, add: &mut dyn FnMut(&Edge, f64)) -> f64 {
    let mut reached = reached;
    for step in steps {
        match step {
            Step::Call(edge) | Step::Publish(edge) => add(edge, reached),
            Step::All { calls, .. } => calls.iter().for_each(|edge| add(edge, reached)),
            Step::Spread { call, copies, .. } => add(call, reached * f64::from(*copies)),
            Step::Lease { steps, .. }
            | Step::Refresh(steps)
            | Step::Hold { steps, .. }
            | Step::Lock { steps, .. } => reached = walk(steps, reached, add),
            Step::Wait(_) | Step::Crash { .. } | Step::Apply { .. } | Step::Undo { .. } | Step::Outbox(_) => {
            }
            Step::OneOf(choices) => {
                let each = reached / total(choices);
                reached = choices.iter().map(|(weight, steps)| walk(steps, each * weight, add)).sum();
            }
            // An upper bound, because a failure ends the rounds early.
            Step::Repeat { times, steps } => _ = walk(steps, reached * times.mean(), add),
            Step::ForKeys { keys, sample, steps } => {
                walk(steps, reached * f64::from(sample.unwrap_or(*keys)), add);
            }
            Step::Try { steps, otherwise } => _ = (walk(steps, reached, add), walk(otherwise, reached, add)),
            Step::Async(steps) => _ = walk(steps, reached, add),
            Step::Parallel(branches) => {
                reached = branches.iter().map(|steps| walk(steps, reached, add)).fold(reached, f64::min)
            }
            // Count every compensation, because any call may fail.
            Step::Saga(stages) => {
                for stage in stages {
                    walk(&stage.compensate, reached, add);
                    reached = walk(&stage.steps, reached, add);
                }
            }
            Step::Maybe(chance, inner) => {
                let inside = walk(inner, reached * chance.get(), add);
                reached = reached * (1.0 - chance.get()) + inside;
            }
            Step::Cached { on_miss, .. } => reached = walk(on_miss, reached, add),
            Step::WriteBack { write, .. } => _ = walk(write, reached, add),
            // Count both branches, because the graph must be bounded whether the flag is on or off.
            Step::Flag { on, off, .. } => {
                let (on, off) = (walk(on, reached, add), walk(off, reached, add));
                reached = on.max(off);
            }
            Step::Fail(chance) | Step::Reject(chance) => reached *= 1.0 - chance.get(),
            Step::Work(_) | Step::Io(_) | Step::Invalidate | Step::Effect => {}
        }
    }
    reached
}

#[cfg(test)]
mod tests {
    use super::CallGraph;
    use crate::services::Service;

    fn check(services: &str, expected: Option<(&str, f64)>) {
        let text = format!("(users: (calls: [(to: \"a\")]), services: {{ {services} }})");
        let service: Service = ron::from_str(&text).expect("a graph");
        let found = CallGraph::new(&service).unbounded_cycle();
        let actual = found.map(|found| (found.path.join(" → "), (found.growth * 100.0 + 0.5) as u32));
        assert_eq!(
            actual,
            expected.map(|(path, growth)| (path.to_string(), (growth * 100.0 + 0.5) as u32)),
            "{services}"
        );
    }

    #[test]
    fn cycles_are_allowed_if_they_die_out() {
        check("\"a\": (workers: 1, steps: [Call((to: \"b\"))]), \"b\": (workers: 1, steps: [])", None);
        check("\"a\": (workers: 1, steps: [Call((to: \"a\", chance: 0.9))])", None);
        check("\"a\": (workers: 1, steps: [Fail(0.1), Call((to: \"a\"))])", None);
        check(
            "\"a\": (workers: 1, steps: [Maybe(0.5, [Call((to: \"b\"))])]), \"b\": (workers: 1, steps: [Call((to: \"a\"))])",
            None,
        );
    }

    #[test]
    fn cycles_that_do_not_are_found_with_their_way_round() {
        check("\"a\": (workers: 1, steps: [Call((to: \"a\"))])", Some(("a → a", 1.0)));
        check(
            "\"a\": (workers: 1, steps: [Call((to: \"b\"))]), \"b\": (workers: 1, steps: [Call((to: \"c\"))]), \"c\": (workers: 1, steps: [Call((to: \"b\"))])",
            Some(("c → b → c", 1.0)),
        );
        // Two recursive calls with 60% probability give 1.2 expected calls, which exceeds 1.
        check(
            "\"a\": (workers: 1, steps: [Maybe(0.6, [Call((to: \"a\")), Call((to: \"a\"))])])",
            Some(("a → a", 1.2)),
        );
        check(
            "\"a\": (workers: 1, steps: [Cached(cache: (room: 1), miss: [Call((to: \"a\"))])])",
            Some(("a → a", 1.0)),
        );
    }
}
