//! Failure-detector metrics: false suspicions (Chen, Toueg & Aguilera 2002, §2.2), and crash detection and
//! dissemination times (Das et al. 2002, §3.1).
//!
//! The inputs are measures whose value is another node's index: `watches` (monitoring starts; -1 means all other
//! nodes), `suspected`, `trusted` (suspicion ends), `declared_dead`, and `unanswered` (paired with `unanswered_for_ns`,
//! the age of that probe). The record's process events say whether a node was really up. A paused or slow node counts
//! as up. If the faults heal at the last instant of the run, nothing in that instant counts.
//!
//! Averaging only the complete gaps between mistakes would drop the long gaps that the end of the run truncates. So
//! these three metrics are ratios of totals, over the time that both watcher and watched node are up:
//!
//! - Recurrence is the observed time divided by the number of mistakes.
//! - Duration is the time spent mistaken divided by the number of mistakes. A mistake still open at the end counts up
//!   to the end.
//! - Accuracy is the share of the observed time in which the watched node is trusted.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::collections::FxIndexSet;
use sim_core::records::{ProcessEvent, Record};
use sim_core::{Measure, Peer, Time};

use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::spans::{Spans, has_died_out};
use crate::metric::unfinished::{Measured, is_overdue};

const MISTAKES: Quantity = Quantity::new(Kind::Mistakes, Unit::Count);
const OBSERVATION: Quantity = Quantity::new(Kind::Mistakes, Unit::Milliseconds(Unended::Impossible));
const MISTAKE_TIME: Quantity = Quantity::new(Kind::Mistakes, Unit::Milliseconds(Unended::AtAge));
const ACCURACY: Quantity = Quantity::new(Kind::Mistakes, Unit::Share);
const FALSE_POSITIVES: Quantity = Quantity::new(Kind::FalsePositives, Unit::Count);
const DISSEMINATION: Quantity =
    Quantity::new(Kind::Detection, Unit::Milliseconds(Unended::Unreached("disseminated")));
const REACH: Quantity = Quantity::new(Kind::Detection, Unit::Share);
const DETECTION: Quantity = Quantity::new(Kind::Detection, Unit::Milliseconds(Unended::AtAge));

pub(crate) const METRICS: &[Declared] = &[
    MISTAKES.less("mistakes", "detectors: false suspicions of live nodes"),
    OBSERVATION.neutral(
        "watched_ms",
        "detectors: total observation time over all pairs of watcher and watched node, both up",
    ),
    OBSERVATION.neutral(
        "mistake_recurrence_ms",
        "detectors: observation time per false suspicion; absent if there were none",
    ),
    MISTAKE_TIME.less(
        "mistake_duration_ms",
        "detectors: mean duration of a false suspicion; the end of the run truncates open ones",
    ),
    ACCURACY.more("accuracy", "detectors: share of the observation time in which a live node is trusted"),
    FALSE_POSITIVES.less(
        "false_positives",
        "declarations of death of live members; without a membership, the false suspicions",
    ),
    FALSE_POSITIVES
        .less("false_positives_healthy", "membership: false positives about members that no fault targeted"),
    FALSE_POSITIVES
        .less("false_positive_members", "membership: number of members with such a false positive"),
    DETECTION.neutral(
        "first_probe_ms",
        "membership: mean time from a crash to the first probe of the crashed node",
    ),
    DETECTION.less("first_suspicion_ms", "mean time from a crash to the first suspicion"),
    DETECTION.neutral("last_suspicion_ms", "mean time from a crash until the last watcher suspects the node"),
    DETECTION.less("detection_ms", "membership: mean time from a crash to the first declaration of death"),
    DISSEMINATION
        .less("dissemination_ms", "membership: mean time from the first declaration of death to the last"),
    REACH.neutral(
        "disseminated",
        "membership: share of the other live nodes that declared the crashed node dead",
    ),
];

/// Downtime intervals in time order, keyed by node index. Nodes that never went down are absent.
pub(crate) type Outages = BTreeMap<i64, Vec<(Time, Time)>>;

pub(crate) fn measure(record: &Record, measured: &mut Measured) {
    if ["watches", "suspected", "unanswered", "declared_dead"]
        .iter()
        .all(|name| list(record, name).is_empty())
    {
        return;
    }
    let (outages, mut suspicions) = (outages(record), suspicions(record));
    suspicions.retain(|suspicion| !is_last_heal(record, suspicion.from));
    mistakes(record, &outages, &suspicions, measured);
    declarations(record, &outages, measured);
    detections(record, &outages, &suspicions, measured);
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
            ProcessEvent::Up if change.at < record.ended => {
                if let Some(last) = outages.get_mut(&of).and_then(|list| list.last_mut()) {
                    last.1 = change.at;
                }
            }
            ProcessEvent::Up | ProcessEvent::Paused | ProcessEvent::Resumed => {}
        }
    }
    outages
}

