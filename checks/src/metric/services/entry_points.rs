//! Availability and latency by entry point, for a service graph with several.

use std::collections::BTreeMap;

use sim_core::records::Record;
use sim_core::{Call, Entry, Value};

use crate::metric::availability::in_flight::InFlight;
use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::unfinished::Outlook;
use crate::metric::{Metrics, latency};

const AVAILABILITY: Quantity = Quantity::new(Kind::Availability, Unit::Share).of_entry_point();
const LATENCY: Quantity = Quantity::new(Kind::Latency, Unit::Milliseconds(Unended::AtAge)).of_entry_point();

pub(crate) const METRICS: &[Declared] = &[
    AVAILABILITY.more("availability_of_<entry point>", "availability of one entry point of a service graph"),
    LATENCY.less("latency_of_<entry point>_p50", "median latency of one entry point, in ms"),
    LATENCY.less("latency_of_<entry point>_p99", "99th percentile of one entry point's latency, in ms"),
];

pub(crate) fn measure(record: &Record, in_flight: InFlight, outlook: Outlook, metrics: &mut Metrics) {
    let names = &record.methods;
    let second = Call::Invoke { method: 1, payload: Value::Nil };
    if names.name_of(&second).is_none() {
        return;
    }
    let mut by_name: BTreeMap<&str, Vec<&Entry>> = BTreeMap::new();
    for entry in in_flight.others(record) {
        if let Some(name) = names.name_of(&entry.operation.call) {
            by_name.entry(name).or_default().push(entry);
        }
    }
    for (name, entries) in by_name {
        let share = in_flight.share_ok(entries.iter().copied(), outlook);
        metrics.extend(share.map(|share| (format!("availability_of_{name}"), share)));
        let timed = entries.iter().filter_map(|entry| in_flight.latency(entry, outlook));
        let mut latencies: Vec<u64> = timed.map(|latency| latency.0).collect();
        if !latencies.is_empty() {
            latency::put(
                metrics,
                &format!("latency_of_{name}"),
                &mut latencies,
                &[("p50", 0.5), ("p99", 0.99)],
            );
        }
    }
}
