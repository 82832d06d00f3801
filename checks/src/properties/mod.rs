//! Checks on a finished run other than consistency: availability, liveness, recovery, latency and marks.
//!
//! Each check returns a verdict and a one-line explanation with the measured value.

pub mod bounds;
pub mod custom;
pub mod error_budget;
pub mod liveness;
mod recovery;

use std::cell::LazyCell;

use sim_core::records::Record;
use sim_core::types::number::percent_trimmed;
use sim_core::{Entry, SimDuration, Time};

use crate::metric::availability::in_flight::InFlight;
use crate::metric::unfinished::Outlook;
use crate::metric::{Metrics, Phases, elections_won, share_ok};
use crate::stats::summary::select_percentile;
use crate::verdict::{Verdict, fail, nothing_to_check, unknown};

pub use crate::verdict::DetailedVerdict;
pub use recovery::recovers;

/// The most decimals of a percentage in a verdict.
const DECIMALS_MAX: usize = 4;

/// Returns the verdict of a check whose result depends on how unfinished work ends.
fn depends_on_unfinished(line: &str) -> DetailedVerdict {
    unknown(format!("{line}, but unfinished work could change that. If it can finish, raise `run.drain`"))
}

/// Returns the history indexes of up to 10 unsuccessful operations, starting at the one-second interval with the most
/// failures.
fn densest_not_ok(record: &Record, among: impl Fn(&Entry) -> bool) -> Vec<usize> {
    const STRETCH: SimDuration = SimDuration::secs(1);
    let (entries, in_flight) =
        (record.history.entries.iter().enumerate(), LazyCell::new(|| InFlight::of(record)));
    let failed: Vec<(usize, Time)> = entries
        .filter(|(_, entry)| !entry.is_ok() && among(entry) && !in_flight.contains(entry))
        .map(|(index, entry)| (index, entry.invoked))
        .collect();
    let within = |from: &usize| failed[*from..].partition_point(|(_, at)| *at < failed[*from].1 + STRETCH);
    let densest = (0..failed.len()).rev().max_by_key(within).unwrap_or(0);
    failed.into_iter().skip(densest).map(|(index, _)| index).take(10).collect()
}

fn check_success_rate(
    record: &Record,
    share: Option<f64>,
    min_share: f64,
    (name, when): (&str, &str),
    among: impl Fn(&Entry) -> bool,
) -> DetailedVerdict {
    match share {
        None => unknown(nothing_to_check("no operations in the checked period")),
        Some(share) if share >= min_share => {
            let line = format!(
                "{} of operations{when} succeeded (required: {})",
                percent_trimmed(share, DECIMALS_MAX),
                percent_trimmed(min_share, DECIMALS_MAX)
            );
            with_in_flight(record, line, min_share, among)
        }
        Some(share) => {
            let headline = format!(
                "only {} of operations{when} succeeded (required: {})",
                percent_trimmed(share, DECIMALS_MAX),
                percent_trimmed(min_share, DECIMALS_MAX)
            );
            fail(name, headline + &start_up_hint(record), densest_not_ok(record, among))
        }
    }
}

/// Returns a hint to start the clients later if all failures precede the first success and the first fault. Otherwise
/// returns an empty string.
fn start_up_hint(record: &Record) -> String {
    let entries = || InFlight::of(record).others(record);
    let Some(ready) = entries().filter(|entry| entry.is_ok()).map(|entry| entry.completed).min() else {
        return String::new();
    };
    let is_start_up = entries().all(|entry| entry.is_ok() || entry.invoked < ready)
        && record.effective_faults().all(|fault| fault.at > ready);
    if !is_start_up {
        return String::new();
    }
    format!(
        "; all failures are from the start-up, before {:.3} s: give the clients a later `start`",
        ready.as_secs_f64()
    )
}

/// Returns the verdict for a success rate that passes when in-flight operations are ignored. The verdict is unknown if
/// counting them as failures would fail the check and the oldest has waited for over 5% of the run. Such a wait means
/// that the system is falling behind.
fn with_in_flight(
    record: &Record,
    line: String,
    min_share: f64,
    among: impl Fn(&Entry) -> bool,
) -> DetailedVerdict {
    let in_flight: Vec<&Entry> = InFlight::of(record).entries(record).filter(|entry| among(entry)).collect();
    let Some(oldest) = in_flight.first() else { return (Verdict::Pass, line) };
    let line = format!("{line}; {} still in flight at the end", in_flight.len());
    let waited = record.ended.since(oldest.invoked);
    let worst = share_ok(record.history.entries.iter().filter(|entry| among(entry))).unwrap_or(0.0);
    if waited.0 > record.ended.0 / 20 && worst < min_share {
        return unknown(format!("{line}, the oldest for {waited}. Raise `run.drain` to let them finish"));
    }
    (Verdict::Pass, line)
}

