//! Gossip metrics: residue, traffic and delay (Demers et al., PODC'87, §1.4). `detection` measures failure detectors.
//!
//! A single rumor is tracked by the measure `heard_round` (the round in which a node heard it) and the mark
//! `rumor sent`. Multiple updates are tracked by the measure `applied`, whose value identifies the update. A node that
//! forgets a rumor in a crash and hears it again counts only the first time. Gossip averaging (Kempe, Dobra & Gehrke,
//! FOCS'03, §2) is tracked by `error_ppb` and `settled` (recorded when a node enters or leaves the tolerance).

pub(crate) mod detection;
pub(crate) mod infection_curve;

use std::collections::BTreeMap;

use sim_core::__private::{FxIndexSet, Record};
use sim_core::{Measure, Peer, Time};

use super::MetricDescriptor;
use crate::metric::Metrics;
use crate::stats::summary::percentile;
use detection::{Outages, outages};

pub(super) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::less("residue", "gossip: share of nodes that a rumor never reached").share(),
    MetricDescriptor::less("traffic", "gossip: rumor messages sent per node"),
    MetricDescriptor::less("rounds_mean", "gossip: mean round in which a node first heard the rumor"),
    MetricDescriptor::less("rounds_last", "gossip: round in which the last node heard the rumor"),
    MetricDescriptor::less(
        "delay_ms_mean",
        "gossip: mean time from the start of a rumor until a node heard it",
    ),
    MetricDescriptor::less(
        "delay_ms_p99",
        "gossip: 99th percentile of the time until a node heard the rumor",
    ),
    MetricDescriptor::less("delay_ms_last", "gossip: time until the last node heard the rumor"),
    MetricDescriptor::more("coverage", "gossip: mean share of nodes that an update reached").share(),
    MetricDescriptor::more("coverage_min", "gossip: smallest share of nodes that an update reached").share(),
    MetricDescriptor::more(
        "reliability",
        "gossip: mean share of nodes that received an update, among those up throughout its spread",
    )
    .share(),
    MetricDescriptor::more("reliability_min", "gossip: lowest reliability of any update").share(),
    MetricDescriptor::less("average_error", "averages: mean relative error of the nodes' last estimates"),
    MetricDescriptor::less("average_error_max", "averages: largest relative error of a node's last estimate"),
    MetricDescriptor::more(
        "settled_share",
        "averages: share of nodes within the tolerance at the end of the run",
    )
    .share(),
    MetricDescriptor::less(
        "settled_ms_last",
        "averages: time until all nodes stayed within the tolerance; absent if some did not",
    ),
    MetricDescriptor::less(
        "update_ms_mean",
        "gossip: mean time from the start of an update until a node received it",
    ),
    MetricDescriptor::less(
        "update_ms_last",
        "gossip: longest time from the start of an update until a node received it",
    ),
    MetricDescriptor::less(
        "converged_after_heal_ms",
        "gossip: time from the end of the last fault until every node had every earlier update",
    ),
    MetricDescriptor::less("redundancy", "gossip: redundant payloads per delivery"),
    MetricDescriptor::less(
        "last_hop_mean",
        "gossip: mean number of hops from a broadcast's source to the farthest node",
    ),
    MetricDescriptor::less(
        "last_hop_max",
        "gossip: largest number of hops from a broadcast's source to the farthest node",
    ),
    MetricDescriptor::less("messages_per_node", "messages per node"),
    MetricDescriptor::less("bytes_per_node", "bytes per node"),
];

/// Name of the measure that a node records when it hears the rumor. The value is the round.
pub const HEARD: &str = "heard_round";

