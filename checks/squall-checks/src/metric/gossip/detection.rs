//! Failure-detector metrics: false suspicions (Chen, Toueg & Aguilera 2002, §2.2), and crash detection and
//! dissemination times (Das et al. 2002, §3.1).
//!
//! The inputs are measures whose value is another node's index: `watches` (monitoring starts; -1 means all other
//! nodes), `suspected`, `trusted` (suspicion ends), `declared_dead`, and `unanswered` (paired with `unanswered_for_ns`,
//! the age of that probe). The record's process events say whether a node was really up. A paused or slow node counts
//! as up.
//!
//! Averaging only the complete gaps between mistakes would drop the long gaps that the end of the run truncates. So
//! these three metrics are ratios of totals, over the time that both watcher and watched node are up:
//!
//! - Recurrence is the observed time divided by the number of mistakes.
//! - Duration is the time spent mistaken divided by the number of mistakes. A mistake still open at the end counts up
//!   to the end.
//! - Accuracy is the share of the observed time in which the watched node is trusted.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::__private::{FxIndexSet, ProcessEvent, Record};
use sim_core::{Measure, Time};

use crate::metric::{MetricDescriptor, Metrics};

pub(crate) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::less("mistakes", "detectors: false suspicions of live nodes"),
    MetricDescriptor::neutral(
        "watched_ms",
        "detectors: total observation time over all pairs of watcher and watched node, both up",
    ),
    MetricDescriptor::neutral(
        "mistake_recurrence_ms",
        "detectors: observation time per false suspicion; absent if there were none",
    ),
    MetricDescriptor::less(
        "mistake_duration_ms",
        "detectors: mean duration of a false suspicion; the end of the run truncates open ones",
    ),
    MetricDescriptor::more(
        "accuracy",
        "detectors: share of the observation time in which a live node is trusted",
    )
    .share(),
    MetricDescriptor::less("false_positives", "membership: declarations of death of live members"),
    MetricDescriptor::less(
        "false_positives_healthy",
        "membership: false positives about members that no fault targeted",
    ),
    MetricDescriptor::less(
        "false_positive_members",
        "membership: number of members with such a false positive",
    ),
    MetricDescriptor::neutral(
        "first_probe_ms",
        "membership: mean time from a crash to the first probe of the crashed node",
    ),
    MetricDescriptor::less("first_suspicion_ms", "mean time from a crash to the first suspicion"),
    MetricDescriptor::neutral(
        "last_suspicion_ms",
        "mean time from a crash until the last watcher suspects the node",
    ),
    MetricDescriptor::less(
        "detection_ms",
        "membership: mean time from a crash to the first declaration of death",
    ),
    MetricDescriptor::less(
        "dissemination_ms",
        "membership: mean time from the first declaration of death to the last",
    ),
    MetricDescriptor::neutral(
        "disseminated",
        "membership: share of the other nodes that declared the crashed node dead",
    )
    .share(),
];

/// Downtime intervals in time order, keyed by node index. Nodes that never went down are absent.
pub(crate) type Outages = BTreeMap<i64, Vec<(Time, Time)>>;

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    let outages = outages(record);
    mistakes(record, &outages, metrics);
    declarations(record, &outages, metrics);
    detections(record, &outages, metrics);
}

fn list<'a>(record: &'a Record, name: &str) -> &'a [Measure] {
    record.measures.get(name).map_or(&[], Vec::as_slice)
}

pub(crate) fn outages(record: &Record) -> Outages {
    let mut outages = Outages::new();
    for change in &record.lives {
        let of = i64::from(change.node.raw());
        match change.life {
            ProcessEvent::Crashed | ProcessEvent::Halted => {
                outages.entry(of).or_default().push((change.at, Time::NEVER))
            }
            ProcessEvent::Up => {
                if let Some(last) = outages.get_mut(&of).and_then(|list| list.last_mut()) {
                    last.1 = change.at;
                }
            }
            ProcessEvent::Paused | ProcessEvent::Resumed => {}
        }
    }
    outages
}

fn is_up(outages: &Outages, node: i64, at: Time) -> bool {
    outages.get(&node).is_none_or(|list| !list.iter().any(|(from, until)| (*from..*until).contains(&at)))
}

