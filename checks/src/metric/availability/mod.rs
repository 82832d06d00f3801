//! Availability metrics: operation counts by outcome, and the success rate before, during and after faults.
//!
//! Submodules measure downtime, outages, recovery, leadership and operations in flight.

pub mod downtime;
pub mod in_flight;
pub(crate) mod leadership;
pub mod outage;
pub(crate) mod recovery;
mod stalls;
pub(crate) mod sustained;

use std::ops::Range;

use sim_core::records::Record;
use sim_core::records::series::EXTRA_ATTEMPTS;
use sim_core::{Entry, Time};

use crate::metric::declaration::{Kind, Quantity, Scope, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::scan::HistoryScan;
use crate::metric::services::measures_named;
use crate::metric::unfinished::Outlook;
use crate::metric::{Metrics, Phases, share_of};
use in_flight::InFlight;

const OPERATIONS: Quantity = Quantity::new(Kind::Operations, Unit::Count);
const AVAILABILITY: Quantity = Quantity::new(Kind::Availability, Unit::Share);
const BASELINE: Quantity = AVAILABILITY.within(Scope::BeforeFaults);
const ERROR_RATE: Quantity = Quantity::new(Kind::ErrorRate, Unit::Share);
const THROUGHPUT: Quantity = Quantity::new(Kind::Throughput, Unit::PerSecond);
const ATTEMPTS: Quantity = Quantity::new(Kind::Operations, Unit::Ratio);

pub(super) const METRICS: &[Declared] = &[
    OPERATIONS.neutral("operations", "operations that clients invoked"),
    OPERATIONS.more("operations_ok", "operations that succeeded"),
    OPERATIONS.less("operations_failed", "operations that certainly did not take effect"),
    OPERATIONS.less("operations_unknown", "operations that did not succeed, but may have taken effect"),
    OPERATIONS.neutral(
        "operations_in_flight",
        "operations that the end of the run cut off while a reply was still likely",
    ),
    AVAILABILITY
        .more("availability", "share of operations that succeeded, without those in flight at the end"),
    BASELINE.more("availability_before", "availability of operations invoked before the first fault"),
    AVAILABILITY.more("availability_during", "availability of operations invoked while a fault was active"),
    AVAILABILITY.more("availability_after", "availability of operations invoked after the last fault"),
    AVAILABILITY.more(
        "availability_calm",
        "availability in the quiet period, when the faults have healed and the system has settled",
    ),
    ERROR_RATE.less("error_rate", "1 − availability"),
    ERROR_RATE.less("error_rate_<part>", "error rate by time of invocation: before, during, after and calm"),
    THROUGHPUT.more(
        "throughput_per_s",
        "successful operations per second, from the start of the first clients until the last are done",
    ),
    ATTEMPTS.less(
        "attempts_per_operation",
        "mean number of attempts that clients or users sent for an operation, with retries and hedges",
    ),
];

/// Records the availability metrics and returns the number of successful operations.
pub(super) fn measure(
    record: &Record,
    phases: &Phases,
    walk: &HistoryScan,
    load: Range<Time>,
    metrics: &mut Metrics,
) -> u64 {
    let entries = &record.history.entries;
    if entries.is_empty() {
        return 0;
    }
    let [ok, failed, unknown] = walk.outcomes;
    let count = entries.len() as f64;
    let (all, ended) = (entries.len() as u64, ok + failed + unknown);
    for (name, count) in
        [("", all), ("_ok", ok), ("_failed", failed), ("_unknown", unknown), ("_in_flight", all - ended)]
    {
        metrics.insert(format!("operations{name}"), count as f64);
    }
    put(metrics, "availability", share_of(ok, ended));
    by_fault_phase(record, phases, (walk.in_flight, Outlook::AsSeen), metrics);
    let [ok_in_calm, not_ok] = walk.quiet_outcomes;
    put(metrics, "availability_calm", share_of(ok_in_calm, ok_in_calm + not_ok));
    // Extend the load period to the last success, up to `stop_at`, because a burst of requests may complete long after
    // it was sent.
    let last_success =
        walk.successes().iter().map(|done| done.invoked + done.latency).max().unwrap_or(Time::ZERO);
    let load_seconds =
        load.end.max(last_success.min(phases.stop_at)).min(record.ended).since(load.start).as_secs_f64();
    if load_seconds > 0.0 {
        metrics.insert("throughput_per_s".into(), ok as f64 / load_seconds);
    }
    let extra: i64 = measures_named(record, EXTRA_ATTEMPTS).iter().map(|sample| sample.value).sum();
    metrics
        .insert("attempts_per_operation".into(), walk.attempts.saturating_add_signed(extra) as f64 / count);
    ok
}

/// Records the availabilities of an overloaded run if its queued operations succeed.
pub(super) fn upper_bounds(record: &Record, phases: &Phases, in_flight: InFlight, bounds: &mut Metrics) {
    let (entries, outlook) = (record.history.entries.iter(), Outlook::DoneLate);
    put(bounds, "availability", in_flight.share_ok(entries.clone(), outlook));
    by_fault_phase(record, phases, (in_flight, outlook), bounds);
    let calm = entries.filter(|entry| (phases.calm_from..phases.stop_at).contains(&entry.invoked));
    put(bounds, "availability_calm", in_flight.share_ok(calm, outlook));
}

fn put(metrics: &mut Metrics, name: &str, share: Option<f64>) {
    metrics.extend(share.map(|share| (name.to_string(), share)));
}

fn by_fault_phase(
    record: &Record,
    phases: &Phases,
    (in_flight, outlook): (InFlight, Outlook),
    metrics: &mut Metrics,
) {
    let faulty = faulty_spans(record, phases);
    let (Some((first, _)), Some(last)) = (faulty.first(), faulty.iter().map(|span| span.1).max()) else {
        return;
    };
    let during = |entry: &&Entry| {
        // The intervals are sorted and disjoint, so only the last one that starts by the invocation can contain it.
        let next = faulty.partition_point(|(from, _)| *from <= entry.invoked);
        next > 0 && entry.invoked < faulty[next - 1].1
    };
    let entries = || record.history.entries.iter();
    let before = entries().filter(|entry| entry.invoked < *first);
    put(metrics, "availability_before", in_flight.share_ok(before, outlook));
    put(metrics, "availability_during", in_flight.share_ok(entries().filter(during), outlook));
    let after = entries().filter(|entry| entry.invoked >= last);
    put(metrics, "availability_after", in_flight.share_ok(after, outlook));
}

/// Returns the sorted, merged intervals during which at least one fault was active.
pub(super) fn faulty_spans(record: &Record, phases: &Phases) -> Vec<(Time, Time)> {
    let mut spans: Vec<(Time, Time)> = Vec::new();
    for fault in record.effective_faults() {
        // An instantaneous fault ends when it is injected. A fault with no end lasts until the heal phase.
        let until = fault.until.unwrap_or(phases.heal_at.min(record.ended)).max(fault.at);
        match spans.last_mut() {
            Some(last) if fault.at <= last.1 => last.1 = last.1.max(until),
            _ => spans.push((fault.at, until)),
        }
    }
    spans
}
