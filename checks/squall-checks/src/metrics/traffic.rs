//! What the run cost and what befell it: messages, bytes, leaders, faults, and the numbers that nodes kept.

use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::peer::Peer;
use sim_core::record::{Life, Record, StatusChange};
use sim_core::time::{Span, Time};

use super::About;
use crate::metrics::{IDENTITIES, Metrics};
use crate::statistics::summary::percentile;

/// What is measured here.
pub(super) const METRICS: &[About] = &[
    About::open("mark_<name>", "number of occurrences of a mark, in `compare` and `sweep`"),
    About::less("messages", "messages sent, including requests and replies"),
    About::less("messages_per_operation", "messages per successful operation"),
    About::less("bytes_per_operation", "bytes per successful operation"),
    About::less("messages_lost", "messages lost on links"),
    About::less("messages_blocked", "messages blocked by partitions"),
    About::less(
        "messages_dropped",
        "messages dropped: queue or inbox full, message corrupted, or receiver down",
    ),
    About::less("elections_won", "number of times that a node became leader or primary"),
    About::less("leader_changes", "number of times that leadership moved to another node"),
    About::less("leader_first_ms", "time until the first leader"),
    About::less("leaderless_ms_longest", "longest time without a live leader, after the first one"),
    About::less(
        "leader_first_epoch",
        "term, view or ballot of the first leader; 1 if the first election succeeded",
    ),
    About::less("failover_ms_mean", "mean time from a leader's crash until a node leads again"),
    About::less("failover_ms_max", "longest time from a leader's crash until a node leads again"),
    About::less("leaderless_share", "share of the run without a live leader"),
    About::open("faults", "injected faults"),
    About::open("crashes", "processes stopped from outside"),
    About::open("halts", "processes that stopped themselves"),
    About::open(
        "measure_<name>_mean",
        "mean of a value that nodes record, such as a queue length or a lag (durations in ms)",
    ),
    About::open("measure_<name>_p99", "99th percentile of a value that nodes record"),
    About::open("measure_<name>_max", "maximum of a value that nodes record"),
];

/// The roles that mean "the one in charge", whatever the protocol.
const LEADING: [&str; 2] = ["leader", "primary"];

/// Whether a role, by its word, leads.
#[must_use]
pub fn leads(role: &str) -> bool {
    LEADING.contains(&role)
}

/// `ok` operations ended ok.
pub(super) fn measure(record: &Record, ok: u64, metrics: &mut Metrics) {
    let net = &record.network;
    let mut put = |name: &str, value: f64| {
        metrics.insert(name.to_string(), value);
    };
    put("messages", net.sent as f64);
    if ok > 0 {
        put("messages_per_operation", net.sent as f64 / ok as f64);
        put("bytes_per_operation", net.bytes as f64 / ok as f64);
    }
    put("messages_lost", net.lost as f64);
    put("messages_blocked", net.blocked as f64);
    put("messages_dropped", (net.overflowed + net.corrupted + net.to_dead + net.inbox_full) as f64);
    leaders(record, &mut put);
    failovers(record, &mut put);
    put("faults", record.faults.len() as f64);
    let lives = |life: Life| record.lives.iter().filter(|change| change.life == life).count() as f64;
    put("crashes", lives(Life::Crashed));
    put("halts", lives(Life::Halted));
    let quantities = record.measures.iter().filter(|(name, _)| !IDENTITIES.contains(&name.as_str()));
    for (name, list) in quantities {
        let mut values: Vec<i64> = list.iter().map(|measure| measure.value).collect_vec();
        values.sort_unstable();
        let Some(max) = values.last() else { continue };
        let sum: i128 = values.iter().map(|value| i128::from(*value)).sum();
        // What nodes keep in nanoseconds is told in milliseconds, as every other duration.
        let (name, unit) = match name.strip_suffix("_ns") {
            Some(stem) => (format!("{stem}_ms"), 1e6),
            None => (name.to_string(), 1.0),
        };
        put(&format!("measure_{name}_mean"), sum as f64 / values.len() as f64 / unit);
        put(&format!("measure_{name}_p99"), percentile(&values, 0.99).unwrap_or(*max) as f64 / unit);
        put(&format!("measure_{name}_max"), *max as f64 / unit);
    }
}

