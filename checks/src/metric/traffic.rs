//! General metrics of a run: messages, bytes, faults, and summaries of the measures that nodes recorded.

use sim_core::records::{ProcessEvent, Record};

use crate::metric::declaration::{Kind, Quantity, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::messaging::subscriptions;
use crate::metric::{IDENTITIES, Metrics};
use crate::stats::summary::select_percentiles;

const MARKS: Quantity = Quantity::new(Kind::Recorded, Unit::Count);
const MESSAGE_RATIO: Quantity = Quantity::new(Kind::Traffic, Unit::Ratio);
const MESSAGES: Quantity = Quantity::new(Kind::Traffic, Unit::Count);
const BYTES: Quantity = Quantity::new(Kind::Traffic, Unit::Bytes);
const MEASURE: Quantity = Quantity::new(Kind::Recorded, Unit::OfMeasure);
const FAULTS: Quantity = Quantity::new(Kind::Faults, Unit::Count);

pub(super) const METRICS: &[Declared] = &[
    MARKS.neutral("mark_<name>", "number of occurrences of a mark"),
    MESSAGES.less("messages", "messages sent, including requests and replies"),
    MESSAGE_RATIO.less("messages_per_operation", "messages per successful operation"),
    BYTES.less("bytes_per_operation", "bytes per successful operation"),
    MESSAGES.less("messages_lost", "messages lost on links"),
    MESSAGES.less("messages_blocked", "messages blocked by partitions"),
    MESSAGES.less(
        "messages_dropped",
        "messages dropped: queue or inbox full, message corrupted, or receiver down",
    ),
    FAULTS.neutral("faults", "injected faults"),
    FAULTS.neutral("crashes", "processes stopped from outside"),
    FAULTS.neutral("halts", "processes that stopped themselves"),
    MEASURE.neutral(
        "measure_<name>_mean",
        "mean of a value that nodes record, such as a queue length or a lag (durations in ms)",
    ),
    MEASURE.neutral("measure_<name>_p99", "99th percentile of a value that nodes record"),
    MEASURE.neutral("measure_<name>_max", "maximum of a value that nodes record"),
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
