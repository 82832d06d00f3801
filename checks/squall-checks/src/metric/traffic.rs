//! General metrics of a run: messages, bytes, faults, and summaries of the measures that nodes recorded.

use sim_core::__private::{ProcessEvent, Record};

use super::MetricDescriptor;
use crate::metric::messaging::subscriptions;
use crate::metric::{IDENTITIES, Metrics};
use crate::stats::summary::select_percentiles;

pub(super) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::neutral("mark_<name>", "number of occurrences of a mark, in `compare` and `sweep`"),
    MetricDescriptor::less("messages", "messages sent, including requests and replies"),
    MetricDescriptor::less("messages_per_operation", "messages per successful operation"),
    MetricDescriptor::less("bytes_per_operation", "bytes per successful operation"),
    MetricDescriptor::less("messages_lost", "messages lost on links"),
    MetricDescriptor::less("messages_blocked", "messages blocked by partitions"),
    MetricDescriptor::less(
        "messages_dropped",
        "messages dropped: queue or inbox full, message corrupted, or receiver down",
    ),
    MetricDescriptor::neutral("faults", "injected faults"),
    MetricDescriptor::neutral("crashes", "processes stopped from outside"),
    MetricDescriptor::neutral("halts", "processes that stopped themselves"),
    MetricDescriptor::neutral(
        "measure_<name>_mean",
        "mean of a value that nodes record, such as a queue length or a lag (durations in ms)",
    ),
    MetricDescriptor::neutral("measure_<name>_p99", "99th percentile of a value that nodes record"),
    MetricDescriptor::neutral("measure_<name>_max", "maximum of a value that nodes record"),
];

/// Records the metrics. `ok` is the number of successful operations.
pub(super) fn measure(record: &Record, ok: u64, metrics: &mut Metrics) {
    let net = &record.network;
    let mut put = |name: &str, value: f64| {
        metrics.insert(name.to_string(), value);
    };
    put("messages", net.sent as f64);
    if ok > 0 {
        put("messages_per_operation", net.sent as f64 / ok as f64);
        put("bytes_per_operation", net.bytes as f64 / ok as f64);
    }
    put("messages_lost", net.lost as f64);
    put("messages_blocked", net.blocked as f64);
    put("messages_dropped", (net.overflowed + net.corrupted + net.to_dead + net.inbox_full) as f64);
    put("faults", record.faults.len() as f64);
    let count_events =
        |life: ProcessEvent| record.lives.iter().filter(|change| change.life == life).count() as f64;
    put("crashes", count_events(ProcessEvent::Crashed));
    put("halts", count_events(ProcessEvent::Halted));
    let quantities = record
        .measures
        .iter()
        .filter(|(name, _)| !IDENTITIES.contains(&name.as_str()))
        .filter(|(name, _)| !subscriptions::summarizes(name));
    for (name, list) in quantities {
        let mut values: Vec<i64> = list.iter().map(|measure| measure.value).collect();
        let tail: Vec<i64> = select_percentiles(&mut values, [0.99, 1.0]).collect();
        let [p99, max] = tail[..] else { continue };
        let sum: i128 = values.iter().map(|value| i128::from(*value)).sum();
        // Convert nanoseconds to milliseconds, the unit of all other duration metrics.
        let (name, unit) = match name.strip_suffix("_ns") {
            Some(stem) => (format!("{stem}_ms"), 1e6),
            None => (name.to_string(), 1.0),
        };
        put(&format!("measure_{name}_mean"), sum as f64 / values.len() as f64 / unit);
        put(&format!("measure_{name}_p99"), p99 as f64 / unit);
        put(&format!("measure_{name}_max"), max as f64 / unit);
    }
}