/// Returns the total overlap of `outages` with the interval from `from` to `until`, in nanoseconds.
fn downtime_between(outages: Option<&Vec<(Time, Time)>>, from: Time, until: Time) -> u128 {
    let common =
        |(down, up): &(Time, Time)| u128::from((*up).min(until).0.saturating_sub((*down).max(from).0));
    outages.into_iter().flatten().map(common).sum()
}

/// Returns the time of the node's next crash after `after`, or the end of the run.
fn next_crash_or_end(record: &Record, outages: &Outages, node: u32, after: Time) -> Time {
    let downs = outages.get(&i64::from(node)).into_iter().flatten().map(|(down, _)| *down);
    downs.filter(|down| *down > after).min().unwrap_or(record.ended).min(record.ended)
}

/// Returns the total time that live nodes monitored live nodes, in nanoseconds summed over all pairs. Returns `None` if
/// no node recorded `watches`.
fn observed_ns(record: &Record, outages: &Outages) -> Option<u128> {
    let begun = record.measures.get("watches")?;
    let mut total = 0;
    for watch in begun {
        let until = next_crash_or_end(record, outages, watch.node.raw(), watch.at);
        let length = u128::from(until.since(watch.at).0);
        total += match watch.value {
            -1 => {
                let others = u128::from(record.node_count.saturating_sub(1));
                let me = i64::from(watch.node.raw());
                let down = outages.iter().filter(|(node, _)| **node != me);
                let down: u128 = down.map(|(_, spans)| downtime_between(Some(spans), watch.at, until)).sum();
                (others * length).saturating_sub(down)
            }
            node => length - downtime_between(outages.get(&node), watch.at, until),
        };
    }
    Some(total)
}

/// An interval in which one node suspected another of having failed, rightly or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Suspicion {
    /// Index of the suspecting node.
    pub by: u32,
    /// Index of the suspected node.
    pub of: i64,
    /// Start of the suspicion.
    pub from: Time,
    /// End of the suspicion: the watcher trusts the node again, the watcher crashes, or the run ends.
    pub until: Time,
}

/// Returns all suspicions of a run, sorted by watcher and then by suspect.
#[must_use]
pub fn suspicions(record: &Record) -> Vec<Suspicion> {
    let outages = &outages(record);
    let mut transitions: Vec<((u32, i64), Time, bool)> = Vec::new();
    for (name, suspects) in [("suspected", true), ("trusted", false)] {
        let of_measure = |measure: &Measure| ((measure.node.raw(), measure.value), measure.at, suspects);
        transitions.extend(list(record, name).iter().map(of_measure));
    }
    transitions.sort_by_key(|(pair, at, _)| (*pair, *at));
    let mut found = Vec::new();
    for (index, &((by, of), from, _)) in
        transitions.iter().enumerate().filter(|(_, (.., suspects))| *suspects)
    {
        let next = transitions.get(index + 1).filter(|(pair, ..)| *pair == (by, of));
        let next = next.map_or(Time::NEVER, |(_, at, _)| *at);
        found.push(Suspicion { by, of, from, until: next.min(next_crash_or_end(record, outages, by, from)) });
    }
    found
}

fn mistakes(record: &Record, outages: &Outages, metrics: &mut Metrics) {
    let Some(watched) = observed_ns(record, outages).filter(|watched| *watched > 0) else { return };
    // A suspicion is a mistake if the suspected node was up when the suspicion began. The mistake ends early if that
    // node goes down.
    let (mut mistakes, mut mistaken, mut wrong) = (0_u64, 0, 0);
    for suspicion in suspicions(record) {
        let of = outages.get(&suspicion.of);
        let length = u128::from(suspicion.until.since(suspicion.from).0);
        wrong += length - downtime_between(of, suspicion.from, suspicion.until);
        if is_up(outages, suspicion.of, suspicion.from) {
            mistakes += 1;
            let down = of.into_iter().flatten().map(|(down, _)| *down).find(|down| *down >= suspicion.from);
            mistaken += u128::from(down.unwrap_or(Time::NEVER).min(suspicion.until).since(suspicion.from).0);
        }
    }
    let mut put = |name: &str, value: f64| {
        metrics.insert(name.into(), value);
    };
    put("mistakes", mistakes as f64);
    put("watched_ms", watched as f64 / 1e6);
    if mistakes > 0 {
        put("mistake_duration_ms", mistaken as f64 / mistakes as f64 / 1e6);
        put("mistake_recurrence_ms", watched as f64 / mistakes as f64 / 1e6);
    }
    put("accuracy", 1.0 - wrong as f64 / watched as f64);
}

