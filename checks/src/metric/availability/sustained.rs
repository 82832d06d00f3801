//! Finds the time from which a service works again for good, and tells its background errors from an outage.
//!
//! A window of 250 ms is bad if less than 90% of its operations succeed. At a low request rate, one error makes it so.
//! The time before the first fault gives the rate of background errors. A bad window counts only if it belongs to a
//! stretch that this rate cannot explain, by a cumulative sum (CUSUM) test.

use sim_core::records::Record;
use sim_core::{Entry, SimDuration, Time};

use crate::metric::availability::in_flight::InFlight;
use crate::stats::summary::wilson;

pub(crate) const WINDOW: SimDuration = SimDuration::ms(250);
/// The share of a window's operations that may fail.
const FAILURES_MAX: f64 = 0.1;
/// The probability with which one test may take background errors for an outage.
const FALSE_ALARM: f64 = 0.001;
/// Number of operations before the first fault from which they say something about background errors.
const BACKGROUND_MIN: u64 = 10;
/// The failure rates of a total and of a partial outage.
const TOTAL: f64 = 0.9;
const PARTIAL: f64 = 0.2;
/// The standard errors of a 95% interval.
const Z: f64 = 1.96;

/// The course of a service after its last fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recovery {
    /// It works from `took` on, apart from `background` errors.
    After { took: SimDuration, background: u64 },
    /// It works from some time between these two, or only from `earliest` on if `latest` is `None`. Too few operations
    /// show whether its last errors are background errors.
    Unclear { earliest: SimDuration, latest: Option<SimDuration> },
    /// It does not work at the end.
    Never,
    /// No operation has ended since.
    Unseen,
}

/// The numbers of operations and of failures.
#[derive(Clone, Copy, Debug, Default)]
struct Tally {
    all: u64,
    failed: u64,
}

impl Tally {
    fn of<'a>(entries: impl Iterator<Item = &'a Entry>) -> Tally {
        entries.fold(Tally::default(), |tally, entry| Tally {
            all: tally.all + 1,
            failed: tally.failed + u64::from(!entry.is_ok()),
        })
    }

    fn plus(self, other: Tally) -> Tally {
        Tally { all: self.all + other.all, failed: self.failed + other.failed }
    }

    fn is_bad(self) -> bool {
        self.failed as f64 > FAILURES_MAX * self.all as f64
    }

    /// Returns the 95% interval of the failure rate.
    fn rate(self) -> (f64, f64) {
        wilson(self.failed, self.all, Z)
    }
}

/// A window with operations. `number` counts from the end of the last fault.
#[derive(Clone, Copy, Debug)]
struct Window {
    number: u64,
    tally: Tally,
}

fn total(windows: &[Window]) -> Tally {
    windows.iter().fold(Tally::default(), |sum, window| sum.plus(window.tally))
}

/// Returns the course of the service from `healed` on.
pub(crate) fn after(record: &Record, healed: Time, in_flight: InFlight) -> Recovery {
    let windows = windows(record, healed, in_flight);
    if windows.is_empty() {
        return Recovery::Unseen;
    }
    let time =
        |bad: usize| SimDuration(WINDOW.0 * bad.checked_sub(1).map_or(0, |last| windows[last].number + 1));
    let strict = after_last_bad(&windows);
    let latest = (strict < windows.len()).then(|| time(strict));
    let without_excuse = latest.map_or(Recovery::Never, |took| Recovery::After { took, background: 0 });
    if windows[..strict].iter().all(|window| window.tally.is_bad()) {
        return without_excuse;
    }
    let before = before_faults(record, healed);
    if before.all >= BACKGROUND_MIN && before.rate().0 > FAILURES_MAX {
        return without_excuse;
    }
    let outage = outage_length(&windows, before);
    let rest = total(&windows[outage..]);
    if outage == strict || rest.rate().0 > FAILURES_MAX {
        without_excuse
    } else if before.all < BACKGROUND_MIN || before.is_bad() || rest.is_bad() {
        Recovery::Unclear { earliest: time(outage), latest }
    } else {
        Recovery::After { took: time(outage), background: rest.failed }
    }
}