pub(super) fn measure(record: &Record, metrics: &mut Metrics) {
    let nodes = f64::from(record.node_count);
    if record.history.entries.is_empty() && nodes > 0.0 {
        metrics.insert("messages_per_node".into(), record.network.sent as f64 / nodes);
        metrics.insert("bytes_per_node".into(), record.network.bytes as f64 / nodes);
    }
    updates(record, metrics);
    averages(record, metrics);
    if !record.measures.contains_key(HEARD) {
        return;
    }
    let first = first_hearings(record);
    let (Some(start), Some(last)) = (first.first(), first.last()) else { return };
    let mut put = |name: &str, value: f64| {
        metrics.insert(name.to_string(), value);
    };
    let heard = first.len() as f64;
    put("residue", 1.0 - heard / nodes);
    put("traffic", record.marks.get("rumor sent").copied().unwrap_or(0) as f64 / nodes);
    let rounds: i64 = first.iter().map(|measure| measure.value - start.value).sum();
    put("rounds_mean", rounds as f64 / heard);
    put("rounds_last", (last.value - start.value) as f64);
    let delays: Vec<u64> = first.iter().map(|measure| measure.at.since(start.at).0).collect();
    let sum: u128 = delays.iter().map(|delay| u128::from(*delay)).sum();
    put("delay_ms_mean", sum as f64 / heard / 1e6);
    put("delay_ms_p99", percentile(&delays, 0.99).unwrap_or(0) as f64 / 1e6);
    put("delay_ms_last", last.at.since(start.at).as_ms_f64());
}

/// Returns the first `heard_round` measure of each node, in time order.
#[must_use]
pub fn first_hearings(record: &Record) -> Vec<Measure> {
    let list = record.measures.get(HEARD).map_or(&[][..], Vec::as_slice);
    let mut seen = vec![false; record.node_count as usize];
    let is_first = |measure: &&Measure| {
        let slot = seen.get_mut(measure.node.index());
        slot.is_some_and(|seen| !std::mem::replace(seen, true))
    };
    list.iter().filter(is_first).copied().collect()
}

/// Delivery statistics of one update: start time, nodes reached, sum of delays, and time of the last delivery.
struct UpdateStats {
    start: Time,
    nodes: u64,
    delays: u128,
    last: Time,
}

/// Hop counts of one broadcast.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BroadcastHops {
    pub start: Time,
    /// Hops to the farthest node ("last delivery hop" in the papers).
    pub last: i64,
    /// Sum of the hop counts of all nodes reached.
    pub sum: i64,
    /// Number of nodes reached.
    pub nodes: u64,
}

/// Returns the hop counts of each broadcast, in start order. Nodes must record the measures `applied` and `hops` in
/// pairs, or the result is empty.
#[must_use]
pub fn broadcast_hops(record: &Record) -> Vec<BroadcastHops> {
    let measures_of = |name: &str| record.measures.get(name).map_or(&[][..], Vec::as_slice);
    let (applied, hops) = (measures_of("applied"), measures_of("hops"));
    if applied.len() != hops.len() {
        return Vec::new();
    }
    let mut seen = FxIndexSet::default();
    let mut reaches: BTreeMap<i64, BroadcastHops> = BTreeMap::new();
    for (update, hops) in applied.iter().zip(hops) {
        if seen.insert((update.value, update.node)) {
            let fresh = BroadcastHops { start: update.at, last: 0, sum: 0, nodes: 0 };
            let reach = reaches.entry(update.value).or_insert(fresh);
            reach.last = reach.last.max(hops.value);
            reach.sum += hops.value;
            reach.nodes += 1;
        }
    }
    let mut list: Vec<BroadcastHops> = reaches.into_values().collect();
    list.sort_by_key(|reach| reach.start);
    list
}

/// Returns the share of nodes that received an update, among those that stayed up from its start to its last delivery.
/// Returns `None` if no node stayed up.
fn reliability(
    record: &Record,
    outages: &Outages,
    spread: &UpdateStats,
    has: impl Fn(i64) -> bool,
) -> Option<f64> {
    let meets = |(from, until): &(Time, Time)| *from <= spread.last && spread.start < *until;
    let down = || outages.iter().filter(|(_, spans)| spans.iter().any(meets));
    let with = down().filter(|(node, _)| has(**node)).count() as u64;
    let correct = f64::from(record.node_count) - down().count() as f64;
    (correct > 0.0).then(|| (spread.nodes - with) as f64 / correct)
}

