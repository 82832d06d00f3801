//! The rule that tells unfinished work from the work that any run has in progress at its end.
//!
//! An open request or message is unfinished if it has waited twice as long as the slowest healthy one, or if it waits
//! in a growing queue. It will take at least its age. A metric counts it at that age, and also has an upper bound.

use std::cell::LazyCell;

use sim_core::{SimDuration, Time};

use super::Metrics;
use super::past_faults::PastFaults;
use crate::stats::summary::{select_percentile, select_percentiles};

/// Number of equal windows in which the waits of a run are compared.
const WINDOWS: usize = 40;

/// The operations of a run, or the messages of one subscription, that are unfinished.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unfinished {
    /// `None` for the clients' operations.
    pub subscription: Option<String>,
    pub open: u64,
    /// Number of all operations or messages.
    pub total: u64,
    pub oldest: SimDuration,
    pub backlog: Backlog,
}

/// The way in which work is unfinished.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backlog {
    /// It is open at the end of the run, in no growing queue.
    Stuck,
    /// It waits in a growing queue at the end of the run, which means overload.
    Growing,
    /// It waited in a growing queue when the load stopped, and the run went on.
    Drained,
}

impl Backlog {
    pub(crate) fn at_end(is_growing: bool) -> Backlog {
        if is_growing { Backlog::Growing } else { Backlog::Stuck }
    }
}

/// A run's metrics, with the work that makes them uncertain.
#[derive(Clone, Debug, Default)]
pub struct Measured {
    pub metrics: Metrics,
    /// The value that a metric reaches if all unfinished work succeeds arbitrarily late. It may be infinite. Lists only
    /// the metrics for which that makes a difference.
    pub upper_bounds: Metrics,
    pub unfinished: Vec<Unfinished>,
}

impl Measured {
    /// Records a metric, which has no upper bound unless its event has ended.
    pub(crate) fn put(&mut self, name: &str, value: f64, has_ended: bool) {
        self.metrics.insert(name.into(), value);
        if !has_ended {
            self.lift_bound(name);
        }
    }

    /// Leaves a metric without an upper bound.
    pub(crate) fn lift_bound(&mut self, name: &str) {
        self.upper_bounds.insert(name.into(), f64::INFINITY);
    }
}

/// The assumption about unfinished work under which a metric is computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outlook {
    /// It has not succeeded, and takes as long as it has waited.
    AsSeen,
    /// It succeeds, arbitrarily late.
    DoneLate,
}

impl Outlook {
    /// Returns the time that unfinished work of this age takes.
    pub(crate) fn duration(self, age: SimDuration) -> SimDuration {
        if self == Outlook::AsSeen { age } else { UNBOUNDED }
    }
}

/// The duration of work that ends arbitrarily late.
pub(crate) const UNBOUNDED: SimDuration = SimDuration(u64::MAX);

pub(crate) fn as_ms(duration: SimDuration) -> f64 {
    if duration == UNBOUNDED { f64::INFINITY } else { duration.0 as f64 / 1e6 }
}

/// Returns whether an open event is older than a run's end can excuse, given the slowest one that ended.
pub(crate) fn is_overdue(age: SimDuration, slowest: SimDuration) -> bool {
    age > slowest.times(2.0)
}

/// Returns whether `open` is more than twice the standard deviation of `total` Poisson arrivals.
pub(crate) fn is_many(open: usize, total: usize) -> bool {
    (open as u64).pow(2) > 4 * total as u64
}

/// Returns whether work that has finished took about as long in the second half of its arrivals as in the first. It was
/// then only slow. In a queue that grows from the start, one half takes three times as long.
pub(crate) fn is_level(by_arrival: &[SimDuration]) -> bool {
    let half = by_arrival.len() / 2;
    let [early, late] = [&by_arrival[..half], &by_arrival[by_arrival.len() - half..]]
        .map(|part| part.iter().map(|took| took.as_secs_f64()).sum::<f64>());
    early.max(late) <= 1.5 * early.min(late)
}

/// Returns the time of the last arrival, if the run goes on after its load, and that load is no short burst.
pub(crate) fn last_arrival(last: Time, stop: Time, end: Time) -> Option<Time> {
    (stop < end && last.0 >= stop.0 / 2).then_some(last)
}

