//! Turns inferred transaction dependencies into a verdict. Finds the cycles in each strongly connected component,
//! classifies them as anomalies, and determines which consistency models the anomalies rule out.
//!
//! As in Elle, a history is invalid if it has an anomaly that an expected model or the caller forbids. A history
//! without any dependencies proves nothing, so its validity is unknown.

use serde::Serialize;

use super::auxiliary_nodes::Hubs;
use super::cycles::{Cycle, Plan};
use super::findings::Findings;
use super::lattice::{Anomaly, AnomalySet, Model, ModelSet, anomaly};
use super::order::Kind;
use super::{Inferred, Log, Options, TxnOutcome, cycles, explain, order};
use crate::consistency::graph::{Edge, Graph, components, topological};
use crate::verdict::{Verdict, Witness};

/// The result of comparing a history with the expected consistency models: valid, invalid or unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Validity {
    /// No forbidden anomaly was found.
    Valid,
    /// The history has too little information for a verdict.
    Unknown,
    /// A forbidden anomaly was found.
    Invalid,
}

/// One kind of anomaly in the history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Finding {
    pub anomaly: Anomaly,
    /// Number of occurrences. For a cycle anomaly, the number of strongly connected components that contain one.
    pub count: usize,
    /// A few examples, shortest first.
    pub witnesses: Vec<Witness>,
}

/// The result of checking a transactional history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Analysis {
    pub validity: Validity,
    /// The result in the form common to all checkers, with the witness of the most severe anomaly.
    pub verdict: Verdict,
    /// The anomalies found among those checked for, sorted by name.
    pub findings: Vec<Finding>,
    /// The weakest consistency models that are ruled out. Empty if `findings` is empty.
    pub not: Vec<Model>,
    /// The stronger models that are ruled out as a consequence.
    pub also_not: Vec<Model>,
    /// The strongest models that are not ruled out.
    pub strongest: Vec<Model>,
}

impl Analysis {
    /// Returns an analysis with an unknown verdict and the given reason.
    pub(super) fn unknown(reason: String) -> Analysis {
        Analysis {
            validity: Validity::Unknown,
            verdict: Verdict::Unknown(reason),
            findings: Vec::new(),
            not: Vec::new(),
            also_not: Vec::new(),
            strongest: names(ModelSet::default().complement().strongest()),
        }
    }

    /// The names of the anomalies found, sorted as text.
    #[must_use]
    pub fn anomaly_names(&self) -> Vec<&'static str> {
        self.findings.iter().map(|finding| finding.anomaly.name()).collect()
    }
}

/// Searches the dependency graph for cycles and builds the analysis.
pub(super) fn conclude(log: &Log<'_>, inferred: Inferred<'_>, order: Kind, options: &Options) -> Analysis {
    let Inferred { mut edges, depends, hubs, mut findings, priority, explainer } = inferred;
    let data = edges.len();
    let (nodes, ordered) = order::extend(log, order, hubs.nodes(), &mut edges);
    if data == 0 && !ordered && !depends {
        findings.add("empty-transaction-graph", || Witness {
            anomaly: "empty-transaction-graph".to_string(),
            headline: "no transaction depends on another, so the history proves nothing".to_string(),
            ..Witness::default()
        });
    }
    // Fast path: most histories are acyclic, which a topological sort shows without building the graph. If the sort
    // fails, the history can still be valid, because auxiliary nodes can create harmless cycles.
    if topological(nodes, &edges).is_some() {
        return judge(findings, options.prohibited());
    }
    let graph = Graph::new(nodes, &edges);
    drop(edges);
    let search = Search { log, graph: &graph, hubs, order, priority, explainer: &*explainer };
    search.all(&mut findings);
    judge(findings, options.prohibited())
}

/// A cycle: its anomaly, its nodes, and the dependency label of each edge.
type LabeledCycle = (Anomaly, Vec<u32>, Vec<u8>);

/// The search for cycles in each component.
struct Search<'a> {
    log: &'a Log<'a>,
    graph: &'a Graph,
    hubs: Hubs,
    order: Kind,
    priority: [u8; 3],
    explainer: &'a dyn explain::Explain,
}

