//! Properties of a finished run that are no consistency model: availability, liveness, recovery, latency, marks.
//!
//! Each answers with a verdict and one line that gives the figure it stands on.

use sim_core::history::Entry;
use sim_core::lists::CollectVec as _;
use sim_core::number::percent_trimmed;
use sim_core::record::Record;
use sim_core::time::{Span, Time};

use crate::in_flight::InFlight;
use crate::metrics::{Metrics, Phases, elections_won, share_ok, sustained_recovery};
use crate::statistics::summary::percentile;
use crate::verdict::{Verdict, fail, unknown};

pub use crate::verdict::Judged;

/// A share in per cent, with as many decimals as tell it from 100%.
fn percent(share: f64) -> String {
    percent_trimmed(share, 4)
}

/// A few operations that did not end ok, where most of them follow each other, as positions in the history.
fn densest_not_ok(record: &Record, among: impl Fn(&Entry) -> bool) -> Vec<usize> {
    const STRETCH: Span = Span::secs(1);
    let (entries, in_flight) = (record.history.entries.iter().enumerate(), InFlight::of(record));
    let failed: Vec<(usize, Time)> = entries
        .filter(|(_, entry)| !entry.is_ok() && !in_flight.contains(entry) && among(entry))
        .map(|(place, entry)| (place, entry.invoked))
        .collect_vec();
    let within = |from: &usize| failed[*from..].partition_point(|(_, at)| *at < failed[*from].1 + STRETCH);
    let densest = (0..failed.len()).rev().max_by_key(within).unwrap_or(0);
    failed.into_iter().skip(densest).map(|(place, _)| place).take(10).collect_vec()
}

fn at_least(
    record: &Record,
    share: Option<f64>,
    least: f64,
    (name, when): (&str, &str),
    among: impl Fn(&Entry) -> bool,
) -> Judged {
    match share {
        None => unknown("nothing to check: no operations in the checked period"),
        Some(share) if share >= least => {
            let line =
                format!("{} of operations{when} succeeded (required: {})", percent(share), percent(least));
            with_in_flight(record, line, least, among)
        }
        Some(share) => {
            let headline = format!(
                "only {} of operations{when} succeeded (required: {})",
                percent(share),
                percent(least)
            );
            fail(name, headline + &start_up_hint(record), densest_not_ok(record, among))
        }
    }
}

/// A hint for a run in which operations failed only before the system first served any, and before any fault.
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

/// The verdict on a share that suffices without the operations in flight. If those have waited for more than a twentieth of
/// the run and could tip the verdict, the system does not keep up and the run does not tell.
fn with_in_flight(record: &Record, line: String, least: f64, among: impl Fn(&Entry) -> bool) -> Judged {
    let in_flight: Vec<&Entry> = InFlight::of(record).entries(record).filter(|entry| among(entry)).collect();
    let Some(oldest) = in_flight.first() else { return (Verdict::Pass, line) };
    let line = format!("{line}; {} still in flight at the end", in_flight.len());
    let waited = record.ended.since(oldest.invoked);
    let worst = share_ok(record.history.entries.iter().filter(|entry| among(entry))).unwrap_or(0.0);
    if waited.0 > record.ended.0 / 20 && worst < least {
        return unknown(format!("{line}, the oldest for {waited}. Raise `run.drain` to let them finish"));
    }
    (Verdict::Pass, line)
}

/// At least this share of all operations ended ok, by the run's metrics.
#[must_use]
pub fn available(record: &Record, metrics: &Metrics, least: f64) -> Judged {
    at_least(record, metrics.get("availability").copied(), least, ("unavailable", ""), |_| true)
}

