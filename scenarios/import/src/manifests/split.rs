//! Traffic splits: each subset of a service becomes a service of its own, and each call a choice between them.

use super::cluster::App;
use super::document::Node;
use super::istio::Rules;
use crate::error::ImportError;
use crate::scenario::{Edge, Entry, Graph, Step};

/// A service of the graph, with the pods and the subset that it stands for.
pub(super) struct Version<'a> {
    pub(super) name: String,
    pub(super) subset: &'a str,
    pub(super) workloads: Vec<Node<'a>>,
}

/// Splits the service `name` if its default route has several subsets. Returns the services that now stand for it.
pub(super) fn apply<'a>(
    graph: &mut Graph,
    name: &str,
    app: &App<'a>,
    rules: &Rules<'a>,
    notes: &mut Vec<String>,
) -> Result<Vec<Version<'a>>, ImportError> {
    let (subsets, source) = rules.subsets()?;
    let version = |name: String, subset: &'a str| {
        let has =
            |workload: &Node<'a>| rules.is_in_subset(workload.get("spec.template.metadata.labels"), subset);
        Version { name, subset, workloads: app.workloads.iter().copied().filter(has).collect() }
    };
    let versions: Vec<Version<'a>> = match subsets[..] {
        [] => vec![version(name.into(), "")],
        [(subset, _)] => vec![version(name.into(), subset)],
        _ => subsets.iter().map(|(subset, _)| version(format!("{name}-{subset}"), subset)).collect(),
    };
    for version in versions.iter().filter(|version| version.workloads.is_empty() && !app.workloads.is_empty())
    {
        notes.push(format!("no workload has the labels of the subset {:?} in {source}", version.subset));
    }
    let Some(index) = graph.services.iter().position(|service| service.summary.name == name) else {
        return Ok(versions);
    };
    if versions.len() == 1 {
        return Ok(versions);
    }
    if let Some(taken) =
        versions.iter().find(|version| graph.services.iter().any(|other| other.summary.name == version.name))
    {
        notes.push(format!("ignored the split of {source}, because a service {:?} exists", taken.name));
        return Ok(vec![version(name.into(), "")]);
    }
    let total: f64 = subsets.iter().map(|(_, weight)| weight).sum();
    let shares: Vec<(&str, f64)> =
        versions.iter().zip(&subsets).map(|(one, (_, weight))| (&*one.name, weight / total)).collect();
    let whole = graph.services.remove(index);
    let parts = shares.iter().map(|(part, share)| {
        let mut service = whole.clone();
        service.summary.name = (*part).into();
        service.summary.rate = whole.summary.rate.map(|rate| rate * share);
        service.peak_rate =
            whole.peak_rate.map(|rate| if whole.names_instances { rate } else { rate * share });
        service.summary.instances = ((f64::from(whole.summary.instances) * share).round() as u32).max(1);
        service.comment = format!("a subset of {name}, with the steps and counts of all subsets together");
        service
    });
    graph.services.splice(index..index, parts);
    redirect(graph, name, &shares, &source);
    Ok(versions)
}

fn redirect(graph: &mut Graph, name: &str, shares: &[(&str, f64)], source: &str) {
    let to = |edge: &Edge, part: &str, share: f64| Edge {
        to: part.into(),
        count: (edge.count as f64 * share) as u64,
        ..edge.clone()
    };
    for service in &mut graph.services {
        service.for_each_step(&mut |line| {
            let choice = |(part, share): &(&str, f64)| {
                let step = match &line.step {
                    Step::Call(edge) if edge.to == name => Step::Call(to(edge, part, *share)),
                    Step::Spread(copies, edge) if edge.to == name => {
                        Step::Spread(*copies, to(edge, part, *share))
                    }
                    _ => return None,
                };
                Some((100.0 * share, vec![step.because(format!("{} (to all subsets)", line.comment))]))
            };
            if let Some(choices) = shares.iter().map(choice).collect() {
                *line = Step::OneOf(choices).because(source);
            }
        });
    }
    for entry in graph.entries.extract_if(.., |entry| entry.edge.to == name).collect::<Vec<_>>() {
        graph.entries.extend(shares.iter().map(|(part, share)| Entry {
            edge: to(&entry.edge, part, *share),
            rates: entry.rates.iter().map(|rate| rate * share).collect(),
            comment: format!("{}; split by {source}", entry.comment),
        }));
    }
    // Messages do not pass through the mesh.
    let deliveries = graph.topics.iter_mut().flat_map(|topic| &mut topic.subscriptions);
    deliveries.filter(|(edge, _)| edge.to == name).for_each(|(edge, _)| edge.to = shares[0].0.into());
}
