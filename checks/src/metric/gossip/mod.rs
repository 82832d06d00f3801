//! Gossip metrics: residue, traffic and delay (Demers et al., PODC'87, §1.4). `detection` measures failure detectors.
//!
//! A single rumor is tracked by the measure `heard_round` (the round in which a node heard it) and the mark
//! `rumor sent`. Multiple updates are tracked by the measure `applied`, whose value identifies the update. A node that
//! forgets a rumor in a crash and hears it again counts only the first time. Gossip averaging (Kempe, Dobra & Gehrke,
//! FOCS'03, §2) is tracked by `error_ppb` and `settled` (recorded when a node enters or leaves the tolerance).

pub mod detection;
#[cfg(test)]
mod detection_tests;
pub mod infection_curve;

use std::collections::BTreeMap;

use sim_core::collections::FxIndexSet;
use sim_core::records::Record;
use sim_core::{Measure, Peer, SimDuration, Time};

use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::spans::has_died_out;
use crate::metric::unfinished::{Measured, UNBOUNDED, as_ms, is_overdue};
use crate::stats::summary::percentile;
use detection::{Outages, is_up, outages};

const REACH: Quantity = Quantity::new(Kind::Spread, Unit::Share);
const MESSAGES: Quantity = Quantity::new(Kind::Traffic, Unit::Ratio);
const BYTES: Quantity = Quantity::new(Kind::Traffic, Unit::Bytes);
const ROUNDS: Quantity = Quantity::new(Kind::Spread, Unit::Steps(Unended::Unreached("residue")));
const RUMOR_DELAY: Quantity = Quantity::new(Kind::Spread, Unit::Milliseconds(Unended::Unreached("residue")));
const UPDATE_DELAY: Quantity =
    Quantity::new(Kind::Spread, Unit::Milliseconds(Unended::Unreached("reliability")));
const HOPS: Quantity = Quantity::new(Kind::Spread, Unit::Steps(Unended::Unreached("reliability")));
const ERROR: Quantity = Quantity::new(Kind::Convergence, Unit::Ratio);
const SETTLED: Quantity = Quantity::new(Kind::Convergence, Unit::Share);
const CONVERGENCE: Quantity = Quantity::new(Kind::Convergence, Unit::Milliseconds(Unended::AtAge));

pub(super) const METRICS: &[Declared] = &[
    REACH.less(
        "residue",
        "gossip: share of nodes that a rumor never reached, without those that are down at the end",
    ),
    MESSAGES.less("traffic", "gossip: rumor messages sent per node"),
    ROUNDS.less("rounds_mean", "gossip: mean round in which a node first heard the rumor"),
    ROUNDS.less("rounds_last", "gossip: round in which the last node heard the rumor"),
    RUMOR_DELAY.less("delay_ms_mean", "gossip: mean time from the start of a rumor until a node heard it"),
    RUMOR_DELAY.less("delay_ms_p99", "gossip: 99th percentile of the time until a node heard the rumor"),
    RUMOR_DELAY.less("delay_ms_last", "gossip: time until the last node heard the rumor"),
    REACH.more("coverage", "gossip: mean share of nodes that an update reached, crashed ones included"),
    REACH.more("coverage_min", "gossip: smallest share of nodes that an update reached"),
    REACH.more(
        "reliability",
        "gossip: mean share of nodes that received an update, among those up throughout its spread",
    ),
    REACH.more("reliability_min", "gossip: lowest reliability of any update"),
    ERROR.less("average_error", "averages: mean relative error of the nodes' last estimates"),
    ERROR.less("average_error_max", "averages: largest relative error of a node's last estimate"),
    SETTLED.more("settled_share", "averages: share of nodes within the tolerance at the end of the run"),
    CONVERGENCE.less("settled_ms_last", "averages: time until all live nodes stayed within the tolerance"),
    UPDATE_DELAY
        .less("update_ms_mean", "gossip: mean time from the start of an update until a node received it"),
    UPDATE_DELAY
        .less("update_ms_last", "gossip: longest time from the start of an update until a node received it"),
    CONVERGENCE.less(
        "converged_after_heal_ms",
        "gossip: time from the end of the last fault until every node had every earlier update",
    ),
    MESSAGES.less("redundancy", "gossip: redundant payloads per delivery"),
    HOPS.less("last_hop_mean", "gossip: mean number of hops from a broadcast's source to the farthest node"),
    HOPS.less(
        "last_hop_max",
        "gossip: largest number of hops from a broadcast's source to the farthest node",
    ),
    MESSAGES.less("messages_per_node", "messages per node"),
    BYTES.less("bytes_per_node", "bytes per node"),
];

