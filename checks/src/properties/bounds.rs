//! Checks that compare a number with bounds: service-level objectives, success rates, metrics and mark counts.

use sim_core::records::Record;
use sim_core::types::number::{counted, percent_trimmed, trimmed, whole};
use sim_core::{Entry, SimDuration, Time};

use crate::consistency::weak::reported_losses::{is_incomplete, stored};
use crate::metric::availability::in_flight::InFlight;
use crate::metric::unfinished::Outlook;
use crate::metric::{Metrics, Phases, downtime, resolution, unreached_share};
use crate::properties::{DetailedVerdict, depends_on_unfinished};
use crate::verdict::{self, Verdict, nothing_to_check, unknown};

/// The end of a range that has a bound only on its other side. Files cannot hold an infinite number.
pub const OPEN_END: f64 = 1e15;

fn fail(anomaly: &str, headline: String) -> DetailedVerdict {
    verdict::fail(anomaly, headline, Vec::new())
}

/// Formats an end of a range. A strict bound is the number next to a round one.
fn limit(end: f64) -> String {
    let text = trimmed(end, 5);
    match text.parse::<f64>() {
        Ok(round) if round == end.next_up() => format!("under {text}"),
        Ok(round) if round == end.next_down() => format!("over {text}"),
        _ => text,
    }
}

fn within(what: &str, found: f64, (lower, upper): (f64, f64)) -> DetailedVerdict {
    let required = match (lower == -OPEN_END, upper == OPEN_END) {
        (true, false) => format!("up to {}", limit(upper)),
        (false, true) if limit(lower).starts_with("over") => limit(lower),
        (false, true) => format!("at least {}", limit(lower)),
        _ => format!("{} to {}", limit(lower), limit(upper)),
    };
    let line = format!("{what}: {} (required: {required})", trimmed(found, 5));
    if (lower..=upper).contains(&found) { (Verdict::Pass, line) } else { fail("out of bounds", line) }
}

/// Checks that the success rate of operations invoked between `from` and `until` is within `bounds`.
#[must_use]
pub fn share(record: &Record, from: SimDuration, until: SimDuration, bounds: (f64, f64)) -> DetailedVerdict {
    let range = Time::ZERO + from..Time::ZERO + until;
    let in_flight = InFlight::of(record);
    let asked = record.history.entries.iter().filter(|entry| range.contains(&entry.invoked));
    let share = |outlook| in_flight.share_ok(asked.clone(), outlook);
    match share(Outlook::AsSeen).zip(share(Outlook::DoneLate)) {
        Some(values) => {
            throughout(within("share of successful operations", values.0, bounds), values, bounds)
        }
        None => unknown(nothing_to_check("no operations in the checked period")),
    }
}

/// Keeps the verdict on a number only if unfinished work cannot change it. `min` is the number that was judged, and
/// `max` its upper bound.
#[must_use]
pub fn throughout(judged: DetailedVerdict, values: (f64, f64), bounds: (f64, f64)) -> DetailedVerdict {
    if may_change(&judged.0, values, bounds) { depends_on_unfinished(&judged.1) } else { judged }
}

/// Returns whether the verdict on `min` could differ for a number up to `max`.
fn may_change(verdict: &Verdict, (min, max): (f64, f64), (lower, upper): (f64, f64)) -> bool {
    match verdict {
        Verdict::Pass => max > upper,
        Verdict::Fail(_) => min < lower && max >= lower,
        Verdict::Unknown(_) => false,
    }
}

/// Checks that a metric is within `bounds`.
#[must_use]
pub fn metric(metrics: &Metrics, name: &str, bounds: (f64, f64)) -> DetailedVerdict {
    match metrics.get(name) {
        Some(value) => within(name, *value, bounds),
        None => unknown(nothing_to_check(&format!("this run has no metric {name}"))),
    }
}

