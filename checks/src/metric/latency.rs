//! Latency metrics of successful and unfinished operations: overall, by kind of operation, by client and by fault phase.

use sim_core::SimDuration;
use sim_core::records::Record;

use crate::metric::Metrics;
use crate::metric::declaration::{Kind, Quantity, Scope, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::phases::fault_phases;
use crate::metric::scan::{HistoryScan, TimedOp};
use crate::metric::unfinished::{UNBOUNDED, as_ms};
use crate::stats::summary::select_percentiles;

const LATENCY: Quantity = Quantity::new(Kind::Latency, Unit::Milliseconds(Unended::AtAge));
const BASELINE: Quantity = LATENCY.within(Scope::BeforeFaults);
const OF_CLIENT: Quantity = LATENCY.within(Scope::Client);

pub(super) const METRICS: &[Declared] = &[
    LATENCY.less(
        "latency_ms_mean",
        "mean latency of successful operations, in ms; unfinished ones count with their age",
    ),
    LATENCY.less("latency_ms_p50", "median latency of successful operations"),
    LATENCY.less("latency_ms_p90", "90th percentile of latency"),
    LATENCY.less("latency_ms_p99", "99th percentile of latency"),
    LATENCY.less("latency_ms_p999", "99.9th percentile of latency"),
    LATENCY.less("latency_ms_max", "maximum latency"),
    LATENCY.less(
        "latency_<kind>_ms_p50",
        "median latency by kind of operation: read, write …; invoke0 is the first call of a service graph's users",
    ),
    LATENCY.less("latency_<kind>_ms_p99", "99th percentile of latency by kind of operation"),
    LATENCY.less("latency_<kind>_ms_p999", "99.9th percentile of latency by kind of operation"),
    OF_CLIENT.less(
        "latency_<client>_ms_p50",
        "median latency by client (c0, c1 …), for up to 16 clients",
    ),
    BASELINE.less(
        "latency_ms_mean_before",
        "mean latency of operations invoked before the first fault",
    ),
    BASELINE.less(
        "latency_<kind>_ms_p99_before",
        "99th percentile of latency by kind of operation, for operations invoked before the first fault",
    ),
    BASELINE.less(
        "latency_ms_p50_before",
        "median latency of operations invoked before the first fault",
    ),
    LATENCY.less(
        "latency_ms_p50_during",
        "median latency of operations invoked from the first fault until the last fault ended",
    ),
    LATENCY.less(
        "latency_ms_p50_after",
        "median latency of operations invoked after the last fault",
    ),
    BASELINE.less(
        "latency_ms_p99_before",
        "99th percentile of latency, for operations invoked before the first fault",
    ),
    LATENCY.less(
        "latency_ms_p99_during",
        "99th percentile of latency, from the first fault until the last fault ended",
    ),
    LATENCY.less(
        "latency_ms_p99_after",
        "99th percentile of latency, for operations invoked after the last fault",
    ),
];

pub(super) fn measure(record: &Record, scan: &HistoryScan, metrics: &mut Metrics) {
    if scan.successes().is_empty() {
        return;
    }
    let (done, kinds) = (&scan.timed, scan.kinds.clone());
    let mut all = latencies(done.iter());
    metrics.insert("latency_ms_mean".into(), mean_ms(&all));
    put(
        metrics,
        "latency_ms",
        &mut all,
        &[("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p999", 0.999), ("max", 1.0)],
    );
    drop(all);
    by_phase(record, done, &kinds, metrics);
    let clients = &record.clients;
    if (2..=CLIENTS_MAX).contains(&clients.len()) {
        // A process ID modulo the number of clients is the client's index.
        let groups = grouped(done, clients.len(), |op| op.process % clients.len() as u32);
        let mut groups: Vec<(&String, Vec<u64>)> = clients.iter().zip(groups).collect();
        groups.sort_by_key(|(name, _)| (name.len(), *name));
        for (client, mut values) in groups {
            put(metrics, &format!("latency_{client}_ms"), &mut values, &[("p50", 0.5)]);
        }
    }
    if kinds.len() > 1 {
        let groups = grouped(done, kinds.len(), |op| op.kind);
        let mut groups: Vec<(&str, Vec<u64>)> = kinds.into_iter().zip(groups).collect();
        groups.sort_by_key(|(name, _)| *name);
        for (kind, mut values) in groups {
            let shares = [("p50", 0.5), ("p99", 0.99), ("p999", 0.999)];
            put(metrics, &format!("latency_{kind}_ms"), &mut values, &shares);
        }
    }
}

fn latencies<'a>(done: impl Iterator<Item = &'a TimedOp>) -> Vec<u64> {
    done.map(|op| op.latency.0).collect()
}

/// Returns the latencies of each of `count` groups.
fn grouped(done: &[TimedOp], count: usize, group_of: impl Fn(&TimedOp) -> u32) -> Vec<Vec<u64>> {
    let mut groups: Vec<Vec<u64>> = (0..count).map(|_| Vec::with_capacity(done.len() / count)).collect();
    done.iter().for_each(|op| groups[group_of(op) as usize].push(op.latency.0));
    groups
}

pub(super) fn mean_ms(latencies: &[u64]) -> f64 {
    match latencies.iter().map(|ns| u128::from(*ns)).sum::<u128>() {
        sum if sum >= u128::from(UNBOUNDED.0) && latencies.contains(&UNBOUNDED.0) => f64::INFINITY,
        sum => sum as f64 / latencies.len() as f64 / 1e6,
    }
}

/// Per-client metrics are reported only for runs with at most this many clients.
pub(super) const CLIENTS_MAX: usize = 16;

/// Records latency before, during and after the faults. Per-kind latency is recorded only before the faults, as the
/// baseline.
fn by_phase(record: &Record, done: &[TimedOp], kinds: &[&str], metrics: &mut Metrics) {
    for (part, from, to) in fault_phases(record) {
        let mut took = latencies(done.iter().filter(|op| (from..to).contains(&op.invoked)));
        put(
            metrics,
            "latency_ms",
            &mut took,
            &[(&format!("p50_{part}"), 0.5), (&format!("p99_{part}"), 0.99)],
        );
        if part != "before" || took.is_empty() {
            continue;
        }
        metrics.insert("latency_ms_mean_before".into(), mean_ms(&took));
        for (index, kind) in kinds.iter().enumerate().filter(|_| kinds.len() > 1) {
            let of_kind = |op: &&TimedOp| op.kind as usize == index && op.invoked < to;
            let mut took = latencies(done.iter().filter(of_kind));
            put(metrics, &format!("latency_{kind}_ms"), &mut took, &[("p99_before", 0.99)]);
        }
    }
}

/// Records percentiles, whose `shares` must ascend. Reorders `latencies`.
pub(super) fn put(metrics: &mut Metrics, name: &str, latencies: &mut [u64], shares: &[(&str, f64)]) {
    let values = select_percentiles(latencies, shares.iter().map(|(_, share)| *share));
    for ((suffix, _), ns) in shares.iter().zip(values) {
        metrics.insert(format!("{name}_{suffix}"), as_ms(SimDuration(ns)));
    }
}
