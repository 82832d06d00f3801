//! Metrics of the subscriptions in a service graph, under the names of a consumer group's metrics. The group is
//! `topic/subscription`.

use sim_core::Time;
use sim_core::records::Record;
use sim_core::records::series::Series;

use super::progress::of_topic;
use crate::metric::unfinished::Measured;

/// Returns the subscription whose lag a series holds.
fn lag_series(name: &str) -> Option<&str> {
    Series::Lag.subject_in(name).filter(|group| group.contains('/'))
}

/// Returns whether this module summarizes the series.
pub(crate) fn summarizes(name: &str) -> bool {
    Series::Done.subject_in(name).or(Series::Open.subject_in(name)).or(lag_series(name)).is_some()
}

pub(crate) fn measure(record: &Record, stop: Time, measured: &mut Measured) {
    for (name, samples) in record.measures.iter().filter(|(_, samples)| !samples.is_empty()) {
        let is_never_done = |group: &&str| !record.measures.contains_key(&Series::Done.of(group));
        if let Some(group) =
            Series::Done.subject_in(name).or(Series::Open.subject_in(name).filter(is_never_done))
        {
            of_topic(record, group).waits().put_subscription(group, stop, measured);
        } else if let Some(group) = lag_series(name) {
            let (values, metrics) = (samples.iter().map(|sample| sample.value), &mut measured.metrics);
            let sum: f64 = values.clone().map(|lag| lag as f64).sum();
            metrics.insert(format!("lag_{group}_mean"), sum / samples.len() as f64);
            metrics.insert(format!("lag_{group}_max"), values.max().unwrap_or(0) as f64);
        }
    }
}
