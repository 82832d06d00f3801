//! The metrics that a run measures only if its scenario asks for them, so that other runs pay nothing.
//!
//! A [`Selection`] is a figure of some operations in some phase, such as the 95th percentile of the reads' latency.

mod logs;
mod replicas;
mod selection;
mod services;
#[cfg(test)]
mod tests;
mod values;

use std::ops::Range;

use sim_core::Time;
use sim_core::records::Record;

use super::declaration::{Kind, Quantity, Unended, Unit};
use super::descriptor::{self, Declared};
use super::replicas::staleness;
use super::unfinished::Measured;
use super::{MetricDescriptor, Metrics, Phases, family};
pub use replicas::{CATCH_UP, CAUGHT_UP, LAG_PEAKS, REPLICA_CONVERGENCE, REPLICA_LAG};
pub use selection::{Figure, Phase, Selection, Statistic, is_kind_or_client};
pub(crate) use values::downtime;

/// Prefix of the metrics that count marks (named events that a model reports).
pub const MARK_PREFIX: &str = "mark_";

/// Any model with a failure detector has this metric on request. One without a membership counts its false suspicions.
pub const FALSE_POSITIVES: &str = "false_positives";

/// The lag of consumers as a time.
pub const LAG_TIME: &str = "lag_time_ms";

pub(crate) const DOWNTIME_RESOLUTION: &str = "downtime_resolution_ms";

const QUEUE_AGE: &str = "queue_age_ms_<group>_max";

const DECLARED: &[Declared] = &[
    Quantity::new(Kind::Latency, Unit::Milliseconds(Unended::AtAge))
        .less("latency_ms_p<n>", "any percentile of latency, such as p95 or p9999"),
    Quantity::new(Kind::Operations, Unit::Count).less("errors", "operations that did not succeed"),
    Quantity::new(Kind::Calls, Unit::Count)
        .less("retries", "attempts beyond one for each call, hedges included"),
    Quantity::new(Kind::Waste, Unit::Count)
        .less("duplicates", "repeated effects in all consumer groups, or else repeated records in all logs"),
    Quantity::new(Kind::Backlog, Unit::Count).less(
        "lag_max",
        "maximum number of unhandled records, in the consumer group that is furthest behind",
    ),
    Quantity::new(Kind::Backlog, Unit::Ratio)
        .less("lag_mean", "mean number of unhandled records, in the consumer group that is furthest behind"),
    Quantity::new(Kind::Backlog, Unit::Milliseconds(Unended::AtAge))
        .less(LAG_TIME, "longest time that an acknowledged record waited for any consumer group"),
    Quantity::new(Kind::Calls, Unit::Count).neutral("requests_of_<service>", "requests that a service completed"),
    Quantity::new(Kind::Calls, Unit::PerSecond)
        .neutral("load_per_s_of_<service>", "requests that a service completed per second"),
    Quantity::new(Kind::Calls, Unit::Share).neutral(
        "utilization_of_<service>",
        "share of the time for which the workers of a service's busiest instance were busy",
    ),
    Quantity::new(Kind::Calls, Unit::Share).neutral("utilization", "highest utilization of any service"),
    Quantity::new(Kind::Recovery, Unit::Milliseconds(Unended::AtAge))
        .less("downtime_ms", "longest outage of the reads, the updates or one entry point"),
    Quantity::new(Kind::Recovery, Unit::Milliseconds(Unended::Impossible))
        .neutral(DOWNTIME_RESOLUTION, "largest possible error of a downtime at the run's request rate"),
    Quantity::new(Kind::Consistency, Unit::Milliseconds(Unended::AtAge))
        .less(REPLICA_LAG, "longest time that a replica lacked a log entry of another (sampled every ms)"),
    Quantity::new(Kind::Convergence, Unit::Milliseconds(Unended::AtAge)).less(
        CATCH_UP,
        "time from the end of the last fault, or else the last write, until all replicas had the log up to then",
    ),
    Quantity::new(Kind::Convergence, Unit::Milliseconds(Unended::AtAge)).less(
        REPLICA_CONVERGENCE,
        "time from the end of the last fault, or from the last write if that is longer, until all replicas had the writes up to then",
    ),
];

