//! Availability and latency by entry point, for a service graph with several.

use std::collections::BTreeMap;

use sim_core::__private::Record;
use sim_core::{Call, Entry, Value};

use crate::metric::availability::in_flight::InFlight;
use crate::metric::{MetricDescriptor, Metrics, latency, share_ok};

pub(crate) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::more(
        "availability_of_<entry point>",
        "availability of one entry point of a service graph",
    ),
    MetricDescriptor::less("latency_of_<entry point>_p50", "median latency of one entry point, in ms"),
    MetricDescriptor::less(
        "latency_of_<entry point>_p99",
        "99th percentile of one entry point's latency, in ms",
    ),
];

pub(crate) fn measure(record: &Record, in_flight: InFlight, metrics: &mut Metrics) {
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
        metrics.extend(
            share_ok(entries.iter().copied()).map(|share| (format!("availability_of_{name}"), share)),
        );
        let done = entries.iter().filter(|entry| entry.is_ok());
        let mut latencies: Vec<u64> = done.map(|entry| entry.completed.since(entry.invoked).0).collect();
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