impl Search<'_> {
    fn all(&self, findings: &mut Findings) {
        let txns = self.log.txns.len();
        let mut plan = Plan::new(self.order, self.priority);
        let mut local = vec![u32::MAX; txns];
        for mut members in components(self.graph, order::ANY).cyclic {
            members.retain(|node| (*node as usize) < txns);
            if members.len() < 2 {
                continue;
            }
            let graph = self.component(&members, &mut local);
            for cycle in cycles::search(&graph, &mut plan) {
                self.report_cycle(&members, &graph, &plan, cycle, findings);
            }
        }
    }

    /// Builds the subgraph of one component. Its nodes are numbered by their index in `members`.
    fn component(&self, members: &[u32], local: &mut [u32]) -> Graph {
        members.iter().enumerate().for_each(|(i, node)| local[*node as usize] = i as u32);
        let mut edges = Vec::new();
        for (i, node) in members.iter().enumerate() {
            let i = i as u32;
            let inside = |to: u32| local.get(to as usize).copied().filter(|to| *to != u32::MAX && *to != i);
            for (to, labels) in self.graph.row(*node) {
                if self.hubs.is_hub(to) {
                    let beyond = self.graph.row(to).filter_map(|(to, labels)| Some((inside(to)?, labels)));
                    edges.extend(beyond.map(|(to, labels)| Edge::new(i, to, labels)));
                } else if let Some(to) = inside(to) {
                    edges.push(Edge::new(i, to, labels));
                }
            }
        }
        if self.order == Kind::Realtime {
            order::realtime_reduction(self.log, members, &mut edges);
        }
        members.iter().for_each(|node| local[*node as usize] = u32::MAX);
        Graph::new(members.len(), &edges)
    }

    /// Tries to shorten a cycle with direct real-time edges, keeping its anomaly type. The component's graph lacks
    /// these shortcuts, because it omits real-time edges that other real-time edges imply.
    fn shortened(&self, graph: &Graph, plan: &Plan, members: &[u32], cycle: LabeledCycle) -> LabeledCycle {
        let (anomaly, nodes, labels) = cycle;
        if self.order != Kind::Realtime || !(3..1_000).contains(&nodes.len()) {
            return (anomaly, nodes, labels);
        }
        let txn = |node: &u32| &self.log.txns[members[*node as usize] as usize];
        let mut edges = Vec::new();
        for (i, a) in nodes.iter().enumerate() {
            for (j, b) in nodes.iter().enumerate().filter(|(j, _)| *j != i) {
                let after = txn(a).end == TxnOutcome::Ok && txn(a).completed < txn(b).invoked;
                let labels = graph.labels(*a, *b) | if after { order::REALTIME } else { 0 };
                edges.extend((labels != 0).then_some(Edge::new(i as u32, j as u32, labels)));
            }
        }
        match cycles::shorter(&Graph::new(nodes.len(), &edges), plan, anomaly) {
            Some((short, labels)) => {
                (anomaly, short.iter().map(|i| nodes[*i as usize]).collect::<Vec<_>>(), labels)
            }
            None => (anomaly, nodes, labels),
        }
    }

    fn report_cycle(
        &self,
        members: &[u32],
        graph: &Graph,
        plan: &Plan,
        cycle: Cycle,
        findings: &mut Findings,
    ) {
        match cycle {
            Cycle::Found { anomaly, nodes, labels } => {
                let cycle = (anomaly, nodes, labels);
                let (anomaly, nodes, labels) = self.shortened(graph, plan, members, cycle);
                let size = nodes.len();
                findings.add_sized(anomaly, size, || {
                    let txns: Vec<u32> = nodes.iter().map(|node| members[*node as usize]).collect();
                    explain::cycle(self.log, self.explainer, anomaly, &txns, &labels)
                });
            }
            Cycle::Exists { anomaly, level, nodes } => {
                findings.add_sized(anomaly, nodes.len(), || {
                    let (cycle, model) = cycles::example(graph, level, &nodes);
                    let labels = cycles::labels_of(graph, &cycle, self.priority);
                    let txns: Vec<u32> = cycle.iter().map(|node| members[*node as usize]).collect();
                    let mut witness = explain::cycle(self.log, self.explainer, anomaly, &txns, &labels);
                    witness.headline = format!("{} transactions in a cycle that {model} forbids", txns.len());
                    witness
                });
            }
        }
    }
}

/// Derives the validity, the verdict and the ruled-out models from the findings.
fn judge(mut findings: Findings, prohibited: AnomalySet) -> Analysis {
    // If G-single-item is prohibited, report fractured reads only under that name, as Elle does.
    if prohibited.contains(anomaly("G-single-item")) {
        findings.kinds.remove(&anomaly("fractured-read"));
    }
    let found = findings.anomalies();
    let empty = anomaly("empty-transaction-graph");
    let mut reportable = prohibited;
    reportable.insert(empty);
    let plain: AnomalySet = found.iter().filter(|a| !a.is_cycle_exists()).collect();
    let explained = plain.impossible_models();
    let violated = found.intersects(prohibited);
    let reported = |a: Anomaly| {
        reportable.contains(a) && !cycles::model_of(a).is_some_and(|model| explained.contains(model))
    };
    let findings: Vec<Finding> = {
        let kept = findings.kinds.into_iter().filter(|(a, _)| reported(*a));
        let mut kept: Vec<Finding> =
            kept.map(|(anomaly, (count, witnesses))| Finding { anomaly, count, witnesses }).collect();
        kept.sort_by_key(|finding| finding.anomaly.name());
        kept
    };
    let impossible = found.impossible_models();
    let strongest = names(impossible.complement().strongest());
    if findings.is_empty() {
        let (not, also_not) = (Vec::new(), Vec::new());
        return Analysis {
            validity: Validity::Valid,
            verdict: Verdict::Pass,
            findings,
            not,
            also_not,
            strongest,
        };
    }
    let not = impossible.weakest();
    let also_not = names(impossible.iter().filter(|m| !not.contains(*m)).collect());
    let validity = if violated { Validity::Invalid } else { Validity::Unknown };
    let verdict = verdict_of(&findings, validity, prohibited);
    Analysis { validity, verdict, findings, not: names(not), also_not, strongest }
}

/// Returns the verdict, with the smallest witness of the anomaly that rules out the most models.
fn verdict_of(findings: &[Finding], validity: Validity, prohibited: AnomalySet) -> Verdict {
    if validity == Validity::Unknown {
        return Verdict::Unknown("no transaction depends on another: the history proves nothing".to_string());
    }
    let most_severe =
        findings.iter().filter(|finding| prohibited.contains(finding.anomaly)).max_by_key(|finding| {
            let alone: AnomalySet = [finding.anomaly].into_iter().collect();
            let shortest = finding.witnesses.first().map_or(usize::MAX, |w| w.entries.len());
            (alone.impossible_models().iter().count(), std::cmp::Reverse(shortest))
        });
    match most_severe.and_then(|finding| finding.witnesses.first()) {
        Some(witness) => Verdict::Fail(Box::new(witness.clone())),
        None => Verdict::Pass,
    }
}

fn names(models: ModelSet) -> Vec<Model> {
    let mut names: Vec<Model> = models.iter().collect();
    names.sort_by_key(|model| model.name());
    names
}