/// How often a node became leader or primary.
#[must_use]
pub fn elections_won(record: &Record) -> u64 {
    takeovers(record).count() as u64
}

/// When each node became leader or primary.
pub(super) fn takeovers(record: &Record) -> impl Iterator<Item = &StatusChange> {
    record.statuses.iter().filter(|change| leads(&change.role))
}

/// From each crash of a leader until the next node says that it leads.
fn failovers(record: &Record, put: &mut impl FnMut(&str, f64)) {
    let mut gaps = Vec::new();
    for death in record.lives.iter().filter(|change| matches!(change.life, Life::Crashed | Life::Halted)) {
        let mut said = record.statuses.iter().rev().filter(|change| change.at <= death.at);
        if !said.find(|change| change.node == death.node).is_some_and(|change| leads(&change.role)) {
            continue;
        }
        let next = record.statuses.iter().find(|change| change.at > death.at && leads(&change.role));
        gaps.extend(next.map(|next| next.at.since(death.at).as_ms_f64()));
    }
    if let Some(max) = gaps.iter().copied().reduce(f64::max) {
        put("failover_ms_mean", gaps.iter().sum::<f64>() / gaps.len() as f64);
        put("failover_ms_max", max);
    }
}

/// Who led when. A node leads from when it says so until it says otherwise or goes down.
fn leaders(record: &Record, put: &mut impl FnMut(&str, f64)) {
    let won = record.statuses.iter().filter(|change| leads(&change.role)).collect_vec();
    let Some(first) = won.first() else { return };
    put("elections_won", won.len() as f64);
    put("leader_changes", won.windows(2).filter(|pair| pair[0].node != pair[1].node).count() as f64);
    put("leader_first_ms", first.at.0 as f64 / 1e6);
    put("leader_first_epoch", first.epoch as f64);
    let gaps = leaderless(record);
    let lengths =
        |from: Time| gaps.iter().filter(move |gap| gap.0 >= from).map(|(from, until)| until.since(*from));
    let longest = lengths(Time(1)).max().unwrap_or_default();
    put("leaderless_ms_longest", longest.0 as f64 / 1e6);
    if record.ended > Time::ZERO {
        let without = lengths(Time::ZERO).fold(Span::ZERO, Span::saturating_add);
        put("leaderless_share", without.0 as f64 / record.ended.0 as f64);
    }
}

/// The stretches of time without a live leader, from the start on; none where nobody ever led.
#[must_use]
pub fn leaderless(record: &Record) -> Vec<(Time, Time)> {
    if elections_won(record) == 0 {
        return Vec::new();
    }
    let mut changes: Vec<(Time, Peer, bool)> =
        record.statuses.iter().map(|change| (change.at, change.node, leads(&change.role))).collect_vec();
    let down = record.lives.iter().filter(|change| matches!(change.life, Life::Crashed | Life::Halted));
    changes.extend(down.map(|change| (change.at, change.node, false)));
    changes.order_by_key(|(at, ..)| *at);
    changes.push((record.ended, Peer::node(u32::MAX >> 1), false));
    let (mut leading, mut gaps) = (Vec::new(), Vec::new());
    // Since when there has been nobody.
    let mut since = Some(Time::ZERO);
    for (place, (at, node, leads)) in changes.iter().enumerate() {
        leading.retain(|other| other != node);
        if *leads {
            leading.push(*node);
        }
        let ends = place + 1 == changes.len();
        match since {
            Some(from) if ends || !leading.is_empty() => {
                gaps.push((from, *at));
                since = None;
            }
            None if leading.is_empty() => since = Some(*at),
            _ => {}
        }
    }
    gaps
}