/// Checks that a run's metric is within `bounds`. For an outage metric, the verdict is unknown if requests are too
/// sparse to decide.
#[must_use]
pub fn metric_of_run(
    record: &Record,
    phases: &Phases,
    metrics: &Metrics,
    name: &str,
    bounds: (f64, f64),
) -> DetailedVerdict {
    let (verdict, mut line) = metric(metrics, name, bounds);
    if name.starts_with("lost_writes")
        && metrics
            .get(name)
            .is_some_and(|lost| *lost > 0.0 && may_change(&verdict, (*lost, f64::INFINITY), bounds))
        && (stored(record).is_none() || is_incomplete(record))
    {
        return unknown(format!(
            "{line}, but the count is a sample, and more writes may be lost. Use a bound of 0"
        ));
    }
    let unreached = unreached_share(name, &|name| metrics.get(name).copied());
    if let Some(share) = unreached.filter(|share| *share > 0.0 && metrics.contains_key(name)) {
        line += &format!("; {} of the nodes never heard", percent_trimmed(share, 2));
    }
    let resolution = resolution(name, |name| metrics.get(name).copied());
    let has_faults = record.effective_faults().next().is_some();
    let other_side = downtime(record, phases, name).and_then(|found| {
        let (min, max) = (found.min.as_ms_f64(), found.max.as_ms_f64());
        if found.length.as_ms_f64() > bounds.1 {
            (resolution.is_some() && min <= bounds.1).then_some(min)
        } else {
            (has_faults && verdict == Verdict::Pass && max > bounds.1).then_some(max)
        }
    });
    match (other_side, resolution) {
        (Some(ms), _) => unknown(format!(
            "{line}, but requests are too sparse to rule out {ms:.0}. Raise the clients' rate"
        )),
        (None, Some((_, ms))) => (verdict, format!("{line}; resolution at this request rate: {ms:.0}")),
        (None, None) => (verdict, line),
    }
}

/// Checks that the number of occurrences of a mark is within the given bounds.
#[must_use]
pub fn count(record: &Record, mark: &str, (lower, upper): (u64, u64)) -> DetailedVerdict {
    let found = record.marks.get(mark).copied().unwrap_or(0);
    let required = match (lower, upper) {
        (_, 0) => "never".to_string(),
        (0, _) => format!("at most {}", whole(upper)),
        _ if lower == upper => format!("exactly {}", whole(lower)),
        _ => format!("{} to {}", whole(lower), whole(upper)),
    };
    let line = format!("\"{mark}\" occurred {} (required: {required})", counted(found, "time"));
    if found == 0 && lower == 0 && is_idle(record) {
        let idle = if record.history.entries.is_empty() {
            "the run has no operations or marks"
        } else {
            "no operation succeeded"
        };
        return unknown(nothing_to_check(&format!("\"{mark}\" never occurred, but {idle}")));
    }
    if (lower..=upper).contains(&found) { (Verdict::Pass, line) } else { fail("out of bounds", line) }
}

/// Returns whether the run did no work: no operation succeeded, or there were neither operations nor marks.
fn is_idle(record: &Record) -> bool {
    let entries = &record.history.entries;
    if entries.is_empty() { record.marks.is_empty() } else { !entries.iter().any(Entry::is_ok) }
}

/// A service-level objective (SLO).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Goal {
    /// The required fraction of operations that succeed in time.
    pub share: f64,
    /// The latency limit of a successful operation.
    pub within: SimDuration,
    /// Whether a degraded reply, such as a fallback, counts as a failure.
    pub full: bool,
}

/// The state of an objective's error budget after a run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Budget {
    /// Fraction of the error budget spent. Above 1, the objective is missed.
    pub spent: f64,
    /// The highest burn rate among the run's 60 equal windows. At a rate of 1, the error budget lasts exactly one
    /// period.
    pub burn_max: f64,
    /// Start of the window with the highest burn rate.
    pub burn_at: Time,
}