/// Records the false-positive metrics: live members that were declared dead.
fn declarations(record: &Record, outages: &Outages, metrics: &mut Metrics) {
    if list(record, "unanswered").is_empty() && list(record, "declared_dead").is_empty() {
        return;
    }
    let was_targeted = |node: i64| {
        let mut targets = record.faults.iter().flat_map(|fault| &fault.targets);
        targets.any(|peer| !peer.is_client() && i64::from(peer.raw()) == node)
    };
    let wrong: Vec<&Measure> =
        list(record, "declared_dead").iter().filter(|m| is_up(outages, m.value, m.at)).collect();
    metrics.insert("false_positives".into(), wrong.len() as f64);
    let healthy: Vec<&&Measure> = wrong.iter().filter(|measure| !was_targeted(measure.value)).collect();
    metrics.insert("false_positives_healthy".into(), healthy.len() as f64);
    let members: BTreeSet<i64> = healthy.iter().map(|measure| measure.value).collect();
    metrics.insert("false_positive_members".into(), members.len() as f64);
}

/// Records the mean times from a crash to the first probe, the first and last suspicion, and the first declaration of
/// death. Also records how fast and how far that declaration spread.
fn detections(record: &Record, outages: &Outages, metrics: &mut Metrics) {
    let mut found: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
    for (node, spans) in outages {
        for (from, until) in spans {
            // Use each watcher's first suspicion that is not retracted later. A heartbeat sent before the crash can
            // still arrive and end a suspicion.
            let is_about = |m: &&Measure| m.value == *node && (*from..*until).contains(&m.at);
            let trusted: BTreeMap<_, _> =
                list(record, "trusted").iter().filter(is_about).map(|m| (m.node, m.at)).collect();
            let during = |name: &str| {
                let mut seen = FxIndexSet::default();
                let is_final =
                    |m: &&Measure| name != "suspected" || trusted.get(&m.node).is_none_or(|at| *at <= m.at);
                let about = list(record, name).iter().filter(is_about).filter(is_final);
                about.filter(|m| seen.insert(m.node)).map(|m| m.at).collect::<Vec<Time>>()
            };
            let mut put = |name: &'static str, at: Option<Time>, since: Time| {
                if let Some(at) = at {
                    found.entry(name).or_default().push(at.since(since).as_ms_f64());
                }
            };
            put("first_probe_ms", first_probe(record, *node, *from, *until), *from);
            let suspected = during("suspected");
            put("first_suspicion_ms", suspected.first().copied(), *from);
            put("last_suspicion_ms", suspected.last().copied(), *from);
            let declared = during("declared_dead");
            put("detection_ms", declared.first().copied(), *from);
            if let (Some(first), Some(last)) = (declared.first(), declared.last()) {
                put("dissemination_ms", Some(*last), *first);
                let others = f64::from(record.node_count.saturating_sub(1).max(1));
                found.entry("disseminated").or_default().push(declared.len() as f64 / others);
            }
        }
    }
    for (name, values) in found {
        metrics.insert(name.into(), values.iter().sum::<f64>() / values.len() as f64);
    }
}

/// Returns the start of the first unanswered probe of `node` that began between `from` and `until`. The start is
/// computed from the probe's age, which a prober with a fast clock overstates.
fn first_probe(record: &Record, node: i64, from: Time, until: Time) -> Option<Time> {
    let pairs = list(record, "unanswered").iter().zip(list(record, "unanswered_for_ns"));
    let begun = pairs
        .filter(|(about, _)| about.value == node)
        .map(|(about, ago)| Time(about.at.0.saturating_sub(ago.value.max(0) as u64)));
    begun.filter(|at| (from..until).contains(at)).min()
}

