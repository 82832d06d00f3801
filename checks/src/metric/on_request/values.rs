//! Computes a selection's figure from the history, or from the counters of a service or an edge.

use std::ops::Range;

use sim_core::records::Record;
use sim_core::records::series::{EXTRA_ATTEMPTS, Series};
use sim_core::{Call, Entry, SimDuration, Time};

use super::{Figure, Phase, Selection, Statistic};
use crate::metric::Phases;
use crate::metric::availability::downtime::{Downtime, Timeline};
use crate::metric::availability::faulty_spans;
use crate::metric::availability::in_flight::InFlight;
use crate::metric::latency::mean_ms;
use crate::metric::phases::fault_phases;
use crate::metric::scan::kind;
use crate::metric::services::measures_named;
use crate::metric::services::service_of;
use crate::metric::unfinished::{Outlook, as_ms};
use crate::stats::summary::select_percentile;

/// Returns the value, and the value if all unfinished work succeeds arbitrarily late.
pub(super) fn of(
    selection: &Selection,
    record: &Record,
    phases: &Phases,
    load: &Range<Time>,
) -> Option<(f64, f64)> {
    let load = load.start..load.end.min(record.ended);
    let all = operations(record, selection.whom.as_deref());
    // The history of a graph does not show the attempts of its policies.
    if all.is_empty() || selection.figure == Figure::Retries && is_graph(record) {
        return of_counters(selection, record, &load).map(|value| (value, value));
    }
    let spans = spans(selection, record, phases)?;
    let is_within = |at: Time| spans.iter().any(|span| span.contains(&at));
    let entries = || all.iter().copied().filter(|entry| is_within(entry.invoked));
    let in_flight = InFlight::of(record);
    let value = |outlook| match &selection.figure {
        Figure::Latency(statistic) => {
            all.iter().find(|entry| entry.is_ok())?;
            let latencies = entries().filter_map(|entry| in_flight.latency(entry, outlook));
            summary(statistic, latencies.map(|latency| latency.0).collect())
        }
        Figure::Availability => in_flight.share_ok(entries(), outlook),
        Figure::ErrorRate => Some(1.0 - in_flight.share_ok(entries(), Outlook::AsSeen)?),
        Figure::Errors => {
            Some(entries().filter(|entry| !entry.is_ok() && !in_flight.contains(entry)).count() as f64)
        }
        Figure::Retries => Some(entries().map(|entry| f64::from(entry.attempts.saturating_sub(1))).sum()),
        Figure::Throughput => throughput(&all, &spans, &load),
        Figure::Downtime => None,
    };
    value(Outlook::AsSeen).zip(value(Outlook::DoneLate))
}

/// Returns the outage that a metric with this name measures.
pub(crate) fn downtime(name: &str, record: &Record, phases: &Phases) -> Option<Downtime> {
    let Selection { figure: Figure::Downtime, whom, when: None } = Selection::parse(name)? else {
        return None;
    };
    let timeline = Timeline::new(record, phases.stop_at, InFlight::of(record));
    timeline.downtime_by_kind(&operations(record, whom.as_deref()))
}

/// Returns the operations of a kind, a client or an entry point. Without any, a service's name stands for all its routes,
/// and `write` for all updates.
fn operations<'r>(record: &'r Record, whom: Option<&str>) -> Vec<&'r Entry> {
    let entries = &record.history.entries;
    let Some(whom) = whom else { return entries.iter().collect() };
    let client = record.clients.iter().position(|client| client == whom);
    let is_named = |entry: &&Entry| {
        let call = &entry.operation.call;
        record.methods.name_of(call) == Some(whom)
            || kind(call) == whom
            || client.is_some_and(|client| entry.process as usize % record.clients.len() == client)
    };
    let is_covered = |entry: &&Entry| match &entry.operation.call {
        call @ Call::Invoke { .. } => {
            record.methods.name_of(call).and_then(|name| name.split('/').next()) == Some(whom)
        }
        call => whom == "write" && !call.is_read_only(),
    };
    let named: Vec<&Entry> = entries.iter().filter(is_named).collect();
    if named.is_empty() { entries.iter().filter(is_covered).collect() } else { named }
}

