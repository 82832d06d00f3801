//! Stores and reads the backlog that a model reports: work that it accepted but had not finished when the run ended.

use std::collections::BTreeSet;

use sim_core::records::Record;
use sim_core::{Measure, Peer};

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