/// Records the metrics of runs that gossip many updates: coverage, reliability, delay, redundancy and hops.
fn updates(record: &Record, metrics: &mut Metrics) {
    let Some(list) = record.measures.get("applied") else { return };
    let mut seen = FxIndexSet::default();
    let mut spreads: BTreeMap<i64, UpdateStats> = BTreeMap::new();
    for measure in list.iter().filter(|measure| seen.insert((measure.value, measure.node))) {
        let fresh = UpdateStats { start: measure.at, nodes: 0, delays: 0, last: measure.at };
        let spread = spreads.entry(measure.value).or_insert(fresh);
        spread.nodes += 1;
        spread.delays += u128::from(measure.at.since(spread.start).0);
        spread.last = measure.at;
    }
    let (nodes, count) = (f64::from(record.node_count), spreads.len() as f64);
    let mut put = |name: &str, value: f64| {
        metrics.insert(name.to_string(), value);
    };
    let reached: u64 = spreads.values().map(|spread| spread.nodes).sum();
    let fewest = spreads.values().map(|spread| spread.nodes).min().unwrap_or(0);
    let longest =
        spreads.values().map(|spread| spread.last.since(spread.start).as_ms_f64()).fold(0.0, f64::max);
    let delays: u128 = spreads.values().map(|spread| spread.delays).sum();
    put("coverage", reached as f64 / count / nodes);
    put("coverage_min", fewest as f64 / nodes);
    let outages = outages(record);
    let shares = spreads.iter().filter_map(|(update, spread)| {
        reliability(record, &outages, spread, |node| seen.contains(&(*update, Peer::node(node as u32))))
    });
    let shares: Vec<f64> = shares.collect();
    if !shares.is_empty() {
        put("reliability", shares.iter().sum::<f64>() / shares.len() as f64);
        put("reliability_min", shares.iter().copied().fold(1.0, f64::min));
    }
    put("update_ms_mean", delays as f64 / reached as f64 / 1e6);
    put("update_ms_last", longest);
    let by_payload = reached - spreads.len() as u64;
    if let Some(sent) = record.marks.get("payload sent").filter(|_| by_payload > 0) {
        put("redundancy", *sent as f64 / by_payload as f64 - 1.0);
    }
    let reaches = broadcast_hops(record);
    if !reaches.is_empty() {
        let (sum, far) = (reaches.iter().map(|reach| reach.last).sum::<i64>(), reaches.len() as f64);
        put("last_hop_mean", sum as f64 / far);
        put("last_hop_max", reaches.iter().map(|reach| reach.last).max().unwrap_or(0) as f64);
    }
    let ended = record.faults.iter().filter_map(|fault| fault.until).max();
    let before: Vec<&UpdateStats> =
        spreads.values().filter(|spread| ended.is_some_and(|end| spread.start <= end)).collect();
    let complete = before.iter().all(|spread| spread.nodes == u64::from(record.node_count));
    if let (Some(end), true, Some(last)) = (ended, complete, before.iter().map(|spread| spread.last).max()) {
        put("converged_after_heal_ms", last.since(end).as_ms_f64());
    }
}

/// Records the metrics of gossip averaging: the final error, and the time until all nodes stayed within the tolerance.
fn averages(record: &Record, metrics: &mut Metrics) {
    let mut put = |name: &str, value: f64| {
        metrics.insert(name.to_string(), value);
    };
    let mut errors: BTreeMap<Peer, i64> = BTreeMap::new();
    for measure in record.measures.get("error_ppb").into_iter().flatten() {
        errors.insert(measure.node, measure.value);
    }
    if let Some(worst) = errors.values().max() {
        let sum: i128 = errors.values().map(|error| i128::from(*error)).sum();
        put("average_error", sum as f64 / errors.len() as f64 / 1e9);
        put("average_error_max", *worst as f64 / 1e9);
    }
    let mut settled: BTreeMap<Peer, (Time, bool)> = BTreeMap::new();
    for measure in record.measures.get("settled").into_iter().flatten() {
        settled.insert(measure.node, (measure.at, measure.value != 0));
    }
    if settled.is_empty() && errors.is_empty() {
        return;
    }
    let share = settled.values().filter(|(_, is)| *is).count() as f64 / f64::from(record.node_count);
    put("settled_share", share);
    if let (true, Some(last)) = (share >= 1.0, settled.values().map(|(at, _)| *at).max()) {
        put("settled_ms_last", last.since(Time::ZERO).as_ms_f64());
    }
}