/// Tests whether open work with these `ages` waits in a growing queue. If so, returns the usual wait from before the
/// queue grew. `ended` has the end and the duration of the other work, roughly in order of time.
///
/// Much of `total` must wait longer than usual, by [`is_many`]. Unless a fifth of all work is open, and is no recent
/// burst, the waits must also still rise. That rules out a system that has become slower and keeps up.
pub(crate) fn growing_queue(
    ended: impl Iterator<Item = (Time, SimDuration)> + Clone,
    mut ages: Vec<SimDuration>,
    total: usize,
    end: Time,
) -> Option<SimDuration> {
    let is_many = |ages: &[SimDuration]| is_many(ages.len(), total);
    if !is_many(&ages) {
        return None;
    }
    let first_tenth = ended.clone().take((total - ages.len()).div_ceil(10));
    let mut early: Vec<SimDuration> = first_tenth.map(|(_, took)| took).collect();
    let usual = select_percentile(&mut early, 0.9).unwrap_or_default();
    let is_large = 5 * ages.len() > total;
    ages.retain(|age| *age > usual);
    let wait = select_percentile(&mut ages, 0.9).filter(|_| is_many(&ages))?;
    let mut slowest = [None; WINDOWS];
    for (at, took) in ended {
        let window = &mut slowest[(at.min(end).0 / (end.0 / WINDOWS as u64 + 1)) as usize];
        *window = Some(took).max(*window);
    }
    let is_quick = |took: &Option<SimDuration>| took.is_some_and(|took| took.0 < wait.0 / 4);
    let slow_from = slowest.iter().rposition(is_quick).map_or(0, |window| window + 1);
    let halfway = slowest[slow_from..slow_from.midpoint(WINDOWS)].iter().flatten().max();
    let is_burst = wait.0 < end.0 / WINDOWS as u64;
    (is_large && !is_burst || halfway.is_none_or(|halfway| wait > halfway.times(1.1))).then_some(usual)
}

/// The time that each message or job has taken or waited.
#[derive(Debug)]
pub(crate) struct Waits<'a> {
    done: &'a [(Time, SimDuration)],
    open: &'a [SimDuration],
    end: Time,
    /// The ages of the unfinished ones.
    unfinished: Vec<SimDuration>,
    is_growing: bool,
}

