//! How long the service takes to come back: from each fault's start, and from the end of all faults.

use sim_core::history::Entry;
use sim_core::lists::CollectVec as _;
use sim_core::record::Record;
use sim_core::sorted::SortedMap;
use sim_core::time::{Span, Time};
use sim_core::value::Call;

use super::About;
use crate::metrics::latency::CLIENTS_MAX;
use crate::metrics::waiting::Waiting;
use crate::metrics::walk::Done;
use crate::metrics::{Metrics, Phases, elections_won};
use crate::statistics::gaps::widest_gap;

/// What is measured here.
pub(super) const METRICS: &[About] = &[
    About::less("outage_ms_longest", "longest time in which clients waited and no operation succeeded"),
    About::less(
        "outage_client_ms_longest",
        "longest time in which a client waited and none of its reads, or none of its updates, succeeded, for up to 16 clients",
    ),
    About::less(
        "recovery_time_ms",
        "longest time in which clients waited and no write succeeded, where nodes take over from each other",
    ),
    About::less(
        "recover_injection_ms_mean",
        "mean time from the start of a fault to the first success of an operation invoked since",
    ),
    About::less(
        "recover_injection_ms_max",
        "longest time from the start of a fault to the first success of an operation invoked since",
    ),
    About::less(
        "recover_heal_ms",
        "time from the end of the last fault to the first success of an operation invoked since",
    ),
    About::less(
        "recover_sustained_ms",
        "time from the end of the last fault until at least 90% of operations succeed in every 250 ms window",
    ),
];

/// The length of a window of sustained success, and the share of operations that must end ok in each.
const WINDOW: Span = Span::ms(250);
const SUSTAINED: f64 = 0.9;

pub(super) fn measure(record: &Record, phases: &Phases, done: &[Done], metrics: &mut Metrics) {
    let all: Vec<&Entry> = record.history.entries.iter().collect_vec();
    if let Some(outage) = longest_among(record, phases, &all, done.iter().map(|one| one.completed)) {
        metrics.insert("outage_ms_longest".into(), outage.as_ms_f64());
    }
    if let Some(outage) = longest_of_a_client(record, phases) {
        metrics.insert("outage_client_ms_longest".into(), outage.as_ms_f64());
    }
    if elections_won(record) > 0
        && let Some(outage) = longest_of_writes(record, phases)
    {
        metrics.insert("recovery_time_ms".into(), outage.as_ms_f64());
    }
    if record.effective_faults().next().is_none() {
        return;
    }
    let firsts = first_success_since(record);
    let from_injection: Vec<f64> = record
        .effective_faults()
        .filter_map(|fault| {
            Some(since(&record.history.entries, &firsts, fault.at)?.since(fault.at).as_ms_f64())
        })
        .collect_vec();
    if let Some(max) = from_injection.iter().copied().reduce(f64::max) {
        let mean = from_injection.iter().sum::<f64>() / from_injection.len() as f64;
        metrics.insert("recover_injection_ms_mean".into(), mean);
        metrics.insert("recover_injection_ms_max".into(), max);
    }
    let healed = last_heal(record, phases);
    if let Some(at) = since(&record.history.entries, &firsts, healed) {
        metrics.insert("recover_heal_ms".into(), at.since(healed).as_ms_f64());
    }
    if let Some(span) = sustained_recovery(record, phases) {
        metrics.insert("recover_sustained_ms".into(), span.as_ms_f64());
    }
}

/// The longest time in which clients waited for writes and none ended ok. Of a service's calls, each may need another database.
fn longest_of_writes(record: &Record, phases: &Phases) -> Option<Span> {
    let mut kinds: SortedMap<Option<u32>, Vec<&Entry>> = SortedMap::new();
    for entry in record.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only()) {
        let method = if let Call::Invoke { method, .. } = entry.operation.call { Some(method) } else { None };
        kinds.entry(method).or_default().push(entry);
    }
    let longest = |asked: &Vec<&Entry>| {
        let mut done = asked.iter().filter(|entry| entry.is_ok()).map(|entry| entry.completed).peekable();
        done.peek()?;
        longest_among(record, phases, asked, done)
    };
    kinds.values().filter_map(longest).max()
}

