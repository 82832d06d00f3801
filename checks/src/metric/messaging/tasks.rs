//! Task-queue metrics: the time from enqueue to result, redeliveries, and queue depth and age.
//!
//! Nodes record the value of each task when its result is written, and the time that they worked on it.

use sim_core::Time;
use sim_core::records::Record;

use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::messaging::progress::of_task_queue;
use crate::metric::unfinished::Measured;

const DONE: Quantity = Quantity::new(Kind::Throughput, Unit::Count);
const WASTE: Quantity = Quantity::new(Kind::Waste, Unit::Count);
const DELIVERY: Quantity = Quantity::new(Kind::DeliveryTime, Unit::Milliseconds(Unended::AtAge));
const RATE: Quantity = Quantity::new(Kind::Throughput, Unit::PerSecond);
const MEAN_DEPTH: Quantity = Quantity::new(Kind::Backlog, Unit::Ratio);
const DEPTH: Quantity = Quantity::new(Kind::Backlog, Unit::Count);
const AGE: Quantity = Quantity::new(Kind::Backlog, Unit::Milliseconds(Unended::AtAge));

pub(crate) const METRICS: &[Declared] = &[
    DONE.more("tasks_done", "tasks with a result"),
    WASTE.less("tasks_repeated", "duplicate results of tasks that were already done"),
    DELIVERY.less("task_ms_p50", "median time from the enqueueing of a task to its first result"),
    DELIVERY
        .less("task_ms_p99", "99th percentile of the time from the enqueueing of a task to its first result"),
    DELIVERY.less("task_ms_max", "maximum time from the enqueueing of a task to its first result"),
    RATE.more("worker_tasks_per_s", "tasks that a worker completes per second, excluding idle time"),
    WASTE
        .less("redeliveries", "tasks or messages that returned to their queue or topic for another delivery"),
    WASTE.less(
        "dead_letters",
        "tasks or messages that their queue or topic gave up after too many deliveries",
    ),
    MEAN_DEPTH.less("queue_depth_mean", "mean number of tasks in the queue, those at workers included"),
    DEPTH.less("queue_depth_max", "maximum number of tasks in the queue, those at workers included"),
    AGE.less("queue_age_ms_max", "maximum age of the oldest task in the queue"),
];

pub(crate) fn measure(record: &Record, stop: Time, measured: &mut Measured) {
    let measures_of = |name: &str| record.measures.get(name).map_or(&[][..], Vec::as_slice);
    let mut put = |name: &str, value: f64| _ = measured.metrics.insert(name.to_string(), value);
    let depths: Vec<f64> = measures_of("queue_depth").iter().map(|measure| measure.value as f64).collect();
    let marks = |name: &str| record.marks.get(name).copied().unwrap_or(0) as f64;
    // Publish-subscribe topics record no queue depth, but they do have redeliveries and dead letters.
    if !depths.is_empty() || ["delivered", "dead letter"].iter().any(|mark| marks(mark) > 0.0) {
        // Records of earlier releases have only `returned`, the older name of a queue's mark.
        put("redeliveries", marks("redelivered").max(marks("returned")));
        put("dead_letters", marks("dead letter"));
    }
    let Some(deepest) = depths.iter().copied().reduce(f64::max) else { return };
    put("queue_depth_mean", depths.iter().sum::<f64>() / depths.len() as f64);
    put("queue_depth_max", deepest);
    let oldest = measures_of("queue_age_ns").iter().map(|measure| measure.value).max().unwrap_or(0);
    put("queue_age_ms_max", oldest as f64 / 1e6);
    let work = measures_of("task_work_ns");
    let worked: f64 = work.iter().map(|measure| measure.value as f64 / 1e9).sum();
    if worked > 0.0 {
        put("worker_tasks_per_s", work.len() as f64 / worked);
    }
    let Some(progress) = of_task_queue(record) else { return };
    put("tasks_done", progress.done.len() as f64);
    put("tasks_repeated", (measures_of("task_done").len() - progress.done.len()) as f64);
    let waits = progress.waits();
    waits.put("task_ms", measured);
    waits.bound_queue("queue_age_ms_max", ["queue_depth_mean", "queue_depth_max"], measured);
    waits.put_subscription(&progress.name, stop, measured);
    let metrics = &mut measured.metrics;
    for (own, common) in COMMON_NAMES {
        if let Some(value) = metrics.get(own).copied() {
            metrics.insert(common.to_string(), value);
        }
    }
}

/// The queue's metrics under the names that logs and topics use, with the workers as the consumer group.
const COMMON_NAMES: [(&str, &str); 4] = [
    ("queue_depth_mean", "lag_workers_mean"),
    ("queue_depth_max", "lag_workers_max"),
    ("queue_age_ms_max", "queue_age_ms_workers_max"),
    ("tasks_repeated", "repeats_workers"),
];

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Answer, Call, Entry, Measure, Operation, Outcome, Peer, SimDuration, Time, Value};

    use super::measure;
    use crate::metric::unfinished::Measured;

    fn at(ms: u64) -> Time {
        Time::ZERO + SimDuration::ms(ms)
    }

    #[test]
    fn a_task_takes_until_its_first_result() {
        let mut record = Record::default();
        let enqueued = |task: u32, ms| Entry {
            process: task,
            operation: Operation { key: None, call: Call::Enqueue(Value::Int(i64::from(task))) },
            invoked: at(ms),
            invoked_index: ms,
            completed: at(ms + 1),
            completed_index: ms + 1,
            outcome: Outcome::Ok(Answer::Value(Value::Nil)),
            attempts: 1,
            answered_by: None,
        };
        record.history.entries = vec![enqueued(7, 10), enqueued(8, 20), enqueued(9, 30)];
        let mut keep = |name: &str, values: &[(u64, i64)]| {
            let measure =
                |(ms, value): &(u64, i64)| Measure { at: at(*ms), node: Peer::node(0), value: *value };
            record.measures.insert(name.into(), values.iter().map(measure).collect());
        };
        keep("task_done", &[(50, 7), (60, 8), (90, 7)]);
        keep("task_work_ns", &[(50, 10_000_000), (60, 10_000_000), (90, 20_000_000)]);
        keep("queue_depth", &[(40, 3), (80, 1)]);
        keep("queue_age_ns", &[(40, 30_000_000), (80, 50_000_000)]);
        record.marks.insert("returned".into(), 1);
        let mut measured = Measured::default();
        measure(&record, record.ended, &mut measured);
        let metrics = measured.metrics;
        for (name, value) in [
            ("tasks_done", 2.0),
            ("tasks_repeated", 1.0),
            ("task_ms_p50", 40.0),
            ("task_ms_max", 40.0),
            ("worker_tasks_per_s", 75.0),
            ("redeliveries", 1.0),
            ("dead_letters", 0.0),
            ("queue_depth_mean", 2.0),
            ("lag_workers_max", 3.0),
            ("done_ms_workers_p50", 40.0),
            ("queue_age_ms_max", 50.0),
        ] {
            assert!((metrics[name] - value).abs() < 1e-9, "{name}: {metrics:?}");
        }
    }
}