impl<'a> Waits<'a> {
    /// `done` has the end and the duration of each finished piece of work, and `open` the age of the others at `end`.
    pub(crate) fn of(
        done: &'a [(Time, SimDuration)],
        open: &'a [SimDuration],
        end: Time,
        faults: &PastFaults,
    ) -> Waits<'a> {
        let usual = growing_queue(done.iter().copied(), open.to_vec(), done.len() + open.len(), end);
        let slowest = || done.iter().map(|(_, took)| *took).max().unwrap_or_default();
        let healthy = || {
            let oldest = open.iter().max().filter(|_| !faults.is_empty())?;
            let span = |(end, took): &(Time, SimDuration)| (Time(end.0.saturating_sub(took.0)), *end);
            let mut spans: Vec<(Time, Time)> = done.iter().map(span).collect();
            spans.sort_unstable();
            faults.slowest_healthy(spans.into_iter(), *oldest)
        };
        let longest = LazyCell::new(|| usual.unwrap_or_else(|| healthy().unwrap_or_else(slowest).times(2.0)));
        let unfinished = open.iter().copied().filter(|age| *age > *longest).collect();
        Waits { done, open, end, unfinished, is_growing: usual.is_some() }
    }

    pub(crate) fn durations(&self, outlook: Outlook) -> Vec<SimDuration> {
        let done = self.done.iter().map(|(_, took)| *took);
        done.chain(self.unfinished.iter().map(|age| outlook.duration(*age))).collect()
    }

    /// Returns the ages of the work that waited in a growing queue when the load stopped, which was due at `stop`.
    fn drained(&self, stop: Time) -> Option<Vec<SimDuration>> {
        let spans = self.done.iter().copied().chain(self.open.iter().map(|age| (self.end, *age)));
        let start = |(end, took): (Time, SimDuration)| Time(end.0.saturating_sub(took.0));
        let last = spans.clone().map(start).filter(|start| *start <= stop).max()?;
        let at = last_arrival(last, stop, self.end)?;
        let waiting = spans.clone().filter(|span| start(*span) <= at && span.0 > at);
        let ages: Vec<SimDuration> = waiting.map(|span| at.since(start(span))).collect();
        let ended = spans.clone().filter(|(end, _)| *end <= at);
        growing_queue(ended.clone(), ages.clone(), ended.count() + ages.len(), at)?;
        let mut by_arrival: Vec<(Time, SimDuration)> = spans.map(|span| (start(span), span.1)).collect();
        by_arrival.sort_unstable();
        let took: Vec<SimDuration> = by_arrival.into_iter().map(|(_, took)| took).collect();
        (!self.unfinished.is_empty() || !is_level(&took)).then_some(ages)
    }

    /// Records the metrics `NAME_p50`, `NAME_p99` and `NAME_max` with their upper bounds.
    pub(crate) fn put(&self, name: &str, measured: &mut Measured) {
        let put = |outlook, metrics: &mut Metrics| {
            let mut durations = self.durations(outlook);
            let values = select_percentiles(&mut durations, [0.5, 0.99, 1.0]);
            for (end, took) in ["p50", "p99", "max"].into_iter().zip(values) {
                metrics.insert(format!("{name}_{end}"), as_ms(took));
            }
        };
        put(Outlook::AsSeen, &mut measured.metrics);
        if !self.unfinished.is_empty() {
            put(Outlook::DoneLate, &mut measured.upper_bounds);
        }
    }

    /// Lifts the upper bounds of a queue's metrics: that of its oldest message's `age` if one is unfinished, and those
    /// of its `lengths` if it grows.
    pub(crate) fn bound_queue(&self, age: &str, lengths: [&str; 2], measured: &mut Measured) {
        if !self.unfinished.is_empty() {
            measured.lift_bound(age);
        }
        if self.is_growing {
            lengths.into_iter().for_each(|length| measured.lift_bound(length));
        }
    }

    /// Records the metrics `done_ms_…` of a subscription, its unfinished messages, and the bounds of its lag.
    pub(crate) fn put_subscription(&self, name: &str, stop: Time, measured: &mut Measured) {
        self.put(&format!("done_ms_{name}"), measured);
        let (mean, max) = (format!("lag_{name}_mean"), format!("lag_{name}_max"));
        self.bound_queue(&format!("queue_age_ms_{name}_max"), [&mean, &max], measured);
        let drained = (!self.is_growing).then(|| self.drained(stop)).flatten().unwrap_or_default();
        for (ages, backlog) in
            [(&self.unfinished, Backlog::at_end(self.is_growing)), (&drained, Backlog::Drained)]
        {
            measured.unfinished.extend(ages.iter().max().map(|oldest| Unfinished {
                subscription: Some(name.into()),
                open: ages.len() as u64,
                total: (self.done.len() + self.open.len()) as u64,
                oldest: *oldest,
                backlog,
            }));
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Rng, SimDuration, Time};

    use super::{PastFaults, Waits};

    const END: f64 = 60.0;

    struct Found {
        unfinished: Vec<SimDuration>,
        is_growing: bool,
    }

    /// Returns the waits of 100 Poisson arrivals a second. `finish` maps the time of an arrival to that of its end.
    fn waits(seed: u64, mut finish: impl FnMut(f64, &mut Rng) -> f64) -> Found {
        let (rng, seconds) = (&mut Rng::from_key(seed), SimDuration::from_secs_f64);
        let (mut done, mut open, mut at) = (Vec::new(), Vec::new(), 0.0);
        while at < END {
            match finish(at, rng) {
                end if end < END => done.push((Time::ZERO + seconds(end), seconds(end - at))),
                _ => open.push(seconds(END - at)),
            }
            at += exponential(0.01, rng);
        }
        let Waits { unfinished, is_growing, .. } =
            Waits::of(&done, &open, Time::ZERO + seconds(END), &PastFaults::default());
        Found { unfinished, is_growing }
    }

    fn exponential(mean: f64, rng: &mut Rng) -> f64 {
        -mean * libm::log(rng.open_unit())
    }

    /// Counts the overloaded runs among 200 of an M/M/1 queue.
    fn overloaded(utilisation: f64) -> usize {
        let is_growing = |seed: &u64| {
            let mut free: f64 = 0.0;
            let serve = |at: f64, rng: &mut Rng| {
                free = free.max(at) + exponential(utilisation / 100.0, rng);
                free
            };
            waits(*seed, serve).is_growing
        };
        (0..200).filter(is_growing).count()
    }

    #[test]
    fn a_queue_grows_above_its_capacity_and_not_below() {
        assert_eq!([0.5, 0.8, 0.9, 0.95].map(overloaded), [0; 4]);
        assert_eq!([1.3, 3.0, 50.0].map(overloaded), [200; 3]);
        assert!(overloaded(1.1) >= 190, "{}", overloaded(1.1));
    }

    #[test]
    fn slow_work_without_a_queue_is_not_unfinished() {
        for seed in 0..20 {
            assert_eq!(waits(seed, |at, _| at + 10.0).unfinished, []);
            assert_eq!(waits(seed, |at, rng| at + exponential(3.0, rng)).unfinished, []);
            assert_eq!(waits(seed, |at, _| at + if at < 40.0 { 0.01 } else { 4.0 }).unfinished, []);
        }
    }

    #[test]
    fn an_earlier_pause_hides_no_overload() {
        let finish = |at: f64, _: &mut Rng| match at {
            5.0..20.0 => 20.0,
            45.0.. => 45.0 + 3.0 * (at - 45.0),
            _ => at + 0.01,
        };
        assert!(waits(1, finish).is_growing);
    }

    #[test]
    fn a_few_stuck_messages_are_unfinished_without_an_overload() {
        let found = waits(1, |at, _| if (10.0..10.1).contains(&at) { END } else { at + 0.01 });
        assert!(!found.is_growing && (1..30).contains(&found.unfinished.len()), "{:?}", found.unfinished);
    }
}