/// At least this share of the operations asked in the calm part ended ok, by the run's metrics.
#[must_use]
pub fn live(record: &Record, metrics: &Metrics, phases: &Phases, least: f64) -> Judged {
    let in_calm = |entry: &Entry| (phases.calm_from..phases.stop_at).contains(&entry.invoked);
    let share = metrics.get("availability_calm").copied();
    let hangs = |entry: &Entry| {
        entry.invoked < phases.calm_from && !entry.is_ok() && entry.completed >= phases.stop_at
    };
    let hanging = densest_not_ok(record, hangs);
    if share.is_none() && !hanging.is_empty() {
        // Clients that wait for an answer ask nothing else.
        let headline = "no operation succeeded, because clients still wait for answers to earlier ones";
        return fail("not live", headline.to_string(), hanging);
    }
    at_least(record, share, least, ("not live", " in the quiet period"), in_calm)
}

/// After the end of all faults, the service is back for good within this time.
#[must_use]
pub fn recovers(record: &Record, phases: &Phases, within: Span) -> Judged {
    match sustained_recovery(record, phases) {
        Some(_) if record.effective_faults().next().is_none() => {
            (Verdict::Pass, "no fault to recover from; operations succeeded throughout".to_string())
        }
        Some(took) if took <= within => {
            (Verdict::Pass, format!("recovered {took} after the last fault (limit: {within})"))
        }
        Some(took) => {
            let headline = format!("recovered only {took} after the last fault (limit: {within})");
            fail("slow recovery", headline, densest_not_ok(record, |entry| entry.invoked >= phases.heal_at))
        }
        None if record.history.entries.iter().all(|entry| entry.invoked < phases.heal_at) => {
            unknown("nothing to check: no operations after the last fault")
        }
        None => {
            let headline = "no lasting recovery after the last fault".to_string();
            fail("no recovery", headline, densest_not_ok(record, |entry| entry.invoked >= phases.heal_at))
        }
    }
}

/// This share of the operations that ended ok took no longer than this.
#[must_use]
pub fn latency(record: &Record, share: f64, bound: Span) -> Judged {
    let ok = record.history.entries.iter().filter(|entry| entry.is_ok());
    let mut took: Vec<Span> = ok.map(|entry| entry.completed.since(entry.invoked)).collect_vec();
    took.sort_unstable();
    match percentile(&took, share) {
        None => unknown("nothing to check: no operation succeeded"),
        Some(at) if at <= bound => {
            (Verdict::Pass, format!("{} of operations took up to {at} (limit: {bound})", percent(share)))
        }
        Some(at) => {
            let headline = format!("{} of operations took up to {at} (limit: {bound})", percent(share));
            let slow = record
                .history
                .entries
                .iter()
                .enumerate()
                .filter(|(_, entry)| entry.is_ok() && entry.completed.since(entry.invoked) > bound);
            fail("slow", headline, slow.map(|(i, _)| i).take(10).collect_vec())
        }
    }
}

/// A leader or primary is elected at most this often.
#[must_use]
pub fn steady(record: &Record, most: u32) -> Judged {
    let won = elections_won(record);
    if won == 0 {
        return unknown("nothing to check: no node became leader");
    }
    let detail = format!("{won} elections won (limit: {most})");
    if won <= u64::from(most) { (Verdict::Pass, detail) } else { fail("unsteady", detail, Vec::new()) }
}

/// The mark is made at least once in this run.
#[must_use]
pub fn reaches(record: &Record, mark: &str) -> Judged {
    match record.marks.get(mark) {
        Some(count) if *count > 0 => (Verdict::Pass, format!("occurrences of \"{mark}\": {count}")),
        _ => fail("never reached", format!("\"{mark}\" never occurred in this run"), Vec::new()),
    }
}

/// The mark is made in some run. One run without it is no violation; it only proved little.
#[must_use]
pub fn sometimes(record: &Record, mark: &str) -> Judged {
    match reaches(record, mark) {
        (Verdict::Fail(_), detail) => {
            (Verdict::Unknown(format!("{detail}, so this check was never exercised")), detail)
        }
        passed => passed,
    }
}
