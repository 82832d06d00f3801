//! Convergence metrics: how long replicas differed after the last write and the last fault, measured from client reads
//! and from sampled replica states.

use sim_core::__private::Record;
use sim_core::{Call, Entry, SimDuration, Time};

use crate::consistency::weak::agreement;
use crate::intern::Keys;
use crate::metric::{MetricDescriptor, Metrics};

pub(crate) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::less(
        "converged_ms",
        "time from the last write and the last fault until no read differed from the final value",
    ),
    MetricDescriptor::less(
        "agreed_ms",
        "time from the last write and the last fault until all replicas stayed identical (sampled every 10 ms)",
    ),
];

/// Convergence data for one key.
#[derive(Default)]
struct KeyState<'r> {
    /// Time when the last write to the key ended.
    last_write: Option<Time>,
    /// The read that was invoked last.
    last: Option<&'r Entry>,
    /// Invocation time of the last read that differed from the final value.
    differed: Option<Time>,
}

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    if let Some(from) = agreement::agreed_from(record) {
        metrics.insert("agreed_ms".into(), from.since(agreement::quiet_from(record)).as_ms_f64());
    }
    measure_reads(record, metrics);
}

fn measure_reads(record: &Record, metrics: &mut Metrics) {
    let (mut keys, mut objects) = (Keys::default(), Vec::<KeyState<'_>>::new());
    // Iterate backward, so that the first read found for a key is its final read.
    for entry in record.history.entries.iter().rev() {
        let index = keys.number(entry.operation.key);
        if index == objects.len() {
            objects.push(KeyState::default());
        }
        let object = &mut objects[index];
        match &entry.operation.call {
            Call::Txn(_) | Call::Invoke { .. } => return,
            Call::Read if entry.is_ok() => {
                let last = *object.last.get_or_insert(entry);
                if last.value() != entry.value() {
                    object.differed = object.differed.max(Some(entry.invoked));
                }
            }
            call if call.is_read_only() => {}
            _ if entry.completed == Time::NEVER => {
                object.last_write = object.last_write.max(Some(entry.invoked))
            }
            _ => object.last_write = object.last_write.max(Some(entry.completed)),
        }
    }
    let healed = record.faults.iter().map(|fault| fault.until.unwrap_or(record.ended)).max();
    let times = objects.iter().filter_map(|object| {
        let start = object.last_write?.max(healed.unwrap_or(Time::ZERO));
        if object.last?.invoked < start {
            return None;
        }
        let differed = object.differed.unwrap_or(start);
        Some(if differed > start { differed.since(start) } else { SimDuration::ZERO })
    });
    if let Some(longest) = times.max() {
        metrics.insert("converged_ms".into(), longest.as_ms_f64());
    }
}