/// One time window of a run, with its burn rate for an objective.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct BurnWindow {
    /// Start of the window.
    pub from: Time,
    /// Number of operations invoked in the window.
    pub operations: f64,
    /// Number of the window's operations that missed the objective.
    pub missed: f64,
    /// How fast the window spends the error budget. At a rate of 1, the budget lasts exactly one period.
    pub burn: f64,
}

/// Returns the fraction of operations that may miss the objective.
pub(crate) fn allowed(share: f64) -> f64 {
    (1.0 - share).max(1e-9)
}

/// Splits the run into 60 windows and returns the burn rate of each.
#[must_use]
pub fn burn_windows(record: &Record, goal: &Goal) -> Vec<BurnWindow> {
    let width = record.ended.0 / 60 + 1;
    let mut list: Vec<BurnWindow> =
        (0..60).map(|i| BurnWindow { from: Time(i * width), ..BurnWindow::default() }).collect();
    for entry in counted_operations(record, goal) {
        let index = ((entry.invoked.0 / width) as usize).min(list.len() - 1);
        list[index].operations += 1.0;
        list[index].missed += f64::from(u8::from(misses(entry, goal)));
    }
    for window in list.iter_mut().filter(|window| window.operations > 0.0) {
        window.burn = window.missed / window.operations / allowed(goal.share);
    }
    list
}

/// Returns the operations that count toward an objective. Excludes those that were in flight at the end of the run and
/// could still have succeeded in time.
pub(crate) fn counted_operations<'r>(
    record: &'r Record,
    goal: &Goal,
) -> impl Iterator<Item = &'r Entry> + Clone + use<'r> {
    let (in_flight, within) = (InFlight::of(record), goal.within);
    let is_open =
        move |entry: &Entry| in_flight.contains(entry) && record.ended.since(entry.invoked) <= within;
    record.history.entries.iter().filter(move |entry| !is_open(entry))
}

/// Returns whether an operation misses the objective: it failed, was too slow, or was degraded when a full reply is
/// required.
pub(crate) fn misses(entry: &Entry, goal: &Goal) -> bool {
    !entry.is_ok() || entry.completed.since(entry.invoked) > goal.within || (goal.full && entry.is_degraded())
}

/// Returns the state of an objective's error budget, or `None` if there were no operations.
#[must_use]
pub fn budget(record: &Record, goal: &Goal) -> Option<Budget> {
    let list = burn_windows(record, goal);
    let all: f64 = list.iter().map(|window| window.operations).sum();
    let missed: f64 = list.iter().map(|window| window.missed).sum();
    let worst =
        list.iter().fold(list[0], |worst, window| if window.burn > worst.burn { *window } else { worst });
    (all > 0.0).then(|| Budget {
        spent: missed / all / allowed(goal.share),
        burn_max: worst.burn,
        burn_at: worst.from,
    })
}

/// Returns the state of the error budget for a `period` that contains the run. Without a period, the budget covers just
/// the run.
#[must_use]
pub fn budget_over(record: &Record, goal: &Goal, period: Option<SimDuration>) -> Option<Budget> {
    let of_run = budget(record, goal)?;
    let part = |period: SimDuration| record.ended.as_secs_f64() / period.as_secs_f64().max(1e-9);
    Some(Budget { spent: of_run.spent * period.map_or(1.0, part), ..of_run })
}

/// Returns the start time and the fraction of budget spent for each whole period of a run. Omits periods without
/// operations and the final partial period.
#[must_use]
pub fn periods(record: &Record, goal: &Goal, period: SimDuration) -> Vec<(Time, f64)> {
    let count = record.ended.0 / period.0.max(1);
    let mut all = vec![(0_u64, 0_u64); count as usize];
    for entry in counted_operations(record, goal) {
        if let Some((asked, missed)) = all.get_mut((entry.invoked.0 / period.0.max(1)) as usize) {
            *asked += 1;
            *missed += u64::from(misses(entry, goal));
        }
    }
    let allowed = (1.0 - goal.share).max(f64::MIN_POSITIVE);
    let spent = |(index, (asked, missed)): (u64, (u64, u64))| {
        (asked > 0).then(|| (Time(index * period.0), missed as f64 / asked as f64 / allowed))
    };
    (0..).zip(all).filter_map(spent).collect()
}