/// When the last fault ended.
fn last_heal(record: &Record, phases: &Phases) -> Time {
    let ends = record.effective_faults().map(|fault| fault.until.unwrap_or(phases.heal_at).max(fault.at));
    ends.max().unwrap_or(phases.heal_at).min(phases.heal_at)
}

/// For each operation, when the first success came among it and those invoked after it.
fn first_success_since(record: &Record) -> Vec<Time> {
    let mut first = Time::NEVER;
    let mut times: Vec<Time> = record
        .history
        .entries
        .iter()
        .rev()
        .map(|entry| {
            if entry.is_ok() {
                first = first.min(entry.completed);
            }
            first
        })
        .collect_vec();
    times.reverse();
    times
}

fn since(entries: &[Entry], firsts: &[Time], at: Time) -> Option<Time> {
    let next = entries.partition_point(|entry| entry.invoked < at);
    firsts.get(next).copied().filter(|first| *first != Time::NEVER)
}

/// How long after the end of all faults the service was back for good: from then on, in every 250 ms, at least 90% of
/// the operations asked end ok. `None` if it never was, or nobody asked.
#[must_use]
pub fn sustained_recovery(record: &Record, phases: &Phases) -> Option<Span> {
    let healed = last_heal(record, phases);
    let mut windows: Vec<(u64, u64)> = Vec::new();
    for entry in record.history.entries.iter().filter(|entry| entry.invoked >= healed) {
        let index = (entry.invoked.since(healed).0 / WINDOW.0) as usize;
        if windows.len() <= index {
            windows.resize(index + 1, (0, 0));
        }
        windows[index].0 += 1;
        windows[index].1 += u64::from(entry.is_ok());
    }
    let bad = |(asked, ok): &(u64, u64)| (*ok as f64) < SUSTAINED * *asked as f64;
    let good_from = windows.iter().rposition(bad).map_or(0, |last_bad| last_bad + 1);
    (good_from < windows.len()).then(|| Span(WINDOW.0 * good_from as u64))
}

/// Until when clients waited for one of these operations: they may have stopped long before the run does.
fn asked_until(entries: &[&Entry]) -> Time {
    let known = entries.iter().filter(|entry| entry.completed != Time::NEVER);
    let last = known.map(|entry| entry.completed).max().unwrap_or(Time::ZERO);
    // One that nobody can tell the end of may have been waited for until the end, unless another was answered since.
    let answered = entries.iter().filter(|entry| entry.is_ok()).map(|entry| entry.completed).max();
    let hangs = |entry: &&Entry| entry.completed == Time::NEVER && Some(entry.invoked) > answered;
    if entries.iter().any(hangs) { Time::NEVER } else { last }
}

/// The longest outage of the reads or the updates of the client that was worst off, if there are few clients.
fn longest_of_a_client(record: &Record, phases: &Phases) -> Option<Span> {
    let clients = record.clients.len();
    if !(1..=CLIENTS_MAX).contains(&clients) {
        return None;
    }
    let mut lists: Vec<Vec<&Entry>> = vec![Vec::new(); 2 * clients];
    for entry in &record.history.entries {
        let client = entry.process as usize % clients;
        lists[2 * client + usize::from(entry.operation.call.is_read_only())].push(entry);
    }
    let longest = |asked: &Vec<&Entry>| {
        let done = asked.iter().filter(|entry| entry.is_ok()).map(|entry| entry.completed);
        longest_among(record, phases, asked, done)
    };
    lists.iter().filter_map(longest).max()
}

/// The longest time in which clients waited for these operations and none ended ok, given when those that did ended.
fn longest_among(
    record: &Record,
    phases: &Phases,
    asked: &[&Entry],
    done: impl Iterator<Item = Time>,
) -> Option<Span> {
    let first = asked.first()?.invoked;
    let until = asked_until(asked).min(phases.stop_at).min(record.ended);
    let waiting = Waiting::of(asked.iter().copied());
    let ends = done.map(|completed| waiting.clock(completed.min(until)).0).chain([waiting.clock(until).0]);
    Some(Span(widest_gap(first.0, &ends.collect_vec())))
}