/// The metrics that only a request brings about. A custom metric may take one of these names.
pub const METRICS: &[MetricDescriptor] = &descriptor::flat::<{ DECLARED.len() }>(&[DECLARED]);

/// Returns the descriptor that gives the kind, the unit and the direction of a requested metric.
pub(super) fn descriptor(name: &str) -> Option<&'static MetricDescriptor> {
    let name = match Selection::parse(name) {
        Some(Selection { figure: Figure::Latency(_), .. }) => return METRICS.first(),
        Some(selection) => selection.figure.word(),
        None => name,
    };
    declared(name).or_else(|| super::METRICS.iter().find(|metric| metric.name == name))
}

/// Returns the entry of [`METRICS`] that has this name, apart from the percentiles.
#[must_use]
pub fn declared(name: &str) -> Option<&'static MetricDescriptor> {
    METRICS[1..].iter().find(|metric| metric.matches(name))
}

/// Adds a metric that `measured` lacks, if the run has it. Clients generate load during `load`.
pub fn measure(name: &str, record: &Record, phases: &Phases, load: &Range<Time>, measured: &mut Measured) {
    if measured.metrics.contains_key(name) {
        return;
    }
    if let Some(found) = downtime(name, record, phases) {
        let earlier = measured.metrics.get(DOWNTIME_RESOLUTION).copied().unwrap_or(0.0);
        measured.put(DOWNTIME_RESOLUTION, found.resolution().as_ms_f64().max(earlier), true);
        return measured.put(name, found.length.as_ms_f64(), !found.is_unended);
    }
    if let Some(spans) = replicas::spans(name, record) {
        return spans.put_max(name, measured);
    }
    let Measured { metrics, upper_bounds, .. } = measured;
    if is_staleness(name) {
        return staleness::measure_any(record, metrics);
    }
    let value = if let Some(selection) = Selection::parse(name) {
        let Some((value, upper)) = values::of(&selection, record, phases, load) else { return };
        upper_bounds.extend((value < upper).then(|| (name.to_string(), upper)));
        Some(value)
    } else if let Some(mark) = name.strip_prefix(MARK_PREFIX) {
        Some(record.marks.get(mark).map_or(0.0, |count| *count as f64))
    } else if let Some(("lost_writes" | "lost_writes_<part>", part)) = family(name) {
        logs::lost(record, part)
    } else {
        match name {
            "duplicates" => of_groups(metrics, "repeats_<group>")
                .reduce(|sum, repeats| sum + repeats)
                .or_else(|| logs::repeated(record)),
            "lag_max" => of_groups(metrics, "lag_<group>_max").reduce(f64::max),
            "lag_mean" => of_groups(metrics, "lag_<group>_mean").reduce(f64::max),
            FALSE_POSITIVES => metrics.get("mistakes").copied(),
            LAG_TIME => {
                let upper = of_groups(upper_bounds, QUEUE_AGE).reduce(f64::max);
                let value = of_groups(metrics, QUEUE_AGE).reduce(f64::max);
                upper_bounds
                    .extend(upper.filter(|upper| Some(*upper) > value).map(|upper| (name.into(), upper)));
                value
            }
            _ => services::of(name, record),
        }
    };
    metrics.extend(value.map(|value| (name.to_string(), value)));
}

/// Returns whether a metric is one of stale reads, which a run with compare-and-set measures only on request.
#[must_use]
pub fn is_staleness(name: &str) -> bool {
    name.starts_with("stale_") && family(name).is_some()
}

/// Returns the value of each consumer group in one family of metrics.
fn of_groups<'m>(metrics: &'m Metrics, pattern: &'static str) -> impl Iterator<Item = f64> + 'm {
    let family = MetricDescriptor::neutral(pattern, "");
    metrics.iter().filter(move |(name, _)| family.matches(name)).map(|(_, value)| *value)
}
