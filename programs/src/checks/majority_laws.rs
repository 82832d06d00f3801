//! The checks of majorities, on short histories of three nodes.

use checks::metric::{Metrics, Phases};
use checks::properties::custom::{Check, Finished};
use checks::verdict::Verdict;
use sim_core::faults::{Fault, FaultKind};
use sim_core::records::{FaultParameters, Injection, PartitionGroups, Record};
use sim_core::{
    Answer, Call, Entry, Operation, Outcome, PartitionShape, Peer, Reason, SimDuration, Time, Value,
};

use super::{MajorityDecides, MajorityServes};
use crate::workload::MaelstromWorkload;

const SERVES: MajorityServes = MajorityServes { within: SimDuration::secs(10) };

fn second(number: u64) -> Time {
    Time::ZERO + SimDuration::secs(number)
}

/// Asks each node once a second, for 30 s. `answer` gets the second and the node, and returns `None` to refuse.
fn record(call: &Call, answer: impl Fn(u64, u32) -> Option<i64>) -> Record {
    let mut record = Record::default();
    (record.node_count, record.ended) = (3, second(30));
    record.methods = MaelstromWorkload::Election.method_names();
    for (index, (at, node)) in (0..30).flat_map(|at| (0..3).map(move |node| (at, node))).enumerate() {
        let result = answer(at, node).map(|number| Outcome::Ok(Answer::Value(Value::Int(number))));
        record.history.entries.push(Entry {
            process: node,
            operation: Operation { key: None, call: call.clone() },
            invoked: second(at) + SimDuration::ms(1),
            invoked_index: 2 * index as u64,
            completed: second(at) + SimDuration::ms(2),
            completed_index: 2 * index as u64 + 1,
            outcome: result.unwrap_or(Outcome::Failed(Reason::Rejected)),
            attempts: 1,
            answered_by: Some(Peer::node(node)),
        });
    }
    record
}

fn election(term: impl Fn(u64, u32) -> Option<i64>) -> Record {
    record(&Call::Invoke { method: 0, payload: Value::Nil }, term)
}

/// Adds a partition into `groups`. A node in no group reaches all.
fn split(mut record: Record, groups: &[&[u32]], from: u64, until: u64) -> Record {
    let groups = groups.iter().map(|group| group.iter().copied().map(Peer::node).collect()).collect();
    record.parted.push(PartitionGroups { fault: record.faults.len(), groups });
    let mut injection = Injection::new(FaultKind::Partition, second(from), Some(second(until)), Vec::new());
    injection.parameters = Some(FaultParameters::Planned(Fault::partition(PartitionShape::Isolate)));
    record.faults.push(injection);
    record
}

fn with_fault(mut record: Record, kind: FaultKind, nodes: &[u32]) -> Record {
    record.faults.push(Injection::new(
        kind,
        Time::ZERO,
        None,
        nodes.iter().copied().map(Peer::node).collect(),
    ));
    record
}

/// Returns the anomaly, or the word of another verdict.
fn verdict(check: &impl Check, record: &Record) -> String {
    let phases = Phases { heal_at: Time::ZERO, calm_from: Time::ZERO, stop_at: record.ended };
    match check.judge(&Finished::new(record, &Metrics::new(), phases)).0 {
        Verdict::Fail(witness) => witness.anomaly,
        other => other.word().into(),
    }
}

#[test]
fn only_a_majority_elects() {
    let decides = |record: &Record| verdict(&MajorityDecides {}, record);
    let n0_from = |start| election(move |at, node| (node == 0 && at >= start).then_some(1));
    assert_eq!(decides(&n0_from(1)), "pass");
    assert_eq!(decides(&election(|_, _| None)), "unknown");
    assert_eq!(decides(&election(|at, node| (at == u64::from(node)).then_some(1))), "election safety");
    assert_eq!(decides(&split(n0_from(9), &[&[0], &[1, 2]], 5, 20)), "majority rule");
    assert_eq!(decides(&split(n0_from(1), &[&[0], &[1, 2]], 5, 20)), "pass", "an old leader may stay");
    assert_eq!(decides(&split(n0_from(5), &[&[0], &[1, 2]], 5, 20)), "pass", "it may have won just before");
    assert_eq!(decides(&split(n0_from(9), &[&[0], &[1]], 5, 20)), "pass", "n2 reaches both");
}

#[test]
fn only_a_majority_commits() {
    let write_at =
        |time| record(&Call::Write(Value::Int(1)), move |at, node| (node == 0 && at == time).then_some(0));
    let decides = |time| verdict(&MajorityDecides {}, &split(write_at(time), &[&[0], &[1, 2]], 5, 20));
    assert_eq!([4, 6, 21].map(decides), ["pass", "majority rule", "pass"]);
}

#[test]
fn a_calm_majority_must_serve() {
    let serves = |record: &Record| verdict(&SERVES, record);
    let n0_in = |seconds: std::ops::Range<u64>| {
        election(move |at, node| (node == 0 && seconds.contains(&at)).then_some(1))
    };
    assert_eq!(
        [n0_in(9..30), n0_in(11..30), n0_in(0..15)].each_ref().map(serves),
        ["pass", "no leader", "no leader"]
    );
    assert_eq!(serves(&record(&Call::Read, |_, _| None)), "no progress");
    assert_eq!(
        serves(&split(n0_in(0..30), &[&[0], &[1, 2]], 5, 20)),
        "no leader",
        "the minority does not count"
    );
    assert_eq!(serves(&split(n0_in(15..30), &[&[0], &[1], &[2]], 0, 14)), "pass");
    assert_eq!(serves(&split(n0_in(15..30), &[&[0], &[1]], 0, 14)), "pass", "a bridge promises nothing");
    assert_eq!(serves(&with_fault(n0_in(0..0), FaultKind::Pause, &[0])), "no leader");
    assert_eq!(serves(&with_fault(n0_in(0..0), FaultKind::Crash, &[0, 1])), "unknown");
    assert_eq!(serves(&with_fault(n0_in(0..0), FaultKind::Loss, &[0])), "unknown");
}

#[test]
fn a_calm_majority_settles_on_one_leader() {
    let replaced =
        |time| election(move |at, node| (node == u32::from(at >= time)).then_some(i64::from(node) + 1));
    assert_eq!([9, 12].map(|time| verdict(&SERVES, &replaced(time))), ["pass", "needless election"]);
    assert_eq!(
        verdict(&SERVES, &election(|_, node| (node < 2).then_some(i64::from(node) + 1))),
        "stale leader"
    );
}