pub(super) fn is_up(outages: &Outages, node: i64, at: Time) -> bool {
    outages.get(&node).is_none_or(|list| !list.iter().any(|(from, until)| (*from..*until).contains(&at)))
}

/// Returns whether the faults heal and the run ends at `at`.
fn is_last_heal(record: &Record, at: Time) -> bool {
    at == record.ended && record.healed == Some(at)
}

/// Returns whether an accusation of `node` at `at` is wrong. `previous` is the end of the same accuser's previous one.
///
/// The first accusation since a crash is late but right if the node has been back for less time than it was down.
fn is_wrong(outages: &Outages, node: i64, at: Time, previous: Option<Time>) -> bool {
    let crash = outages.get(&node).and_then(|spans| spans.iter().rfind(|(down, _)| *down <= at));
    crash.is_none_or(|&(down, up)| {
        up <= at && (at.since(up) >= up.since(down) || previous.is_some_and(|previous| previous >= down))
    })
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

fn mistakes(record: &Record, outages: &Outages, suspicions: &[Suspicion], measured: &mut Measured) {
    let Some(watched) = observed_ns(record, outages).filter(|watched| *watched > 0) else { return };
    // A mistake ends early if the suspected node goes down.
    let (mut mistakes, mut wrong) = (Spans::default(), 0);
    for (index, suspicion) in suspicions.iter().enumerate() {
        let of = outages.get(&suspicion.of);
        let length = u128::from(suspicion.until.since(suspicion.from).0);
        wrong += length - downtime_between(of, suspicion.from, suspicion.until);
        let previous =
            suspicions[..index].last().filter(|other| (other.by, other.of) == (suspicion.by, suspicion.of));
        if is_wrong(outages, suspicion.of, suspicion.from, previous.map(|previous| previous.until)) {
            let down = of.into_iter().flatten().map(|(down, _)| *down).find(|down| *down >= suspicion.from);
            let until = down.unwrap_or(Time::NEVER).min(suspicion.until);
            mistakes.add(until.since(suspicion.from), until < record.ended);
        }
    }
    let all = || mistakes.ended.iter().chain(&mistakes.open);
    let count = all().count() as f64;
    measured.put("mistakes", count, true);
    measured.put("watched_ms", watched as f64 / 1e6, true);
    if count > 0.0 {
        let mistaken: u128 = all().map(|span| u128::from(span.0)).sum();
        measured.put(
            "mistake_duration_ms",
            mistaken as f64 / count / 1e6,
            mistakes.overdue().next().is_none(),
        );
        measured.put("mistake_recurrence_ms", watched as f64 / count / 1e6, true);
    }
    measured.put("accuracy", 1.0 - wrong as f64 / watched as f64, true);
}

/// Returns whether the nodes run a membership protocol, and had a reason to declare a death.
fn has_membership(record: &Record) -> bool {
    !list(record, "unanswered").is_empty() || !list(record, "declared_dead").is_empty()
}

/// Records the false-positive metrics: live members that were declared dead.
fn declarations(record: &Record, outages: &Outages, measured: &mut Measured) {
    if !has_membership(record) {
        return;
    }
    let was_targeted = |node: i64| {
        let mut targets = record.faults.iter().flat_map(|fault| &fault.targets);
        targets.any(|peer| !peer.is_client() && i64::from(peer.raw()) == node)
    };
    let mut previous = BTreeMap::new();
    let is_false = |m: &&Measure| {
        !outages.contains_key(&m.value)
            || is_wrong(outages, m.value, m.at, previous.insert((m.node, m.value), m.at))
    };
    let declared = list(record, "declared_dead").iter().filter(|m| !is_last_heal(record, m.at));
    let wrong: Vec<&Measure> = declared.filter(is_false).collect();
    measured.put("false_positives", wrong.len() as f64, true);
    let healthy: Vec<&&Measure> = wrong.iter().filter(|measure| !was_targeted(measure.value)).collect();
    measured.put("false_positives_healthy", healthy.len() as f64, true);
    let members: BTreeSet<i64> = healthy.iter().map(|measure| measure.value).collect();
    measured.put("false_positive_members", members.len() as f64, true);
}

/// One outage of a node.
#[derive(Clone, Copy)]
struct Crash {
    node: i64,
    from: Time,
    until: Time,
}

impl Crash {
    /// Returns each watcher's first measure `name` about the crashed node, in order of time.
    fn noticed(self, record: &Record, name: &str) -> Vec<Measure> {
        let is_about = |m: &&Measure| {
            m.value == self.node && (self.from..self.until).contains(&m.at) && !is_last_heal(record, m.at)
        };
        // A heartbeat sent before the crash can still arrive and end a suspicion.
        let trusted: BTreeMap<_, _> =
            list(record, "trusted").iter().filter(is_about).map(|m| (m.node, m.at)).collect();
        let is_final =
            |m: &&Measure| name != "suspected" || trusted.get(&m.node).is_none_or(|at| *at <= m.at);
        let mut seen = FxIndexSet::default();
        let about = list(record, name).iter().filter(is_about).filter(is_final);
        about.filter(|m| seen.insert(m.node)).copied().collect()
    }

    /// Returns the live watchers of a node that is still down at the end of the run.
    fn watchers(self, record: &Record, outages: &Outages) -> BTreeSet<Peer> {
        let watches = list(record, "watches").iter().filter(|watch| {
            self.until == Time::NEVER
                && [-1, self.node].contains(&watch.value)
                && watch.at <= self.from
                && outages
                    .get(&i64::from(watch.node.raw()))
                    .into_iter()
                    .flatten()
                    .all(|(down, _)| *down < watch.at)
        });
        watches.map(|watch| watch.node).collect()
    }
}

/// The times and the reach of the detections of all crashes.
#[derive(Default)]
struct Detections {
    times: BTreeMap<&'static str, Spans>,
    /// For each crash that some member declared: the share of the others that did.
    shares: Vec<f64>,
    /// True if the news of a death is overdue at a live member.
    has_uninformed: bool,
}

impl Detections {
    fn add(&mut self, record: &Record, outages: &Outages, suspicions: &[Suspicion], crash: Crash) {
        let mut unaware = crash.watchers(record, outages);
        let watchers = unaware.len();
        let is_held = |own: &&Suspicion| own.of == crash.node && own.until == record.ended;
        suspicions.iter().filter(is_held).for_each(|own| _ = unaware.remove(&Peer::node(own.by)));
        let (suspected, declared) =
            (crash.noticed(record, "suspected"), crash.noticed(record, "declared_dead"));
        // A member that was declared dead before its crash needs no detection.
        let is_known =
            || list(record, "declared_dead").iter().any(|m| m.value == crash.node) && unaware.is_empty();
        let is_member =
            has_membership(record) || list(record, "watches").iter().any(|watch| watch.value == -1);
        let awaits_death = watchers > 0 && is_member && !is_known();
        let is_unsuspected = watchers > 0 && unaware.len() == watchers;
        let first = |measures: &[Measure]| measures.first().map(|measure| measure.at);
        let last_suspicion = suspected.last().map(|last| last.at).filter(|_| unaware.is_empty());
        for (name, at, is_awaited) in [
            (
                "first_probe_ms",
                first_probe(record, crash.node, crash.from, crash.until),
                awaits_death && is_unsuspected,
            ),
            ("first_suspicion_ms", first(&suspected), is_unsuspected),
            ("last_suspicion_ms", last_suspicion, !unaware.is_empty()),
            ("detection_ms", first(&declared), awaits_death),
        ] {
            if at.is_some() || is_awaited {
                self.times
                    .entry(name)
                    .or_default()
                    .add(at.unwrap_or(record.ended).since(crash.from), at.is_some());
            }
        }
        let (Some(first), Some(last)) = (declared.first(), declared.last()) else { return };
        let mut uninformed = crash.watchers(record, outages);
        declared.iter().for_each(|measure| _ = uninformed.remove(&measure.node));
        let (took, age) = (last.at.since(first.at), record.ended.since(first.at));
        let is_open = has_died_out(declared.len() as u64, uninformed.len() as u64);
        self.has_uninformed |= !is_open && !uninformed.is_empty() && is_overdue(age, took);
        self.times.entry("dissemination_ms").or_default().add(if is_open { age } else { took }, !is_open);
        // A node that is down cannot declare anything.
        let is_down =
            |spans: &[(Time, Time)]| spans.iter().any(|(from, until)| *from <= first.at && *until >= last.at);
        let has_declared = |node: i64| declared.iter().any(|measure| i64::from(measure.node.raw()) == node);
        let absent = outages
            .iter()
            .filter(|(node, spans)| **node != crash.node && is_down(spans) && !has_declared(**node));
        let others = (record.node_count as usize).saturating_sub(1 + absent.count());
        self.shares.push(declared.len() as f64 / others.max(1) as f64);
    }
}

/// Records the mean times from a crash to the first probe, the first and last suspicion, and the first declaration of
/// death. Also records how fast and how far that declaration spread. A node that restarts unnoticed counts in none.
fn detections(record: &Record, outages: &Outages, suspicions: &[Suspicion], measured: &mut Measured) {
    let mut found = Detections::default();
    for (&node, spans) in outages {
        for &(from, until) in spans {
            found.add(record, outages, suspicions, Crash { node, from, until });
        }
    }
    if let Some(detections) = found.times.get("detection_ms") {
        found.shares.resize(found.shares.len() + detections.overdue().count(), 0.0);
    }
    if !found.shares.is_empty() {
        measured.put("disseminated", found.shares.iter().sum::<f64>() / found.shares.len() as f64, true);
    }
    for (name, times) in &found.times {
        times.put_mean(name, measured);
    }
    if found.has_uninformed {
        measured.lift_bound("dissemination_ms");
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
