//! Finds circular information flow (G1c) in Kafka histories: cycles of operations linked by polled records or by
//! real-time order.

use super::Findings;
use super::log::{Logs, Record};
use crate::consistency::graph::{Edge, Graph, components, shortest_cycle};

/// Edge label: the target polled a record that the source sent.
const POLLED: u8 = 1;
const REALTIME: u8 = 2;

/// Maximum number of edges to visit when searching for a shorter cycle.
const WORK_MAX: u64 = 1_000_000;

/// Reports one cycle for each strongly connected component.
pub(super) fn check(logs: &Logs<'_>, findings: &mut Findings<'_>) {
    let graph = graph(logs);
    for (mask, anomaly) in [(POLLED, "G1c"), (POLLED | REALTIME, "G1c-realtime")] {
        let cyclic = components(&graph, mask).cyclic;
        for members in &cyclic {
            findings.add(anomaly, || {
                let nodes = shortest_cycle(&graph, members, mask, WORK_MAX).unwrap_or_default().into_iter();
                let cycle: Vec<usize> =
                    nodes.map(|node| node as usize).filter(|node| *node < logs.operations.len()).collect();
                let step = |(position, &from): (usize, &usize)| {
                    let to = cycle[(position + 1) % cycle.len()];
                    match logs.operations[to].polled.iter().find(|record| writer(logs, record) == Some(from))
                    {
                        Some(record) => (from, format!("sent {record}, which operation {to} polled")),
                        None => (from, format!("ended before operation {to} began")),
                    }
                };
                let headline = format!("{} operations precede each other in a cycle", cycle.len());
                (headline, cycle.iter().enumerate().map(step).collect())
            });
        }
        if !cyclic.is_empty() {
            return;
        }
    }
}

fn writer<'h>(logs: &Logs<'h>, record: &Record<'h>) -> Option<usize> {
    let writer = *logs.keys[&record.key].writer_of.get(record.value)?;
    (!logs.operations[writer].entry.is_failed()).then_some(writer)
}

/// Builds the dependency graph. Operations are the first nodes. The rest form a chain of completions, which encodes
/// real-time order with a linear number of edges.
fn graph(logs: &Logs<'_>) -> Graph {
    let count = logs.operations.len();
    let succeeded = || logs.operations.iter().enumerate().filter(|(_, operation)| operation.entry.is_ok());
    let mut ends: Vec<(u64, usize)> =
        succeeded().map(|(index, operation)| (operation.entry.completed_index, index)).collect();
    ends.sort_unstable();
    let mut edges = Vec::new();
    let mut link = |from: usize, to: usize, label| edges.push(Edge::new(from as u32, to as u32, label));
    for (rank, (_, index)) in ends.iter().enumerate() {
        link(*index, count + rank, REALTIME);
        link(count + rank, count + rank + 1, REALTIME);
    }
    for (index, operation) in logs.operations.iter().enumerate() {
        let ended = ends.partition_point(|(end, _)| *end < operation.entry.invoked_index);
        if ended > 0 {
            link(count + ended - 1, index, REALTIME);
        }
    }
    for (index, operation) in succeeded() {
        let writers = operation.polled.iter().filter_map(|record| writer(logs, record));
        writers.filter(|writer| *writer != index).for_each(|writer| link(writer, index, POLLED));
    }
    Graph::new(count + ends.len() + 1, &edges)
}