/// Checks that at least the given share of all operations succeeded.
#[must_use]
pub fn available(record: &Record, metrics: &Metrics, min_share: f64) -> DetailedVerdict {
    check_success_rate(record, metrics.get("availability").copied(), min_share, ("unavailable", ""), |_| true)
}

/// Checks that at least the given share of the operations invoked in the quiet period succeeded.
#[must_use]
pub fn live(record: &Record, metrics: &Metrics, phases: &Phases, min_share: f64) -> DetailedVerdict {
    let in_calm = |entry: &Entry| (phases.calm_from..phases.stop_at).contains(&entry.invoked);
    let share = metrics.get("availability_calm").copied();
    let hangs = |entry: &Entry| {
        entry.invoked < phases.calm_from && !entry.is_ok() && entry.completed >= phases.stop_at
    };
    let hanging = densest_not_ok(record, hangs);
    if share.is_none() && !hanging.is_empty() {
        // A client that is waiting for a reply sends no new requests.
        let headline =
            "no operation succeeded, because clients are still waiting for replies to earlier requests";
        return fail("not live", headline.to_string(), hanging);
    }
    check_success_rate(record, share, min_share, ("not live", " in the quiet period"), in_calm)
}

/// Checks that the fraction `share` of the successful and the unfinished operations took at most `bound`.
#[must_use]
pub fn latency(record: &Record, share: f64, bound: SimDuration) -> DetailedVerdict {
    let (entries, in_flight) = (&record.history.entries, InFlight::of(record));
    let percentile = |outlook| {
        let mut took: Vec<_> = entries.iter().filter_map(|entry| in_flight.latency(entry, outlook)).collect();
        select_percentile(&mut took, share)
    };
    match percentile(Outlook::AsSeen).filter(|_| entries.iter().any(Entry::is_ok)) {
        None => unknown(nothing_to_check("no operation succeeded")),
        Some(at) if at <= bound => {
            let line = format!(
                "{} of operations took up to {at} (limit: {bound})",
                percent_trimmed(share, DECIMALS_MAX)
            );
            if percentile(Outlook::DoneLate) <= Some(bound) {
                (Verdict::Pass, line)
            } else {
                depends_on_unfinished(&line)
            }
        }
        Some(at) => {
            let headline = format!(
                "{} of operations took up to {at} (limit: {bound})",
                percent_trimmed(share, DECIMALS_MAX)
            );
            let slow = record
                .history
                .entries
                .iter()
                .enumerate()
                .filter(|(_, entry)| in_flight.latency(entry, Outlook::AsSeen) > Some(bound));
            fail("slow", headline, slow.map(|(i, _)| i).take(10).collect::<Vec<_>>())
        }
    }
}

/// Checks that the number of elections won does not exceed the limit.
#[must_use]
pub fn steady(record: &Record, max_elections: u32) -> DetailedVerdict {
    let won = elections_won(record);
    if won == 0 {
        return unknown(nothing_to_check("no node became leader"));
    }
    let detail = format!("{won} elections won (limit: {max_elections})");
    if won <= u64::from(max_elections) {
        (Verdict::Pass, detail)
    } else {
        fail("unsteady", detail, Vec::new())
    }
}

/// Checks that `mark` occurred at least once in this run.
#[must_use]
pub fn reaches(record: &Record, mark: &str) -> DetailedVerdict {
    match record.marks.get(mark) {
        Some(count) if *count > 0 => (Verdict::Pass, format!("occurrences of \"{mark}\": {count}")),
        _ => fail("never reached", format!("\"{mark}\" never occurred in this run"), Vec::new()),
    }
}

/// Checks that `mark` occurs in some run. For a run without the mark, the verdict is unknown rather than a violation.
#[must_use]
pub fn sometimes(record: &Record, mark: &str) -> DetailedVerdict {
    match reaches(record, mark) {
        (Verdict::Fail(_), detail) => {
            (Verdict::Unknown(format!("{detail}, so this check was never exercised")), detail)
        }
        passed => passed,
    }
}