fn windows(record: &Record, healed: Time, in_flight: InFlight) -> Vec<Window> {
    let number = |entry: &Entry| entry.invoked.since(healed).0 / WINDOW.0;
    let entries = &record.history.entries;
    let since = &entries[entries.partition_point(|entry| entry.invoked < healed)..];
    let window = |entries: &[Entry]| Window {
        number: number(&entries[0]),
        tally: Tally::of(entries.iter().filter(|entry| !in_flight.contains(entry))),
    };
    let all = since.chunk_by(|one, other| number(one) == number(other)).map(window);
    all.filter(|window| window.tally.all > 0).collect()
}

/// Returns the start of the first fault that had an effect.
pub(crate) fn first_fault(record: &Record) -> Option<Time> {
    record.effective_faults().map(|fault| fault.at).min()
}

/// Counts the operations after the start-up that no fault can have hit.
fn before_faults(record: &Record, healed: Time) -> Tally {
    let first_fault = first_fault(record).unwrap_or(healed);
    let entries = &record.history.entries;
    let before = &entries[..entries.partition_point(|entry| entry.invoked < first_fault)];
    let is_early_success = |entry: &Entry| entry.is_ok() && entry.completed <= first_fault;
    let first = before.iter().position(is_early_success);
    let last = before.iter().rposition(is_early_success);
    first.zip(last).map_or(Tally::default(), |(first, last)| Tally::of(before[first..=last].iter()))
}

/// Returns the number of windows up to and including the last bad one.
fn after_last_bad(windows: &[Window]) -> usize {
    windows.iter().rposition(|window| window.tally.is_bad()).map_or(0, |last| last + 1)
}

/// Returns the number of windows up to the end of the last outage. `before` has the background errors.
fn outage_length(windows: &[Window], before: Tally) -> usize {
    let with_bad_neighbours =
        |end: usize| end + windows[end..].iter().take_while(|window| window.tally.is_bad()).count();
    let mut end = with_bad_neighbours(0);
    // Later operations can only narrow the interval: a fault must not raise the rate that is excused.
    let pooled = before.plus(total(&windows[end..]));
    let background = before.rate().1.min(pooled.rate().1).min(FAILURES_MAX);
    // A mild outage has vague ends, so its test sees only the time after the severe ones.
    for outage in [TOTAL, PARTIAL, PARTIAL.min(3.0 * background)] {
        let rest = &windows[end..];
        let bad = after_last_bad(&rest[..last_stretch(rest, background, outage)]);
        end = with_bad_neighbours(end + bad);
    }
    end
}

/// Returns the number of windows up to the end of the last stretch that the failure rate `outage` explains far better
/// than `background`.
fn last_stretch(windows: &[Window], background: f64, outage: f64) -> usize {
    let per_failure = libm::log(outage / background);
    let per_success = libm::log((1.0 - outage) / (1.0 - background));
    // A stretch may begin in any window, which gives chance that many tries. Only one stretch reaches the end.
    let alarm = libm::log(windows.len() as f64 / FALSE_ALARM);
    let alarm_at_end = libm::log(1.0 / FALSE_ALARM);
    let (mut evidence, mut peak, mut end) = (0.0, 0.0, 0);
    for (index, Window { tally, .. }) in windows.iter().enumerate() {
        evidence += tally.failed as f64 * per_failure + (tally.all - tally.failed) as f64 * per_success;
        if evidence > peak {
            peak = evidence;
            if evidence > if index + 1 == windows.len() { alarm_at_end } else { alarm } {
                // Evidence does not accumulate, so that a long outage hides no later, shorter one.
                (evidence, peak, end) = (alarm, alarm, index + 1);
            }
        } else if evidence <= 0.0 {
            (evidence, peak) = (0.0, 0.0);
        }
    }
    end
}
