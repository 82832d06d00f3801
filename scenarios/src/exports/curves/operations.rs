//! Curves of the clients' operations: rates by outcome, latency percentiles and stale reads.

use checks::consistency::weak::staleness;
use checks::metric::availability::in_flight::InFlight;
use checks::stats::summary::percentile;
use sim_core::records::Record;
use sim_core::{Call, Entry, Outcome, Reason, Time, Value};

use super::{Curves, Grid, Values, mean};

/// The names of the outcomes, in the order of [`outcome_counts`].
pub(in crate::exports) const OUTCOMES: [&str; 3] = ["ok", "failed", "unknown"];

pub(super) fn add(record: &Record, grid: &Grid, curves: &mut Curves) {
    let entries = &record.history.entries;
    curves.add("offered_per_s", grid.per_second(&grid.counts(entries.iter().map(|entry| entry.invoked))));
    for (outcome, counts) in OUTCOMES.iter().zip(outcome_counts(record, grid)) {
        curves.add(&format!("{outcome}_per_s"), grid.per_second(&counts));
    }
    let succeeded = entries.iter().filter(|entry| entry.is_ok());
    let mut latencies =
        grid.group(succeeded.map(|entry| (entry.invoked, entry.completed.since(entry.invoked).0)));
    curves.add("goodput_per_s", grid.per_second(&latencies.iter().map(Vec::len).collect::<Vec<_>>()));
    latencies.iter_mut().for_each(|latencies| latencies.sort_unstable());
    for (name, share) in [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("max", 1.0)] {
        let ms = |sorted: &Vec<u64>| percentile(sorted, share).map(|ns| ns as f64 / 1e6);
        curves.add(&format!("latency_ms_{name}"), latencies.iter().map(ms).collect());
    }
    curves.add_if_any("stale_read_share", stale_reads(record, grid).unwrap_or_default());
}

/// Counts the operations of each outcome in each interval, by their completion. An operation without a completion
/// counts at its invocation, unless it was still in flight at the end.
pub(in crate::exports) fn outcome_counts(record: &Record, grid: &Grid) -> [Vec<usize>; 3] {
    let ended = InFlight::of(record).others(record);
    let at = |entry: &Entry| {
        let is_cut_off = entry.outcome == Outcome::Failed(Reason::EndOfRun);
        if entry.completed == Time::NEVER || is_cut_off { entry.invoked } else { entry.completed }
    };
    let kinds: [fn(&Entry) -> bool; 3] =
        [Entry::is_ok, Entry::is_failed, |entry| matches!(entry.outcome, Outcome::Unknown(_))];
    kinds.map(|is_meant| grid.counts(ended.clone().filter(|entry| is_meant(entry)).map(at)))
}

/// Returns the share of reads that missed a completed write, or `None` unless the history is one of registers.
fn stale_reads(record: &Record, grid: &Grid) -> Option<Values> {
    let entries = &record.history.entries;
    let mut calls = entries.iter().map(|entry| &entry.operation.call);
    let has_writes = calls.clone().any(|call| matches!(call, Call::Write(_)));
    if !has_writes
        || !calls.all(|call| matches!(call, Call::Read | Call::Write(_) | Call::Delete | Call::Cas { .. }))
    {
        return None;
    }
    let ages = staleness::measure(&record.history, &Value::Nil).ok()?;
    let reads = ages.iter().map(|age| (entries[age.entry].invoked, f64::from(age.versions > 0)));
    Some(grid.group(reads).iter().map(|stale| mean(stale)).collect())
}
