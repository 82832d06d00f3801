//! The statistics that Maelstrom reports: messages between servers for each operation, and stable latencies.

use std::collections::BTreeMap;

use sim_core::records::Record;
use sim_core::{Call, Entry, SimDuration, Time, Value};

use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::spans::Spans;
use crate::metric::unfinished::{Measured, as_ms};

/// The mark that counts the messages that involve no client. Only runs with this mark get these metrics.
pub const SERVER_MESSAGES: &str = "server messages";

const MESSAGES: Quantity = Quantity::new(Kind::Traffic, Unit::Ratio);
const STABILITY: Quantity = Quantity::new(Kind::Convergence, Unit::Milliseconds(Unended::AtAge));

pub(super) const METRICS: &[Declared] = &[
    MESSAGES.less(
        "server_messages_per_operation",
        "messages among programs and services, per invoked operation (Maelstrom's `:servers :msgs-per-op`)",
    ),
    STABILITY.less(
        "stable_latency_ms_p50",
        "median time from an element's acknowledgement to the last read that misses it (`:stable-latencies`)",
    ),
    STABILITY.less("stable_latency_ms_p95", "95th percentile of the stable latency"),
    STABILITY.less("stable_latency_ms_p99", "99th percentile of the stable latency"),
    STABILITY.less("stable_latency_ms_max", "longest stable latency"),
];

pub(super) fn measure(record: &Record, measured: &mut Measured) {
    let entries = &record.history.entries;
    let Some(messages) = record.marks.get(SERVER_MESSAGES).filter(|_| !entries.is_empty()) else { return };
    measured.put("server_messages_per_operation", *messages as f64 / entries.len() as f64, true);
    let latencies = stable_latencies(entries);
    for (name, share) in [("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("max", 1.0)] {
        let percentile = |all: &[SimDuration]| {
            // The rank that Jepsen's `frequency-distribution` takes.
            let rank = ((all.len() as f64 * share) as usize).min(all.len() - 1);
            let mut sorted = all.to_vec();
            sorted.sort_unstable();
            as_ms(sorted[rank])
        };
        latencies.put(&format!("stable_latency_ms_{name}"), &percentile, measured);
    }
}

/// The time at which one element of a set was known, and the reads that saw it.
struct Element {
    known: Time,
    /// Number of the last read that misses it before one has it, from 1.
    missed: usize,
    /// Number of the last read that has it, from 1.
    last_read: usize,
}

/// Returns the stable latencies, as Jepsen's `set-full` defines them. An element is known once
/// its insertion or a read that has it completes. It is stable from the start of the last read that misses it. Its
/// latency is open if the final read misses it, or if the reads end soon after a node's own last one missed it.
fn stable_latencies(entries: &[Entry]) -> Spans {
    let mut elements: BTreeMap<&Value, Element> = BTreeMap::new();
    // The start of each read and the node that answered it, in order, and the number of each node's last read.
    let (mut reads, mut last_reads) = (vec![(Time::ZERO, None)], BTreeMap::new());
    for entry in entries {
        match (&entry.operation.call, entry.value()) {
            (Call::Insert(value), _) => {
                let known = if entry.is_ok() { entry.completed } else { Time::NEVER };
                elements.insert(value, Element { known, missed: 0, last_read: 0 });
            }
            (Call::Read, Some(Value::List(items))) => {
                let number = reads.len();
                for item in items {
                    let Some(element) = elements.get_mut(item) else { continue };
                    if element.last_read + 1 < number {
                        element.missed = number - 1;
                    }
                    (element.known, element.last_read) = (element.known.min(entry.completed), number);
                }
                reads.push((entry.invoked, entry.answered_by));
                last_reads.insert(entry.answered_by, number);
            }
            _ => {}
        }
    }
    let mut latencies = Spans::default();
    for element in elements.values() {
        let last = reads.len() - 1;
        let missed = if element.last_read == last { element.missed } else { last };
        let (at, node) = reads[missed];
        let latency = at.since(element.known);
        let is_doubtful = last_reads.get(&node) == Some(&missed) && reads[last].0.since(at) < latency;
        latencies.add(latency, element.last_read > 0 && missed < last && !is_doubtful);
    }
    latencies
}

#[cfg(test)]
mod tests {
    use sim_core::{Answer, Call, Entry, Operation, Outcome, SimDuration, Time, Value};

    use super::stable_latencies;

    fn entry(call: Call, invoked: u64, value: Value) -> Entry {
        Entry {
            process: 0,
            operation: Operation { key: None, call },
            invoked: Time(invoked),
            invoked_index: invoked,
            completed: Time(invoked + 1),
            completed_index: invoked + 1,
            outcome: Outcome::Ok(Answer::Value(value)),
            attempts: 1,
            answered_by: None,
        }
    }

    #[test]
    fn an_element_is_stable_after_the_last_read_that_misses_it() {
        let insert = |at, element| entry(Call::Insert(Value::Int(element)), at, Value::Nil);
        let read = |at, items: &[i64]| {
            entry(Call::Read, at, Value::List(items.iter().copied().map(Value::Int).collect()))
        };
        let history = [
            insert(0, 1),
            insert(2, 2),
            insert(4, 3),
            read(10, &[1, 2, 3]),
            read(30, &[1]),
            read(50, &[1, 2]),
        ];
        // 1 is never missed, 2 is known at 3 and missed at 30, and 3 is lost.
        let found = stable_latencies(&history);
        assert_eq!((found.ended, found.open), (vec![SimDuration(0), SimDuration(27)], vec![SimDuration(45)]));
    }
}
