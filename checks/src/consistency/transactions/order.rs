//! Dependency labels, and the process-order and real-time edges between transactions.
//!
//! Real time orders almost all pairs of transactions, which is too many edges, so there are two compact encodings. To
//! find strongly connected components, a chain of auxiliary nodes connects each completion to every later invocation,
//! using a linear number of edges. Within a component, only the edges that no other edges imply are kept (the
//! transitive reduction), as in Elle §6. Only the order of events in the history matters, not timestamps.

use super::lattice::{Anomaly, AnomalySet};
use super::{Log, TxnOutcome};
use crate::consistency::graph::Edge;

/// Write-write dependency: the target overwrote the source's version.
pub(crate) const WW: u8 = 1;
/// Write-read dependency: the target read the source's write.
pub(crate) const WR: u8 = 2;
/// Read-write anti-dependency: the target overwrote the version that the source read.
pub(crate) const RW: u8 = 4;
/// Process order: one process ran the source before the target.
pub(crate) const PROCESS: u8 = 8;
/// Real-time order: the source completed before the target was invoked.
pub(crate) const REALTIME: u8 = 16;
/// Mask of all labels.
pub(crate) const ANY: u8 = 31;

/// The ordering edges to add to the data dependencies. `Data` adds none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Data,
    Process,
    Realtime,
}

impl Kind {
    /// Returns the kind of ordering edges needed to detect all `wanted` anomalies.
    pub fn needed(wanted: AnomalySet) -> Kind {
        let any = |kind| wanted.iter().filter_map(Anomaly::ordering).any(|(_, own)| own == kind);
        if any(Kind::Realtime) {
            Kind::Realtime
        } else if any(Kind::Process) {
            Kind::Process
        } else {
            Kind::Data
        }
    }
}

/// Adds the ordering edges of `kind`, numbering auxiliary nodes from `nodes`. Returns the new node count, and whether
/// any two transactions are ordered.
pub(crate) fn extend(log: &Log<'_>, kind: Kind, nodes: usize, edges: &mut Vec<Edge>) -> (usize, bool) {
    let before = edges.len();
    match kind {
        Kind::Data => (nodes, false),
        Kind::Process => {
            process_edges(log, edges);
            (nodes, edges.len() > before)
        }
        Kind::Realtime => realtime_chain(log, nodes, edges),
    }
}

/// Returns `(completion position, index)` of each committed transaction, in completion order.
fn ends(log: &Log<'_>) -> Vec<(u64, u32)> {
    let ok = log.numbered().filter(|(_, txn)| txn.end == TxnOutcome::Ok);
    let mut ends: Vec<(u64, u32)> = ok.map(|(i, txn)| (txn.completed, i)).collect();
    ends.sort_unstable();
    ends
}

fn process_edges(log: &Log<'_>, edges: &mut Vec<Edge>) {
    let mut ended: Vec<(u32, u64, u32)> =
        ends(log).into_iter().map(|(at, i)| (log.txns[i as usize].process, at, i)).collect();
    ended.sort_unstable();
    for pair in ended.windows(2) {
        if pair[0].0 == pair[1].0 {
            edges.push(Edge::new(pair[0].2, pair[1].2, PROCESS));
        }
    }
}

/// Encodes real-time order as a chain of auxiliary nodes. Completions have edges into the chain, and the chain has
/// edges to later invocations.
fn realtime_chain(log: &Log<'_>, nodes: usize, edges: &mut Vec<Edge>) -> (usize, bool) {
    let ends = ends(log);
    let mut next_node = nodes as u32;
    let (mut at, mut current) = (0, None);
    for (i, txn) in log.numbered() {
        if at < ends.len() && ends[at].0 < txn.invoked {
            let node = next_node;
            next_node += 1;
            if let Some(previous) = current {
                edges.push(Edge::new(previous, node, REALTIME));
            }
            while at < ends.len() && ends[at].0 < txn.invoked {
                edges.push(Edge::new(ends[at].1, node, REALTIME));
                at += 1;
            }
            current = Some(node);
        }
        if let Some(node) = current {
            edges.push(Edge::new(node, i, REALTIME));
        }
    }
    (next_node as usize, current.is_some())
}

/// Adds the transitive reduction of real-time order among `members`, which must be ascending. An edge from `a` to `b`
/// is omitted if a committed member lies entirely between them. Edges use indexes into `members`.
pub(crate) fn realtime_reduction(log: &Log<'_>, members: &[u32], edges: &mut Vec<Edge>) {
    let txn = |local: u32| &log.txns[members[local as usize] as usize];
    let mut ends: Vec<u32> = (0..members.len() as u32).filter(|i| txn(*i).end == TxnOutcome::Ok).collect();
    ends.sort_by_key(|i| txn(*i).completed);
    let mut open: Vec<u32> = Vec::new();
    let mut at = 0;
    for local in 0..members.len() as u32 {
        while at < ends.len() && txn(ends[at]).completed < txn(local).invoked {
            let ended = ends[at];
            open.retain(|a| txn(*a).completed >= txn(ended).invoked);
            open.push(ended);
            at += 1;
        }
        edges.extend(open.iter().map(|a| Edge::new(*a, local, REALTIME)));
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{prop, proptest};

    use super::{Kind, REALTIME, extend, realtime_reduction};
    use crate::consistency::graph::{Edge, Graph, Searcher};
    use crate::consistency::transactions::Log;
    use crate::consistency::transactions::list_append::tests_support::history_of_intervals;

    proptest! {
        #[test]
        fn both_short_forms_reach_what_real_time_orders(
            intervals in prop::collection::vec((0u64..30, 1u64..9), 1..10)
        ) {
            let history = history_of_intervals(&intervals);
            let log = Log::new(&history);
            let n = log.txns.len() as u32;
            let mut chain = Vec::new();
            let (nodes, _) = extend(&log, Kind::Realtime, log.txns.len(), &mut chain);
            let mut short = Vec::new();
            let members: Vec<u32> = (0..n).collect();
            realtime_reduction(&log, &members, &mut short);
            assert!(short.iter().all(|e: &Edge| e.labels == REALTIME));
            let (chain, short) = (Graph::new(nodes, &chain), Graph::new(n as usize, &short));
            for a in 0..n {
                for b in 0..n {
                    let before = log.txns[a as usize].completed < log.txns[b as usize].invoked;
                    assert_eq!(Searcher::new(&chain).path(a, b, 999, |_, _, _| true).is_some(), before);
                    assert_eq!(Searcher::new(&short).path(a, b, 999, |_, _, _| true).is_some(), before);
                }
            }
        }
    }
}