/// Formats a period in days if it is a whole number of days, such as `30 days`.
#[must_use]
pub fn in_days(period: SimDuration) -> String {
    const DAY: u64 = 86_400_000_000_000;
    match period.0 / DAY {
        1 if period.0 == DAY => "1 day".into(),
        days if days > 0 && period.0.is_multiple_of(DAY) => format!("{days} days"),
        _ => period.to_string(),
    }
}

/// Checks that the run meets the objective.
#[must_use]
pub fn objective(record: &Record, goal: &Goal) -> DetailedVerdict {
    objective_over(record, goal, None)
}

/// Checks that the run does not overspend the error budget of `period`.
#[must_use]
pub fn objective_over(record: &Record, goal: &Goal, period: Option<SimDuration>) -> DetailedVerdict {
    let Some(budget) = budget_over(record, goal, period) else {
        return unknown(nothing_to_check("no operations"));
    };
    if goal.share >= 1.0 {
        return objective_without_budget(record, goal);
    }
    // A run that spans several periods has a separate budget for each.
    if let Some(period) = period.filter(|period| record.ended.0 >= 2 * period.0) {
        let all = periods(record, goal, period);
        let worst = all.iter().copied().max_by(|a, b| a.1.total_cmp(&b.1)).unwrap_or_default();
        let line = format!(
            "{} of {} periods of {} spent more than their error budget; the worst spent {:.1}%, from {} on{}",
            all.iter().filter(|entry| entry.1 > 1.0).count(),
            all.len(),
            in_days(period),
            worst.1 * 100.0,
            in_days(worst.0.since(Time::ZERO)),
            degraded_note(record, goal)
        );
        return if worst.1 <= 1.0 { (Verdict::Pass, line) } else { fail("objective missed", line) };
    }
    let line = format!(
        "{:.1}% of the error budget{} spent; highest burn rate {:.1}, at {:.1} s{}",
        budget.spent * 100.0,
        period.map_or(String::new(), |period| format!(" of {}", in_days(period))),
        budget.burn_max,
        budget.burn_at.as_secs_f64(),
        degraded_note(record, goal)
    );
    if budget.spent <= 1.0 { (Verdict::Pass, line) } else { fail("objective missed", line) }
}

/// Checks an objective of 100%, which has no error budget to take a percentage of.
fn objective_without_budget(record: &Record, goal: &Goal) -> DetailedVerdict {
    let all = counted_operations(record, goal);
    let missed = all.clone().filter(|entry| misses(entry, goal)).count() as u64;
    let line = format!(
        "{} of {} missed the objective; 100% leaves no error budget{}",
        whole(missed),
        counted(all.count() as u64, "operation"),
        degraded_note(record, goal)
    );
    if missed == 0 { (Verdict::Pass, line) } else { fail("objective missed", line) }
}

