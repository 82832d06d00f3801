//! Tests that the counts of the library's runs obey their laws. `scenarios/tests/metric_laws/counts.rs` has exact cases.

use std::collections::{BTreeMap, BTreeSet};

use checks::metric::services::{edges, measures_named};
use models::services::Service;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};
use sim_core::records::Record;
use sim_core::records::audit::{FactKind, request_id};
use sim_core::records::series::Series;
use sim_core::{Call, Entry, SimDuration};

use super::sample;

fn outcome(loaded: &ValidScenario) -> Outcome {
    run(loaded, 1, &RunOptions { unchecked: true })
}

fn total(record: &Record, measure: &str) -> i64 {
    measures_named(record, measure).iter().map(|sample| sample.value).sum()
}

/// Returns the total of each count in each service, unless it is 0. Any instance may report a shared pool.
fn totals(record: &Record) -> BTreeMap<(&str, &str), i64> {
    let mut totals = BTreeMap::new();
    for (name, samples) in record.measures.iter().filter(|(name, _)| Series::is_count(name)) {
        for sample in samples.iter().filter(|sample| sample.value != 0) {
            *totals.entry((name.as_str(), record.group_of(sample.node))).or_default() += sample.value;
        }
    }
    totals
}

/// Adds up a series over the edges that `is_wanted` accepts by caller and callee.
fn over_edges(record: &Record, series: Series, is_wanted: impl Fn(&str, &str) -> bool) -> i64 {
    let wanted = edges(record).filter(|(_, from, to)| is_wanted(from, to));
    wanted.map(|(edge, ..)| total(record, &series.of(edge))).sum()
}

/// Iterates over the requests of a graph's failed operations.
fn failed_requests(record: &Record) -> impl Iterator<Item = u64> {
    let mut serials: BTreeMap<u32, u32> = BTreeMap::new();
    record.history.entries.iter().filter_map(move |entry| {
        let serial = serials.entry(entry.process).or_default();
        *serial += 1;
        entry.is_failed().then(|| request_id(entry.process, *serial))
    })
}

/// Returns the laws that a service graph breaks.
fn broken_by_graph(name: &str, graph: &Service, duration: SimDuration) -> Vec<String> {
    // The long window never ends, so all its samples come from the ends of processes and of the run.
    let [short, long] = [duration.times(0.137).max(SimDuration::ms(1)), duration.times(100.0)]
        .map(|window| outcome(&load(name, &[format!("model.Service.window={}ns", window.0)]).expect(name)));
    let (record, mut broken) = (&short.record, Vec::new());
    if record.history != long.record.history {
        broken.push("the window changes the history".into());
    }
    let (counted, other) = (totals(record), totals(&long.record));
    let differing = counted.keys().chain(other.keys()).find(|key| counted.get(key) != other.get(key));
    broken.extend(differing.map(|key| format!("{key:?} is {:?} or {:?}", counted.get(key), other.get(key))));

    let of_users = |series| over_edges(record, series, |from, _| from == "users");
    let of_clients: i64 = record.history.entries.iter().map(|entry| i64::from(entry.attempts)).sum();
    let sent = of_clients - of_users(Series::Calls) + of_users(Series::Attempts);
    if let Some(mean) = short.metrics.get("attempts_per_operation")
        && (mean * short.metrics["operations"] - sent as f64).abs() > 0.5
    {
        broken.push(format!("{mean} attempts per operation, but the users sent {sent}"));
    }

    let to_stores = |series| over_edges(record, series, |_, to| graph.stores.contains_key(to));
    let acknowledged = to_stores(Series::Calls) - to_stores(Series::Failures);
    if short.metrics.get("lost_writes").is_some_and(|lost| *lost > acknowledged as f64) {
        broken.push(format!("more lost writes than the {acknowledged} successful calls to databases"));
    }

    let mut changes: BTreeMap<u64, i64> = BTreeMap::new();
    for found in &record.audit_trail {
        *changes.entry(found.fact.request).or_default() += match found.fact.kind {
            FactKind::Applied | FactKind::WriteStored | FactKind::Published => 1,
            FactKind::Undone => -1,
            _ => 0,
        };
    }
    let applied = failed_requests(record).filter(|request| changes.get(request) > Some(&0)).count();
    broken.extend((applied > 0).then(|| format!("{applied} failed operations took effect")));
    broken
}

/// Returns the laws that a model with values breaks.
fn broken_by_store(Outcome { record, metrics, .. }: &Outcome) -> Vec<String> {
    let (entries, mut broken) = (&record.history.entries, Vec::new());
    let acknowledged =
        entries.iter().filter(|entry| entry.is_ok() && !entry.operation.call.is_read_only()).count();
    if metrics.get("lost_writes").is_some_and(|lost| *lost > acknowledged as f64) {
        broken.push(format!("more lost writes than the {acknowledged} acknowledged ones"));
    }
    let written = |has_failed: bool| -> BTreeSet<_> {
        let value = |entry: &Entry| match &entry.operation.call {
            Call::Write(value) | Call::Cas { to: value, .. } => Some((entry.operation.key, value.clone())),
            _ => None,
        };
        entries.iter().filter(|entry| entry.is_failed() == has_failed).filter_map(value).collect()
    };
    let refused = &written(true) - &written(false);
    let reads = entries.iter().filter(|entry| entry.operation.call == Call::Read);
    let mut seen = reads.filter_map(|entry| Some((entry.operation.key, entry.value()?.clone())));
    broken.extend(
        seen.find(|seen| refused.contains(seen)).map(|seen| format!("a failed write was read: {seen:?}")),
    );
    broken
}

#[test]
fn totals_attempts_losses_and_failures_obey_their_laws() {
    let mut complaints = Vec::new();
    for name in sample::names() {
        let loaded = load(name, &[]).expect(name);
        let broken = match loaded.scenario.model.settings::<Service>() {
            Some(graph) => broken_by_graph(name, graph, loaded.scenario.run.duration),
            None if loaded.scenario.clients.is_empty() => continue,
            None => broken_by_store(&outcome(&loaded)),
        };
        complaints.extend(broken.into_iter().map(|law| format!("{name}: {law}")));
    }
    assert!(complaints.is_empty(), "{complaints:#?}");
}
