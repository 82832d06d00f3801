//! The `backlog` metric: work that the system accepted but had not finished when the run ended. This work is late, not
//! lost.

use sim_core::records::Record;
use sim_core::{Entry, SimDuration, Value};

use crate::consistency::workloads::backlog;
use crate::consistency::workloads::effects::call_value;
use crate::metric::Metrics;
use crate::metric::declaration::{Kind, Quantity, Unit};
use crate::metric::descriptor::Declared;

const BACKLOG: Quantity = Quantity::new(Kind::Backlog, Unit::Count);

pub(crate) const METRICS: &[Declared] =
    &[BACKLOG.less("backlog", "jobs, records or messages that still waited at the end of the run")];

/// Returns the ages of the acknowledged jobs among `undone` that still wait. Without a backlog, all of them may.
pub(crate) fn ages<'a>(record: &Record, undone: impl Iterator<Item = &'a Entry>) -> Vec<SimDuration> {
    let backlog = backlog::values(record);
    let waits = |entry: &&Entry| {
        let job = call_value(&entry.operation.call).and_then(Value::as_int);
        entry.is_ok() && backlog.as_ref().is_none_or(|backlog| job.is_some_and(|job| backlog.contains(&job)))
    };
    undone.filter(waits).map(|entry| record.ended.since(entry.invoked)).collect()
}

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    if let Some(backlog) = backlog::of(record) {
        metrics.insert("backlog".into(), backlog.len() as f64);
    }
}
