//! The progress of each subscription over time, for charts and tables: its lag, and the time from publish to done.
//!
//! A subscription is one of a topic in a service graph, a consumer group of a log, or the workers of a task queue.

use sim_core::__private::{Record, Series};
use sim_core::{Call, Measure, SimDuration, Time, Value};

use crate::consistency::intern::Table;
use crate::consistency::workloads::consumed;
use crate::metric::services::measures_named;
use crate::stats::summary::select_percentile;

/// Number of instants at which the lag of a log's consumer group is computed.
const SAMPLES: u64 = 400;

/// The progress of one subscription.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Progress {
    /// `TOPIC/SUBSCRIPTION`, the name of a consumer group, or `workers`.
    pub name: String,
    /// The number of unfinished messages at each of several instants, in time order.
    pub lag: Vec<(Time, u64)>,
    /// For each finished message, when it was done and how long after its publication, in time order.
    pub done: Vec<(Time, SimDuration)>,
}

impl Progress {
    /// The highest lag.
    #[must_use]
    pub fn lag_max(&self) -> u64 {
        self.lag.iter().map(|(_, lag)| *lag).max().unwrap_or(0)
    }

    /// A percentile of the time from publish to done, by nearest rank. `None` if no message is done.
    #[must_use]
    pub fn done_within(&self, percent: usize) -> Option<SimDuration> {
        percentile(&self.done, percent)
    }
}

/// Returns a percentile of the durations in a part of [`Progress::done`], by nearest rank.
#[must_use]
pub fn percentile(done: &[(Time, SimDuration)], percent: usize) -> Option<SimDuration> {
    let mut durations: Vec<SimDuration> = done.iter().map(|(_, took)| *took).collect();
    select_percentile(&mut durations, percent as f64 / 100.0)
}

/// Returns the progress of every subscription of a run.
#[must_use]
pub fn subscriptions(record: &Record) -> Vec<Progress> {
    let topics = of_topics(record);
    if !topics.is_empty() {
        return topics;
    }
    of_consumer_groups(record).into_iter().chain(of_task_queue(record)).collect()
}

/// Returns the progress of the subscriptions in a service graph.
#[must_use]
pub fn of_topics(record: &Record) -> Vec<Progress> {
    let of_measure = |(name, lag): (&String, &Vec<Measure>)| {
        let name = Series::Lag.subject_in(name)?;
        let done = measures_named(record, &Series::Done.of(name)).iter();
        let done = done.map(|sample| (sample.at, SimDuration(sample.value.unsigned_abs()))).collect();
        Some(Progress { name: name.into(), lag: highest_per_instant(lag), done })
    };
    record.measures.iter().filter_map(of_measure).collect()
}

/// A record counts as lag from its acknowledgement to its first effect, as in the metric `lag_<group>_max`.
fn of_consumer_groups(record: &Record) -> Vec<Progress> {
    if !record.measures.contains_key("handled") {
        return Vec::new();
    }
    let (entries, appends) = (&record.history.entries, consumed::appends(&record.history));
    let of_group = |(name, effects): (&str, consumed::EffectsByAppend<'_>)| {
        let done_at = |append: usize| consumed::first_effect_time(&effects, append);
        let took = |append: &usize| done_at(*append).map(|at| (at, at.since(entries[*append].invoked)));
        let mut done: Vec<(Time, SimDuration)> = effects.keys().filter_map(took).collect();
        done.sort_unstable();
        let acknowledged = appends.values().filter(|append| entries[**append].is_ok());
        let waits =
            acknowledged.map(|append| (entries[*append].completed, done_at(*append).unwrap_or(Time::NEVER)));
        Progress { name: name.into(), lag: peaks(waits, record.ended), done }
    };
    consumed::groups(record, &appends).0.into_iter().map(of_group).collect()
}

fn of_task_queue(record: &Record) -> Option<Progress> {
    let lag = highest_per_instant(record.measures.get("queue_depth")?);
    let mut ends: Table<i64, Time> = Table::default();
    measures_named(record, "task_done")
        .iter()
        .for_each(|result| _ = ends.entry(result.value).or_insert(result.at));
    let done = record.history.entries.iter().filter_map(|entry| match entry.operation.call {
        Call::Enqueue(Value::Int(task)) => ends.get(&task).map(|at| (*at, at.since(entry.invoked))),
        _ => None,
    });
    let mut done: Vec<(Time, SimDuration)> = done.collect();
    done.sort_unstable();
    Some(Progress { name: "workers".into(), lag, done })
}

fn highest_per_instant(samples: &[Measure]) -> Vec<(Time, u64)> {
    let highest = |same: &[Measure]| same.iter().map(|sample| sample.value.unsigned_abs()).max().unwrap_or(0);
    samples.chunk_by(|a, b| a.at == b.at).map(|same| (same[0].at, highest(same))).collect()
}

/// Divides a run into equal intervals. Returns the end of each, with the highest number of `waits` that overlap in it.
fn peaks(waits: impl Iterator<Item = (Time, Time)>, ended: Time) -> Vec<(Time, u64)> {
    let waits = waits.filter(|(from, until)| from < until);
    let mut changes: Vec<(Time, i64)> = waits.flat_map(|(from, until)| [(from, 1), (until, -1)]).collect();
    changes.sort_unstable();
    let (mut changes, mut waiting) = (changes.into_iter().peekable(), 0);
    let step = ended.0.div_ceil(SAMPLES);
    let peak_until = |end: Time| {
        let mut peak: i64 = waiting;
        while let Some((_, change)) = changes.next_if(|(at, _)| *at <= end) {
            waiting += change;
            peak = peak.max(waiting);
        }
        (end, peak.unsigned_abs())
    };
    (1..=SAMPLES).map(|index| Time(step.saturating_mul(index)).min(ended)).map(peak_until).collect()
}
