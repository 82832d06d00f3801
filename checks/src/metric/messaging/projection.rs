//! The time from a write until a read model shows it, under the names of a consumer group's metrics.

use sim_core::records::Record;
use sim_core::{Call, Key, Time, Value};

use crate::intern::Table;
use crate::metric::past_faults::PastFaults;
use crate::metric::unfinished::{Measured, Waits};

/// The measure that a read model records with the value of each event that it has applied, and with `i64::MIN`
/// when it boots.
pub(crate) const MEASURE: &str = "projected event";

pub(crate) fn measure(record: &Record, stop: Time, measured: &mut Measured) {
    let Some(applied) = record.measures.get(MEASURE) else { return };
    let mut first: Table<i64, Time> = Table::default();
    applied.iter().for_each(|event| _ = first.entry(event.value).or_insert(event.at));
    let (mut done, mut open) = (Vec::new(), Vec::new());
    // Compaction or a failover may drop an event. It waits no longer once a later one of its key is applied.
    let mut superseded: Table<Option<Key>, ()> = Table::default();
    for entry in record.history.entries.iter().rev() {
        let Call::Write(Value::Int(value)) = &entry.operation.call else { continue };
        if let Some(at) = first.get(value).filter(|at| **at >= entry.invoked) {
            done.push((*at, at.since(entry.invoked)));
            superseded.insert(entry.operation.key, ());
        } else if entry.is_ok()
            && !first.contains_key(value)
            && !superseded.contains_key(&entry.operation.key)
        {
            open.push(record.ended.since(entry.invoked));
        }
    }
    done.sort_unstable();
    if done.len() + open.len() > 0 {
        Waits::of(&done, &open, record.ended, &PastFaults::of(record)).put_subscription(
            "projection",
            stop,
            measured,
        );
    }
}
