//! Job metrics that compare three ways to hand off work: a record for the consumers of a log, a task for the workers of
//! a queue, and a synchronous call to a service.

use sim_core::records::Record;
use sim_core::{Call, Entry, Time, Value};

use crate::consistency::workloads::backlog;
use crate::consistency::workloads::effects::call_value;
use crate::intern::Table;
use crate::metric::availability::in_flight::InFlight;
use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::messaging::backlog::ages;
use crate::metric::past_faults::PastFaults;
use crate::metric::unfinished::{Measured, Waits};

const TIME: Quantity = Quantity::new(Kind::JobTime, Unit::Milliseconds(Unended::AtAge));
const LOST: Quantity = Quantity::new(Kind::Waste, Unit::Count);
const UNDONE: Quantity = Quantity::new(Kind::Backlog, Unit::Share);

pub(crate) const METRICS: &[Declared] = &[
    TIME.less("job_ms_p50", "median time from the request for a job until it is done"),
    TIME.less("job_ms_p99", "99th percentile of the time from the request for a job until it is done"),
    TIME.less("job_ms_max", "longest time from the request for a job until it was done"),
    LOST.less(
        "jobs_lost",
        "acknowledged jobs that are neither done nor in the backlog at the end of the run",
    ),
    UNDONE.less(
        "jobs_undone_share",
        "share of requested jobs that nobody did by the end of the run, the backlog included",
    ),
];

/// Names of the measures that nodes record, with the job's value, when they finish a job.
const DONE: [&str; 2] = ["handled", "task_done"];

pub(crate) fn measure(record: &Record, in_flight: InFlight, measured: &mut Measured) {
    let mut ends: Table<i64, Time> = Table::default();
    for measure in DONE.iter().filter_map(|name| record.measures.get(*name)).flatten() {
        ends.entry(measure.value).or_insert(measure.at);
    }
    let backlog = backlog::values(record);
    // Returns `None` if the entry is not a job that can be tracked, `Some(None)` if the job did not finish, and
    // otherwise the job's completion time.
    let end = |entry: &Entry| match call_value(&entry.operation.call)? {
        // If the model reports a backlog, a service may keep working after it replies. The record does not link that
        // work to the call, so the call cannot be tracked.
        _ if matches!(entry.operation.call, Call::Invoke { .. }) => {
            backlog.is_none().then(|| entry.is_ok().then_some(entry.completed))
        }
        Value::Int(job) if !ends.is_empty() => Some(ends.get(job).copied()),
        _ => None,
    };
    // The times of the finished jobs, and the entries of the others.
    let (mut took, mut unfinished) = (Vec::new(), Vec::new());
    for entry in in_flight.others(record) {
        match end(entry) {
            Some(Some(end)) => took.push((end, end.since(entry.invoked))),
            Some(None) => unfinished.push(entry),
            None => {}
        }
    }
    let count = took.len() + unfinished.len();
    if count == 0 {
        return;
    }
    let is_call = |entry: &&Entry| matches!(entry.operation.call, Call::Invoke { .. });
    let (calls, queued): (Vec<&Entry>, Vec<&Entry>) = unfinished.iter().partition(|entry| is_call(entry));
    let mut open = ages(record, queued.into_iter());
    open.extend(calls.into_iter().filter_map(|entry| in_flight.unfinished_age(entry)));
    Waits::of(&took, &open, record.ended, &PastFaults::of(record)).put("job_ms", measured);
    let mut put = |name: &str, value: f64| _ = measured.metrics.insert(name.to_string(), value);
    let mut undone = unfinished.iter().filter(|entry| entry.is_ok()).peekable();
    match &backlog {
        Some(backlog) => {
            let waits = |entry: &Entry| {
                call_value(&entry.operation.call)
                    .and_then(Value::as_int)
                    .is_some_and(|job| backlog.contains(&job))
            };
            put("jobs_lost", undone.filter(|entry| !waits(entry)).count() as f64);
        }
        None if undone.peek().is_none() => put("jobs_lost", 0.0),
        // Without the backlog, a late job looks like a lost one.
        None => {}
    }
    put("jobs_undone_share", unfinished.len() as f64 / count as f64);
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{
        Answer, Call, Entry, Measure, Operation, Outcome, Peer, Reason, SimDuration, Time, Value,
    };

    use super::measure;
    use crate::consistency::workloads::backlog;
    use crate::metric::Metrics;
    use crate::metric::availability::in_flight::InFlight;
    use crate::metric::unfinished::Measured;

    fn at(ms: u64) -> Time {
        Time::ZERO + SimDuration::ms(ms)
    }

    fn job(call: Call, ms: u64, is_ok: bool) -> Entry {
        let outcome =
            if is_ok { Outcome::Ok(Answer::Value(Value::Nil)) } else { Outcome::Failed(Reason::Rejected) };
        Entry {
            process: 0,
            operation: Operation { key: None, call },
            invoked: at(ms),
            invoked_index: ms,
            completed: at(ms + 3),
            completed_index: ms + 3,
            outcome,
            attempts: 1,
            answered_by: None,
        }
    }

    fn metrics(entries: Vec<Entry>, done: Option<&[(u64, i64)]>) -> Metrics {
        let mut record = Record::default();
        record.history.entries = entries;
        if let Some(done) = done {
            let measure =
                |(ms, value): &(u64, i64)| Measure { at: at(*ms), node: Peer::node(0), value: *value };
            record.measures.insert("handled".into(), done.iter().map(measure).collect());
            backlog::store(&mut record, vec![(Peer::node(0), 5)]);
        }
        let mut measured = Measured::default();
        measure(&record, InFlight::of(&record), &mut measured);
        measured.metrics
    }

    #[test]
    fn a_job_takes_until_somebody_has_done_it() {
        let append = |value: i64, ms, is_ok| job(Call::Append(value.into()), ms, is_ok);
        let call = |ms, is_ok| job(Call::Invoke { method: 0, payload: Value::Nil }, ms, is_ok);
        let log = metrics(
            vec![
                append(1, 0, true),
                append(2, 10, true),
                append(3, 20, true),
                append(4, 30, false),
                append(5, 40, true),
            ],
            Some(&[(50, 1), (70, 3), (90, 1)]),
        );
        let calls = metrics(vec![call(0, true), call(10, false)], None);
        for (found, name, value) in [
            (&log, "job_ms_p50", 50.0),
            (&log, "job_ms_max", 50.0),
            (&log, "jobs_lost", 1.0),
            (&log, "jobs_undone_share", 0.6),
            (&calls, "job_ms_max", 3.0),
            (&calls, "jobs_lost", 0.0),
            (&calls, "jobs_undone_share", 0.5),
        ] {
            assert!((found[name] - value).abs() < 1e-9, "{name}: {found:?}");
        }
        // A run without consumers has no job metrics.
        assert!(metrics(vec![append(1, 0, true)], None).is_empty());
    }
}
