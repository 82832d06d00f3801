//! A graph without traces: services and edges from manifests or from a dependency graph, with placeholders for the rest.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::types::number::counted;

use super::yaml::{Yaml, item};
use super::{Edge, Entry, Graph, Route, Service, Step};
use crate::recording::service_name;
use crate::spans::Dependency;

/// An edge that a manifest suggests.
pub(crate) struct Hint {
    pub(crate) caller: String,
    pub(crate) callee: String,
    pub(crate) source: String,
}

/// For each service, its callees with the number of calls if known, and the source.
type Edges<'a> = BTreeMap<&'a str, BTreeMap<&'a str, (Option<u64>, &'a str)>>;

pub(crate) fn counts(dependencies: &[Dependency]) -> BTreeMap<&'static str, u64> {
    let services: BTreeSet<&str> =
        dependencies.iter().flat_map(|edge| [&*edge.caller, &*edge.callee]).collect();
    let calls = dependencies.iter().fold(0u64, |sum, edge| sum.saturating_add(edge.calls));
    [("services", services.len() as u64), ("edges", dependencies.len() as u64), ("calls", calls)].into()
}

pub(crate) fn build(
    services: &[String],
    hints: &[Hint],
    dependencies: &[Dependency],
    notes: &mut Vec<String>,
) -> Graph {
    let mut edges: Edges<'_> = services.iter().map(|name| (name.as_str(), BTreeMap::new())).collect();
    let hinted = hints.iter().map(|hint| (&hint.caller, &hint.callee, None, hint.source.as_str()));
    let counted_edges = dependencies
        .iter()
        .map(|edge| (&edge.caller, &edge.callee, Some(edge.calls), "the dependency graph"));
    for (caller, callee, calls, source) in hinted.chain(counted_edges) {
        edges.entry(callee).or_default();
        edges.entry(caller).or_default().insert(callee, (calls, source));
    }
    notes.push(
        "this is a skeleton without traces. Missing: service times, workers, load, routes, error rates, and the order \
         of calls; each placeholder has the comment `missing`"
            .into(),
    );
    if edges.values().all(BTreeMap::is_empty) {
        notes.push(
            "missing: the calls between the services; no environment variable names another service".into(),
        );
    }
    let cut = cut_cycles(&mut edges);
    if let Some((caller, callee)) = cut.first() {
        notes.push(format!(
            "dropped {} that close a cycle, such as {caller} → {callee}",
            counted(cut.len() as u64, "edge")
        ));
    }
    let mut received: BTreeMap<&str, f64> = BTreeMap::new();
    for (callee, (calls, _)) in edges.values().flatten() {
        *received.entry(callee).or_default() += calls.unwrap_or(0) as f64;
    }
    let entries = edges.keys().filter(|name| !received.contains_key(**name)).map(|name| Entry {
        edge: Edge { to: service_name(name), ..Edge::default() },
        rates: vec![1.0],
        comment: "missing: the rate, and whether users call this service".into(),
    });
    let services = edges
        .iter()
        .map(|(name, callees)| service(name, callees, received.get(name).copied().unwrap_or(0.0)));
    Graph { services: services.collect(), entries: entries.collect(), ..Graph::default() }
}

fn service(name: &str, callees: &BTreeMap<&str, (Option<u64>, &str)>, received: f64) -> Service {
    let requests = callees
        .values()
        .filter_map(|(calls, _)| *calls)
        .fold(received.max(1.0), |most, calls| most.max(calls as f64));
    let mut steps = vec![Step::Work(Yaml::word("1ms")).because("missing: the service time")];
    for (callee, (calls, source)) in callees {
        let mut edge = Edge { to: service_name(callee), count: calls.unwrap_or(0), ..Edge::default() };
        if let Some(calls) = calls {
            let comment = format!("guessed: {} for {requests} requests", counted(*calls, "call"));
            edge.settings.push(item("probability", Yaml::share(*calls as f64 / requests), comment));
        }
        steps.push(Step::Call(edge).because(format!("guessed from {source}")));
    }
    let mut service = Service::new(&service_name(name));
    service.capacity_source = "missing: only traces show a capacity".into();
    service.routes.push(Route { name: None, comment: String::new(), steps });
    service
}

/// Removes the edges that a depth-first search finds to lead back, and returns them.
fn cut_cycles<'a>(edges: &mut Edges<'a>) -> Vec<(&'a str, &'a str)> {
    let called: BTreeSet<&str> = edges.values().flat_map(BTreeMap::keys).copied().collect();
    let mut starts: Vec<&str> = edges.keys().copied().collect();
    starts.sort_by_key(|name| called.contains(name));
    // For each visited service, whether it is on the current path.
    let mut on_path: BTreeMap<&str, bool> = BTreeMap::new();
    let mut cut = Vec::new();
    for start in starts {
        let mut path = Vec::new();
        if !on_path.contains_key(start) {
            on_path.insert(start, true);
            path.push((start, edges[start].keys()));
        }
        while let Some((caller, callees)) = path.last_mut() {
            match callees.next().map(|callee| (*callee, on_path.get(callee))) {
                Some((callee, Some(true))) => cut.push((*caller, callee)),
                Some((_, Some(false))) => {}
                Some((callee, None)) => {
                    on_path.insert(callee, true);
                    path.push((callee, edges[callee].keys()));
                }
                None => {
                    on_path.insert(caller, false);
                    path.pop();
                }
            }
        }
    }
    for (caller, callee) in &cut {
        edges.entry(caller).or_default().remove(callee);
    }
    cut
}