/// Name of the measure that a node records when it hears the rumor. The value is the round.
pub const HEARD: &str = "heard_round";

pub(super) fn measure(record: &Record, measured: &mut Measured) {
    let nodes = f64::from(record.node_count);
    if record.history.entries.is_empty() && nodes > 0.0 {
        measured.put("messages_per_node", record.network.sent as f64 / nodes, true);
        measured.put("bytes_per_node", record.network.bytes as f64 / nodes, true);
    }
    updates(record, measured);
    averages(record, measured);
    if record.measures.contains_key(HEARD) {
        rumor(record, measured);
    }
}

/// Records the metrics of a single rumor. Its times are those of the nodes that heard it, unless it died out. The other
/// live nodes then count as hearing it at the end of the run.
fn rumor(record: &Record, measured: &mut Measured) {
    let first = first_hearings(record);
    let (Some(start), Some(last)) = (first.first(), first.last()) else { return };
    let outages = outages(record);
    let is_down = |node: i64| !is_up(&outages, node, record.ended);
    let down = outages.keys().filter(|node| is_down(**node)).count();
    let down_informed = first.iter().filter(|measure| is_down(i64::from(measure.node.raw()))).count();
    let missed = record.node_count as usize - first.len() - (down - down_informed);
    let (heard, has_ended) = (first.len() as f64, missed == 0);
    measured.put("residue", 1.0 - heard / (heard + missed as f64), true);
    let sent = record.marks.get("rumor sent").copied().unwrap_or(0);
    measured.put("traffic", sent as f64 / f64::from(record.node_count), true);
    let rounds: i64 = first.iter().map(|measure| measure.value - start.value).sum();
    measured.put("rounds_mean", rounds as f64 / heard, has_ended);
    measured.put("rounds_last", (last.value - start.value) as f64, has_ended);
    let mut delays: Vec<u64> = first.iter().map(|measure| measure.at.since(start.at).0).collect();
    if has_died_out(first.len() as u64, missed as u64) {
        delays.resize(first.len() + missed, record.ended.since(start.at).0);
    }
    let sum: u128 = delays.iter().map(|delay| u128::from(*delay)).sum();
    let at_share = |delays: &[u64], share: f64| as_ms(SimDuration(percentile(delays, share).unwrap_or(0)));
    measured.put("delay_ms_mean", sum as f64 / delays.len() as f64 / 1e6, has_ended);
    measured.put("delay_ms_p99", at_share(&delays, 0.99), true);
    measured.put("delay_ms_last", at_share(&delays, 1.0), has_ended);
    delays.truncate(first.len());
    delays.resize(first.len() + missed, UNBOUNDED.0);
    // The nodes that it missed move the percentile only by a few ranks, unless they are 1% of all.
    if at_share(&delays, 0.99).is_infinite() {
        measured.lift_bound("delay_ms_p99");
    }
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

/// Returns the number of nodes that stayed up from an update's start until `until`, and how many of them received it.
fn reach(
    record: &Record,
    outages: &Outages,
    (spread, until): (&UpdateStats, Time),
    has: &dyn Fn(i64) -> bool,
) -> (u64, u64) {
    let meets = |(down, up): &(Time, Time)| *down <= until && spread.start < *up;
    let down = || outages.iter().filter(|(_, spans)| spans.iter().any(meets));
    let with = down().filter(|(node, _)| has(**node)).count() as u64;
    (u64::from(record.node_count) - down().count() as u64, spread.nodes - with)
}

/// Records the metrics of runs that gossip many updates: coverage, reliability, delay, redundancy and hops.
fn updates(record: &Record, measured: &mut Measured) {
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
    let reached: u64 = spreads.values().map(|spread| spread.nodes).sum();
    let fewest = spreads.values().map(|spread| spread.nodes).min().unwrap_or(0);
    measured.put("coverage", reached as f64 / count / nodes, true);
    measured.put("coverage_min", fewest as f64 / nodes, true);
    let outages = outages(record);
    // The reliability of each update, and the age of each with the number of nodes that stayed up and still lack it.
    let (mut shares, mut open) = (Vec::new(), Vec::new());
    for (update, spread) in &spreads {
        let has = |node: i64| seen.contains(&(*update, Peer::node(node as u32)));
        let (up, informed) = reach(record, &outages, (spread, spread.last), &has);
        shares.extend((up > 0).then(|| informed as f64 / up as f64));
        let (up, informed) = reach(record, &outages, (spread, record.ended), &has);
        open.extend((informed < up).then(|| (record.ended.since(spread.start), up - informed)));
    }
    if !shares.is_empty() {
        measured.put("reliability", shares.iter().sum::<f64>() / shares.len() as f64, true);
        measured.put("reliability_min", shares.iter().copied().fold(1.0, f64::min), true);
    }
    let has_ended = update_delays(&spreads, open, measured);
    let by_payload = reached - spreads.len() as u64;
    if let Some(sent) = record.marks.get("payload sent").filter(|_| by_payload > 0) {
        measured.put("redundancy", *sent as f64 / by_payload as f64 - 1.0, true);
    }
    let reaches = broadcast_hops(record);
    if let Some(farthest) = reaches.iter().map(|reach| reach.last).max() {
        let sum: i64 = reaches.iter().map(|reach| reach.last).sum();
        measured.put("last_hop_mean", sum as f64 / reaches.len() as f64, has_ended);
        measured.put("last_hop_max", farthest as f64, has_ended);
    }
    let Some(healed) = record.faults.iter().filter_map(|fault| fault.until).max() else { return };
    let before = || spreads.values().filter(|spread| spread.start <= healed);
    let Some(last) = before().map(|spread| spread.last).max() else { return };
    if before().all(|spread| spread.nodes == u64::from(record.node_count)) {
        measured.put("converged_after_heal_ms", last.since(healed).as_ms_f64(), true);
    } else if healed < record.ended {
        measured.put("converged_after_heal_ms", record.ended.since(healed).as_ms_f64(), false);
    }
}

/// Records the delays of updates, by the same rule as those of a rumor. `open` has the age of each incomplete update and
/// the number of nodes that lack it. Returns false if one is overdue.
fn update_delays(
    spreads: &BTreeMap<i64, UpdateStats>,
    mut open: Vec<(SimDuration, u64)>,
    measured: &mut Measured,
) -> bool {
    let mut count: u64 = spreads.values().map(|spread| spread.nodes).sum();
    let mut sum: u128 = spreads.values().map(|spread| spread.delays).sum();
    let mut longest =
        spreads.values().map(|spread| spread.last.since(spread.start)).max().unwrap_or_default();
    open.retain(|(age, _)| is_overdue(*age, longest));
    if has_died_out(count, open.iter().map(|(_, missed)| missed).sum()) {
        for &(age, missed) in &open {
            count += missed;
            sum += u128::from(age.0) * u128::from(missed);
            longest = longest.max(age);
        }
    }
    measured.put("update_ms_mean", sum as f64 / count as f64 / 1e6, open.is_empty());
    measured.put("update_ms_last", longest.as_ms_f64(), open.is_empty());
    open.is_empty()
}

/// Records the metrics of gossip averaging: the final error, and the time until all nodes stayed within the tolerance.
fn averages(record: &Record, measured: &mut Measured) {
    let mut errors: BTreeMap<Peer, i64> = BTreeMap::new();
    for measure in record.measures.get("error_ppb").into_iter().flatten() {
        errors.insert(measure.node, measure.value);
    }
    if let Some(worst) = errors.values().max() {
        let sum: i128 = errors.values().map(|error| i128::from(*error)).sum();
        measured.put("average_error", sum as f64 / errors.len() as f64 / 1e9, true);
        measured.put("average_error_max", *worst as f64 / 1e9, true);
    }
    let mut settled: BTreeMap<Peer, (Time, bool)> = BTreeMap::new();
    for measure in record.measures.get("settled").into_iter().flatten() {
        settled.insert(measure.node, (measure.at, measure.value != 0));
    }
    if settled.is_empty() && errors.is_empty() {
        return;
    }
    settled.retain(|_, (_, is_settled)| *is_settled);
    measured.put("settled_share", settled.len() as f64 / f64::from(record.node_count), true);
    let outages = outages(record);
    let is_done = |node: u32| {
        settled.contains_key(&Peer::node(node)) || !is_up(&outages, i64::from(node), record.ended)
    };
    let last = settled.values().map(|(at, _)| *at).max().filter(|_| (0..record.node_count).all(is_done));
    measured.put(
        "settled_ms_last",
        last.unwrap_or(record.ended).since(Time::ZERO).as_ms_f64(),
        last.is_some(),
    );
}
