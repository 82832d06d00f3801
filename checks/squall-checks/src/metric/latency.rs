//! Latency metrics of successful operations: overall, by kind of operation, by client and by fault phase.

use sim_core::Record;

use super::MetricDescriptor;
use crate::metric::Metrics;
use crate::metric::phases::fault_phases;
use crate::metric::scan::SuccessfulOp;
use crate::stats::radix_sort::radix_sort_by_key;
use crate::stats::summary::percentile;

pub(super) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::less("latency_ms_mean", "mean latency of successful operations, in ms"),
    MetricDescriptor::less("latency_ms_p50", "median latency of successful operations"),
    MetricDescriptor::less("latency_ms_p90", "90th percentile of latency"),
    MetricDescriptor::less("latency_ms_p99", "99th percentile of latency"),
    MetricDescriptor::less("latency_ms_p999", "99.9th percentile of latency"),
    MetricDescriptor::less("latency_ms_max", "maximum latency"),
    MetricDescriptor::less(
        "latency_<kind>_ms_p50",
        "median latency by kind of operation: read, write …; invoke0 is the first call of a service graph's users",
    ),
    MetricDescriptor::less("latency_<kind>_ms_p99", "99th percentile of latency by kind of operation"),
    MetricDescriptor::less("latency_<kind>_ms_p999", "99.9th percentile of latency by kind of operation"),
    MetricDescriptor::less(
        "latency_<client>_ms_p50",
        "median latency by client (c0, c1 …), for up to 16 clients",
    ),
    MetricDescriptor::less(
        "latency_ms_mean_before",
        "mean latency of operations invoked before the first fault",
    ),
    MetricDescriptor::less(
        "latency_<kind>_ms_p99_before",
        "99th percentile of latency by kind of operation, for operations invoked before the first fault",
    ),
    MetricDescriptor::less(
        "latency_ms_p50_before",
        "median latency of operations invoked before the first fault",
    ),
    MetricDescriptor::less(
        "latency_ms_p50_during",
        "median latency of operations invoked from the first fault until the last fault ended",
    ),
    MetricDescriptor::less(
        "latency_ms_p50_after",
        "median latency of operations invoked after the last fault",
    ),
    MetricDescriptor::less(
        "latency_ms_p99_before",
        "99th percentile of latency, for operations invoked before the first fault",
    ),
    MetricDescriptor::less(
        "latency_ms_p99_during",
        "99th percentile of latency, from the first fault until the last fault ended",
    ),
    MetricDescriptor::less(
        "latency_ms_p99_after",
        "99th percentile of latency, for operations invoked after the last fault",
    ),
];

pub(super) fn measure(
    record: &Record,
    kinds: Vec<&'static str>,
    done: &[SuccessfulOp],
    metrics: &mut Metrics,
) {
    let mut kinds: Vec<(&str, Vec<u64>)> = kinds.into_iter().map(|name| (name, Vec::new())).collect();
    let mut clients: Vec<Vec<u64>> = vec![Vec::new(); record.clients.len().min(CLIENTS_MAX)];
    let few = (2..=CLIENTS_MAX).contains(&record.clients.len());
    // A process ID modulo the number of clients is the client's index.
    let client = |process: u32| if few { process as usize % record.clients.len() } else { 0 };
    // Tag each latency with its kind and client index, so that one sort serves all groups.
    let mut sorted: Vec<(u64, u32, u32)> =
        done.iter().map(|op| (op.latency().0, op.kind, client(op.process) as u32)).collect();
    if sorted.is_empty() {
        return;
    }
    radix_sort_by_key(&mut sorted, |(took, ..)| *took);
    let all: Vec<u64> = sorted.iter().map(|(took, ..)| *took).collect();
    for (took, kind, client) in sorted {
        kinds[kind as usize].1.push(took);
        if few {
            clients[client as usize].push(took);
        }
    }
    let sum: u128 = all.iter().map(|ns| u128::from(*ns)).sum();
    metrics.insert("latency_ms_mean".into(), sum as f64 / all.len() as f64 / 1e6);
    put(
        metrics,
        "latency_ms",
        &all,
        &[("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p999", 0.999), ("max", 1.0)],
    );
    by_phase(record, done, &kinds.iter().map(|(name, _)| *name).collect::<Vec<_>>(), metrics);
    kinds.sort_by_key(|(name, _)| *name);
    let named = record.clients.iter().zip(clients).filter(|(_, values)| !values.is_empty());
    let mut clients: Vec<(&String, Vec<u64>)> = named.collect();
    clients.sort_by_key(|(name, _)| (name.len(), *name));
    for (client, values) in clients {
        put(metrics, &format!("latency_{client}_ms"), &values, &[("p50", 0.5)]);
    }
    if kinds.len() > 1 {
        for (kind, values) in kinds {
            let shares = [("p50", 0.5), ("p99", 0.99), ("p999", 0.999)];
            put(metrics, &format!("latency_{kind}_ms"), &values, &shares);
        }
    }
}

/// Per-client metrics are reported only for runs with at most this many clients.
pub(super) const CLIENTS_MAX: usize = 16;

/// Records latency before, during and after the faults. Per-kind latency is recorded only before the faults, as the
/// baseline.
fn by_phase(record: &Record, done: &[SuccessfulOp], kinds: &[&str], metrics: &mut Metrics) {
    for (part, from, to) in fault_phases(record) {
        let within = done.iter().filter(|op| (from..to).contains(&op.invoked));
        let mut took: Vec<u64> = within.map(|op| op.latency().0).collect();
        radix_sort_by_key(&mut took, |took| *took);
        put(metrics, "latency_ms", &took, &[(&format!("p50_{part}"), 0.5), (&format!("p99_{part}"), 0.99)]);
        if part != "before" || took.is_empty() {
            continue;
        }
        let sum: u128 = took.iter().map(|ns| u128::from(*ns)).sum();
        metrics.insert("latency_ms_mean_before".into(), sum as f64 / took.len() as f64 / 1e6);
        for (index, kind) in kinds.iter().enumerate().filter(|_| kinds.len() > 1) {
            let of_kind = |op: &&SuccessfulOp| op.kind as usize == index && op.invoked < to;
            let mut took: Vec<u64> = done.iter().filter(of_kind).map(|op| op.latency().0).collect();
            radix_sort_by_key(&mut took, |took| *took);
            put(metrics, &format!("latency_{kind}_ms"), &took, &[("p99_before", 0.99)]);
        }
    }
}

fn put(metrics: &mut Metrics, name: &str, sorted: &[u64], shares: &[(&str, f64)]) {
    for (suffix, share) in shares {
        if let Some(ns) = percentile(sorted, *share) {
            metrics.insert(format!("{name}_{suffix}"), ns as f64 / 1e6);
        }
    }
}
