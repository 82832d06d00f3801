//! The progress of each subscription over time, for charts and tables: its lag, and the time from publish to done.
//!
//! A subscription is one of a topic in a service graph, a consumer group of a log, or the workers of a task queue.

use sim_core::records::Record;
use sim_core::records::series::Series;
use sim_core::{Call, Measure, SimDuration, Time, Value};

use crate::consistency::workloads::consumed;
use crate::intern::Table;
use crate::metric::messaging::backlog;
use crate::metric::past_faults::PastFaults;
use crate::metric::services::measures_named;
use crate::metric::unfinished::{Outlook, Waits};
use crate::stats::summary::select_percentile;

/// Number of instants at which the lag of a log's consumer group is computed.
const SAMPLES: u64 = 400;

/// The progress of one subscription.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// `TOPIC/SUBSCRIPTION`, the name of a consumer group, or `workers`.
    pub name: String,
    /// The number of unfinished messages at each of several instants, in time order.
    pub lag: Vec<(Time, u64)>,
    /// For each finished message, when it was done and how long after its publication, in time order.
    pub done: Vec<(Time, SimDuration)>,
    /// The age of each message that still waits when the run ends.
    open: Vec<SimDuration>,
    end: Time,
    faults: PastFaults,
}

impl Progress {
    /// The highest lag.
    #[must_use]
    pub fn lag_max(&self) -> u64 {
        self.lag.iter().map(|(_, lag)| *lag).max().unwrap_or(0)
    }

    /// A percentile of the time from publish to done, by nearest rank. Unfinished messages count with their age.
    #[must_use]
    pub fn done_within(&self, percent: usize) -> Option<SimDuration> {
        select_percentile(&mut self.waits().durations(Outlook::AsSeen), percent as f64 / 100.0)
    }

    pub(crate) fn waits(&self) -> Waits<'_> {
        Waits::of(&self.done, &self.open, self.end, &self.faults)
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
        Some(Progress { lag: highest_per_instant(lag), ..of_topic(record, Series::Lag.subject_in(name)?) })
    };
    record.measures.iter().filter_map(of_measure).collect()
}

/// Returns the progress of a subscription in a service graph, without its lag.
pub(crate) fn of_topic(record: &Record, name: &str) -> Progress {
    let samples = |series: Series| {
        let samples = measures_named(record, &series.of(name)).iter();
        samples.map(|sample| (sample.at, SimDuration(sample.value.unsigned_abs())))
    };
    let (done, open) = (samples(Series::Done).collect(), samples(Series::Open).map(|(_, age)| age).collect());
    Progress {
        name: name.into(),
        lag: Vec::new(),
        done,
        open,
        end: record.ended,
        faults: PastFaults::of(record),
    }
}

/// Returns the progress of a log's consumer group, without its lag. `appends` are indexes into the history.
pub(crate) fn of_consumer_group(
    record: &Record,
    name: &str,
    appends: impl Iterator<Item = usize>,
    effects: &consumed::EffectsByAppend<'_>,
) -> Progress {
    let entries = &record.history.entries;
    let took = |append: &usize| {
        consumed::first_effect_time(effects, *append).map(|at| (at, at.since(entries[*append].invoked)))
    };
    let mut done: Vec<(Time, SimDuration)> = effects.keys().filter_map(took).collect();
    done.sort_unstable();
    let undone = appends.filter(|append| !effects.contains_key(append)).map(|append| &entries[append]);
    Progress {
        name: name.into(),
        lag: Vec::new(),
        done,
        open: backlog::ages(record, undone),
        end: record.ended,
        faults: PastFaults::of(record),
    }
}

/// A record counts as lag from its acknowledgement to its first effect, as in the metric `lag_<group>_max`.
fn of_consumer_groups(record: &Record) -> Vec<Progress> {
    if !record.measures.contains_key("handled") {
        return Vec::new();
    }
    let (entries, appends) = (&record.history.entries, consumed::appends(&record.history));
    let of_group = |(name, effects): (&str, consumed::EffectsByAppend<'_>)| {
        let done_at = |append: usize| consumed::first_effect_time(&effects, append);
        let acknowledged = appends.values().filter(|append| entries[**append].is_ok());
        let waits =
            acknowledged.map(|append| (entries[*append].completed, done_at(*append).unwrap_or(Time::NEVER)));
        let progress = of_consumer_group(record, name, appends.values().copied(), &effects);
        Progress { lag: peaks(waits, record.ended), ..progress }
    };
    consumed::groups(record, &appends).0.into_iter().map(of_group).collect()
}

pub(crate) fn of_task_queue(record: &Record) -> Option<Progress> {
    let lag = highest_per_instant(record.measures.get("queue_depth")?);
    let mut ends: Table<i64, Time> = Table::default();
    measures_named(record, "task_done")
        .iter()
        .for_each(|result| _ = ends.entry(result.value).or_insert(result.at));
    let (mut done, mut undone) = (Vec::new(), Vec::new());
    for entry in &record.history.entries {
        let Call::Enqueue(Value::Int(task)) = entry.operation.call else { continue };
        match ends.get(&task) {
            Some(at) => done.push((*at, at.since(entry.invoked))),
            None => undone.push(entry),
        }
    }
    done.sort_unstable();
    let open = backlog::ages(record, undone.into_iter());
    Some(Progress {
        name: "workers".into(),
        lag,
        done,
        open,
        end: record.ended,
        faults: PastFaults::of(record),
    })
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
