//! Metrics of the subscriptions in a service graph, under the names of a consumer group's metrics. The group is
//! `topic/subscription`.

use sim_core::__private::{Record, Series};

use crate::metric::Metrics;
use crate::stats::summary::select_percentiles;

/// Returns the subscription whose lag a series holds.
fn lag_series(name: &str) -> Option<&str> {
    Series::Lag.subject_in(name).filter(|group| group.contains('/'))
}

/// Returns whether this module summarizes the series.
pub(crate) fn summarizes(name: &str) -> bool {
    Series::Done.subject_in(name).or(lag_series(name)).is_some()
}

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    for (name, samples) in record.measures.iter().filter(|(_, samples)| !samples.is_empty()) {
        let values = samples.iter().map(|sample| sample.value);
        if let Some(group) = Series::Done.subject_in(name) {
            let mut times: Vec<i64> = values.collect();
            for (end, ns) in
                ["p50", "p99", "max"].into_iter().zip(select_percentiles(&mut times, [0.5, 0.99, 1.0]))
            {
                metrics.insert(format!("done_ms_{group}_{end}"), ns as f64 / 1e6);
            }
        } else if let Some(group) = lag_series(name) {
            let sum: f64 = values.clone().map(|lag| lag as f64).sum();
            metrics.insert(format!("lag_{group}_mean"), sum / samples.len() as f64);
            metrics.insert(format!("lag_{group}_max"), values.max().unwrap_or(0) as f64);
        }
    }
}