/// Returns the times that a phase covers. As in the routine metrics, `during` includes the gaps between faults only for
/// a latency.
fn spans(selection: &Selection, record: &Record, phases: &Phases) -> Option<Vec<Range<Time>>> {
    let one = |from, until| Some(Vec::from([from..until]));
    let phase = match selection.when {
        None => return one(Time::ZERO, Time::NEVER),
        Some(Phase::Calm) => return one(phases.calm_from, phases.stop_at),
        Some(phase) => phase,
    };
    if matches!(selection.figure, Figure::Latency(_)) {
        let (_, from, until) = fault_phases(record).into_iter().find(|(word, ..)| *word == phase.word())?;
        return one(from, until);
    }
    let faulty = faulty_spans(record, phases);
    let (first, last) = (faulty.first()?.0, faulty.last()?.1);
    match phase {
        Phase::Before => one(Time::ZERO, first),
        Phase::During => Some(faulty.into_iter().map(|(from, until)| from..until).collect()),
        Phase::After | Phase::Calm => one(last, Time::NEVER),
    }
}

fn summary(statistic: &Statistic, mut latencies: Vec<u64>) -> Option<f64> {
    match statistic.share() {
        Some(share) => select_percentile(&mut latencies, share).map(|ns| as_ms(SimDuration(ns))),
        None => (!latencies.is_empty()).then(|| mean_ms(&latencies)),
    }
}

/// Returns the rate at which operations completed with success, in the part of `spans` that has load.
fn throughput(entries: &[&Entry], spans: &[Range<Time>], load: &Range<Time>) -> Option<f64> {
    let (mut successes, mut seconds) = (0, 0.0);
    for span in spans {
        let span = span.start.max(load.start)..span.end.min(load.end);
        if !span.is_empty() {
            successes +=
                entries.iter().filter(|entry| entry.is_ok() && span.contains(&entry.completed)).count();
            seconds += span.end.since(span.start).as_secs_f64();
        }
    }
    (seconds > 0.0).then(|| successes as f64 / seconds)
}

fn edges(record: &Record) -> impl Iterator<Item = &str> {
    record.measures.keys().filter_map(|name| Series::Calls.subject_in(name))
}

fn is_graph(record: &Record) -> bool {
    record.measures.contains_key(EXTRA_ATTEMPTS) || edges(record).next().is_some()
}

/// Returns the figure of a service or an edge. Their counters cover windows, so they have neither latencies nor phases.
fn of_counters(selection: &Selection, record: &Record, load: &Range<Time>) -> Option<f64> {
    if selection.when.is_some() {
        return None;
    }
    let whom = selection.whom.as_deref();
    let sum = |name: &str, service: Option<&str>| -> f64 {
        let samples = measures_named(record, name).iter();
        let own =
            samples.filter(|sample| service.is_none_or(|service| service_of(record, sample.node) == service));
        own.map(|sample| sample.value).sum::<i64>() as f64
    };
    let of_edge = |series: Series, edge: &str| sum(&series.of(edge), None);
    if selection.figure == Figure::Retries {
        // A call that a policy rejects has no attempt.
        let retries = |edge| (of_edge(Series::Attempts, edge) - of_edge(Series::Calls, edge)).max(0.0);
        let own = edges(record).filter(|edge| whom.is_none_or(|whom| whom == *edge));
        return own.map(retries).reduce(|sum, retries| sum + retries);
    }
    // A service that is down or hangs counts no error, so the count of its callers holds if it is worse.
    let callee = |edge| Series::ends_of(edge).and_then(|(_, to)| to.split('/').next());
    let own = Vec::from_iter(edges(record).filter(|edge| Some(*edge) == whom || callee(*edge) == whom));
    let total = |series| own.iter().map(|edge| of_edge(series, edge)).sum::<f64>();
    let share = |(calls, errors): &(f64, f64)| if *calls > 0.0 { errors / calls } else { -1.0 };
    let (of_callers, served) = (
        (total(Series::Calls), total(Series::Failures)),
        (sum("requests", Some(whom?)), sum("errors", whom)),
    );
    let (calls, errors) = if share(&of_callers) > share(&served) { of_callers } else { served };
    let value = match selection.figure {
        Figure::Availability => 1.0 - errors / calls,
        Figure::ErrorRate => errors / calls,
        Figure::Errors => errors,
        Figure::Throughput => (calls - errors) / load.end.since(load.start).as_secs_f64(),
        Figure::Latency(_) | Figure::Retries | Figure::Downtime => return None,
    };
    (calls > 0.0 && value.is_finite()).then_some(value)
}