/// Returns a note on degraded replies, which are easily mistaken for successes. Empty if there were none.
fn degraded_note(record: &Record, goal: &Goal) -> String {
    let degraded = record.history.entries.iter().filter(|entry| entry.is_degraded()).count();
    match degraded {
        0 => String::new(),
        degraded => {
            let share = degraded as f64 / record.history.entries.len() as f64 * 100.0;
            let how = if goal.full {
                "counted as errors"
            } else {
                "counted as successes; set `degraded_counts_as_failure: true` to count them as errors"
            };
            format!("; {share:.2}% of replies were degraded ({how})")
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Answer, Call, Entry, Operation, Outcome, Reason, SimDuration, Time, Value};

    use super::{Goal, budget, count, metric, objective};
    use crate::metric::Metrics;
    use crate::verdict::Verdict;

    fn record() -> Record {
        let mut record = Record::default();
        record.ended = Time(59_999);
        for i in 0..600_u64 {
            // Ten operations per window of 1,000 ns. In window 10, five are slow and one fails.
            let invoked = Time(i * 100);
            let slow = (100..105).contains(&i);
            let outcome = if i == 106 {
                Outcome::Failed(Reason::Rejected)
            } else {
                Outcome::Ok(Answer::Value(Value::Nil))
            };
            record.history.entries.push(Entry {
                process: 0,
                operation: Operation { key: None, call: Call::Read },
                invoked,
                invoked_index: 2 * i,
                completed: invoked + SimDuration(if slow { 90 } else { 10 }),
                completed_index: 2 * i + 1,
                outcome,
                attempts: 1,
                answered_by: None,
            });
        }
        record
    }

    #[test]
    fn a_budget_is_spent_by_failures_and_by_slowness() {
        let goal = Goal { share: 0.99, within: SimDuration(50), full: false };
        let budget = budget(&record(), &goal).expect("operations");
        assert!((budget.spent - 1.0).abs() < 1e-9, "6 of 600 are missed: {budget:?}");
        assert!((budget.burn_max - 60.0).abs() < 1e-9 && budget.burn_at == Time(10_000), "{budget:?}");
    }

    #[test]
    fn an_objective_of_100_percent_counts_its_misses() {
        let (mut record, goal) = (record(), Goal { share: 1.0, within: SimDuration(50), full: false });
        let (verdict, line) = objective(&record, &goal);
        assert!(matches!(verdict, Verdict::Fail(_)));
        assert_eq!(line, "6 of 600 operations missed the objective; 100% leaves no error budget");
        record.history.entries.truncate(100);
        assert_eq!(objective(&record, &goal).0, Verdict::Pass);
    }

    #[test]
    fn a_count_states_its_bounds_in_words() {
        for (bounds, words) in
            [((0, 0), "never"), ((0, 2), "at most 2"), ((2, 2), "exactly 2"), ((1, 2), "1 to 2")]
        {
            let expected = format!("\"lost\" occurred 0 times (required: {words})");
            assert_eq!(count(&record(), "lost", bounds).1, expected);
        }
        let (verdict, line) = count(&Record::default(), "lost", (0, 0));
        assert!(matches!(verdict, Verdict::Unknown(_)));
        assert!(line.contains("\"lost\" never occurred, but the run has no operations or marks"), "{line}");
    }

    #[test]
    fn lesser_answers_count_if_full_ones_are_asked_for() {
        let mut record = record();
        for entry in record.history.entries.iter_mut().take(60) {
            entry.outcome = Outcome::Ok(Answer::Value(Value::from(sim_core::records::history::DEGRADED)));
        }
        let goal = |full| Goal { share: 0.95, within: SimDuration(50), full };
        assert!(
            objective(&record, &goal(false))
                .1
                .contains("10.00% of replies were degraded (counted as successes")
        );
        assert_eq!(objective(&record, &goal(false)).0, Verdict::Pass);
        assert!(matches!(objective(&record, &goal(true)).0, Verdict::Fail(_)));
    }

    #[test]
    fn bounds_are_inclusive_and_a_missing_metric_is_unknown() {
        let metrics: Metrics = [("x".to_string(), 2.0)].into_iter().collect();
        assert_eq!(metric(&metrics, "x", (2.0, 3.0)).0, Verdict::Pass);
        assert!(matches!(metric(&metrics, "x", (0.0, 1.9)).0, Verdict::Fail(_)));
        assert!(matches!(metric(&metrics, "y", (0.0, 1.9)).0, Verdict::Unknown(_)));
        assert!(matches!(count(&record(), "never", (1, 9)).0, Verdict::Fail(_)));
    }
}
