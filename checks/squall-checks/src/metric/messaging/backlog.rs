//! The `backlog` metric: work that the system accepted but had not finished when the run ended. This work is late, not
//! lost.

use std::collections::BTreeSet;

use sim_core::__private::Record;
use sim_core::{Entry, Measure, Peer, SimDuration, Value};

use crate::consistency::workloads::effects::call_value;
use crate::metric::{MetricDescriptor, Metrics};

pub(crate) const METRICS: &[MetricDescriptor] =
    &[MetricDescriptor::less("backlog", "jobs, records or messages that still waited at the end of the run")];

/// The measure that stores the backlog.
pub(crate) const MEASURE: &str = "backlog_at_end";

/// Stores the backlog in the record, as pairs of a node and the value of a job that it has yet to handle.
pub fn store(record: &mut Record, backlog: Vec<(Peer, i64)>) {
    let at = record.ended;
    let measures = backlog.into_iter().map(|(node, value)| Measure { at, node, value }).collect();
    record.measures.insert(MEASURE.to_string(), measures);
}

/// Returns the backlog, or `None` if the model does not report one.
pub(crate) fn of(record: &Record) -> Option<&[Measure]> {
    record.measures.get(MEASURE).map(Vec::as_slice)
}

/// Returns the values of the jobs in the backlog, or `None` if the model does not report a backlog.
pub(crate) fn values(record: &Record) -> Option<BTreeSet<i64>> {
    Some(of(record)?.iter().map(|job| job.value).collect())
}

/// Returns the ages of the acknowledged jobs among `undone` that still wait. Without a backlog, all of them may.
pub(crate) fn ages<'a>(record: &Record, undone: impl Iterator<Item = &'a Entry>) -> Vec<SimDuration> {
    let backlog = values(record);
    let waits = |entry: &&Entry| {
        let job = call_value(&entry.operation.call).and_then(Value::as_int);
        entry.is_ok() && backlog.as_ref().is_none_or(|backlog| job.is_some_and(|job| backlog.contains(&job)))
    };
    undone.filter(waits).map(|entry| record.ended.since(entry.invoked)).collect()
}

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    if let Some(backlog) = of(record) {
        metrics.insert("backlog".into(), backlog.len() as f64);
    }
}