#[cfg(test)]
mod tests {
    use sim_core::__private::{ProcessChange, ProcessEvent, Record};
    use sim_core::{Measure, Peer, SimDuration, Time};

    use super::measure;
    use crate::metric::Metrics;

    fn at(s: u64) -> Time {
        Time::ZERO + SimDuration::secs(s)
    }

    /// Checks the metrics of a 100 s run with three nodes. `measured` lists (measure, second, observer, subject); `lives`
    /// lists (second, node, is up).
    fn check(
        measured: &[(&str, u64, u32, i64)],
        lives: &[(u64, u32, bool)],
        expected: &[(&str, Option<f64>)],
    ) {
        let mut record = Record::default();
        record.ended = at(100);
        record.node_count = 3;
        for &(name, s, who, value) in measured {
            let measured = Measure { at: at(s), node: Peer::node(who), value };
            record.measures.entry(name.into()).or_default().push(measured);
        }
        for &(s, who, up) in lives {
            let life = if up { ProcessEvent::Up } else { ProcessEvent::Crashed };
            record.lives.push(ProcessChange { at: at(s), node: Peer::node(who), life });
        }
        let mut metrics = Metrics::new();
        measure(&record, &mut metrics);
        for (name, value) in expected {
            let found = metrics.get(*name).copied();
            let equal = match (found, value) {
                (Some(found), Some(value)) => (found - value).abs() < 1e-9,
                (found, value) => found == *value,
            };
            assert!(equal, "{name}: expected {value:?}, found {found:?}");
        }
    }

    #[test]
    fn one_mistake_has_a_recurrence_and_none_is_an_accuracy_of_one() {
        let quiet = [("watches", 0, 0, 1)];
        check(
            &quiet,
            &[],
            &[("accuracy", Some(1.0)), ("mistakes", Some(0.0)), ("mistake_recurrence_ms", None)],
        );
        // One of two pairs has a 4 s false suspicion, in 200 s of monitoring in total.
        let measures =
            [("watches", 0, 0, 1), ("watches", 0, 1, 2), ("suspected", 10, 0, 1), ("trusted", 14, 0, 1)];
        check(
            &measures,
            &[],
            &[
                ("mistake_recurrence_ms", Some(200_000.0)),
                ("mistake_duration_ms", Some(4_000.0)),
                ("accuracy", Some(0.98)),
            ],
        );
    }

    #[test]
    fn what_the_end_cuts_counts_with_what_was_seen_of_it() {
        let measures = [("watches", 0, 0, 1), ("suspected", 90, 0, 1)];
        check(&measures, &[], &[("mistake_duration_ms", Some(10_000.0)), ("accuracy", Some(0.9))]);
        // A crash of the observer ends its monitoring and its false suspicions. A crash of the subject makes the
        // suspicion correct.
        let measures = [("watches", 0, 0, 1), ("suspected", 20, 0, 1)];
        check(&measures, &[(40, 0, false)], &[("watched_ms", Some(40_000.0)), ("accuracy", Some(0.5))]);
        check(&measures, &[(30, 1, false)], &[("watched_ms", Some(30_000.0)), ("mistakes", Some(1.0))]);
    }

    #[test]
    fn a_suspicion_of_the_dead_is_no_mistake_but_keeping_it_is_wrong() {
        let measures = [("watches", 0, 0, -1), ("suspected", 25, 0, 1), ("trusted", 60, 0, 1)];
        let lives = [(20, 1, false), (50, 1, true)];
        // Node 1 was up for 70 s, node 2 for 100; from 50 to 60 s a live node was suspected.
        let expected = [
            ("watched_ms", Some(170_000.0)),
            ("mistakes", Some(0.0)),
            ("accuracy", Some(1.0 - 10.0 / 170.0)),
        ];
        check(&measures, &lives, &expected);
    }

    #[test]
    fn a_probe_measured_by_a_fast_clock_began_no_earlier_than_the_run() {
        let measures =
            [("watches", 0, 0, -1), ("unanswered", 2, 0, 1), ("unanswered_for_ns", 2, 0, 3_000_000_000)];
        check(&measures, &[(0, 1, false)], &[("first_probe_ms", Some(0.0))]);
    }
}
