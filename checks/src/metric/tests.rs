//! Tests of metrics on hand-written records.

use sim_core::faults::FaultKind;
use sim_core::records::{Injection, ProcessChange, ProcessEvent, Record};
use sim_core::{
    Answer, Call, Entry, Key, Operation, Outcome, Peer, Reason, SimDuration, StatusChange, Time, Value,
};

use super::{Metrics, Phases, compute, is_known, is_per_client};
use crate::properties;
use crate::verdict::Verdict;

fn at(ms: u64) -> Time {
    Time::ZERO + SimDuration::ms(ms)
}

/// Builds an operation from `from` to `to`, in ms. A `to` of 0 means an unknown outcome.
fn op(process: u32, from: u64, to: u64) -> Entry {
    let ok = to > 0;
    Entry {
        process,
        operation: Operation {
            key: Some(Key(0)),
            call: if process == 1 { Call::Read } else { Call::Write(Value::Int(1)) },
        },
        invoked: at(from),
        invoked_index: 0,
        completed: if ok { at(to) } else { Time::NEVER },
        completed_index: 0,
        outcome: if ok { Outcome::Ok(Answer::Value(Value::Nil)) } else { Outcome::Unknown(Reason::Timeout) },
        attempts: if ok { 1 } else { 3 },
        answered_by: None,
    }
}

fn fault(from: u64, until: Option<u64>) -> Injection {
    Injection::new(FaultKind::Partition, at(from), until.map(at), Vec::new())
}

const PHASES: Phases =
    Phases { heal_at: Time(3_000_000_000), calm_from: Time(4_000_000_000), stop_at: Time(5_000_000_000) };

/// Builds a record with a 10 ms operation every 100 ms. Operations invoked within `lost` have unknown outcomes.
fn record(lost: std::ops::Range<u64>, faults: Vec<Injection>) -> Record {
    let mut record = Record::default();
    record.ended = at(6000);
    record.faults = faults;
    record.clients = vec!["c0".into(), "c1".into()];
    for i in 0..50_u64 {
        let from = i * 100;
        let to = if lost.contains(&from) { 0 } else { from + 10 };
        record.history.entries.push(op((i % 2) as u32, from, to));
    }
    record
}

fn expect(metrics: &Metrics, expected: &[(&str, f64)]) {
    for (name, value) in expected {
        let found = metrics.get(*name).copied();
        assert!(
            found.is_some_and(|found| (found - value).abs() < 1e-9),
            "{name}: expected {value}, found {found:?}"
        );
    }
}

#[test]
fn availability_is_told_by_the_parts_of_the_run() {
    let metrics = compute(&record(1000..1500, vec![fault(1000, Some(2000))]), &PHASES);
    expect(
        &metrics,
        &[
            ("operations", 50.0),
            ("operations_ok", 45.0),
            ("operations_unknown", 5.0),
            ("availability", 0.9),
            ("availability_before", 1.0),
            ("availability_during", 0.5),
            ("availability_after", 1.0),
            ("availability_calm", 1.0),
            ("throughput_per_s", 9.0),
            ("attempts_per_operation", 1.2),
        ],
    );
    assert!(compute(&Record::default(), &PHASES).get("availability").is_none(), "nobody asked");
    let quiet = compute(&record(0..0, Vec::new()), &PHASES);
    assert!(quiet.get("availability_during").is_none() && quiet.get("recover_heal_ms").is_none(), "no fault");
}

#[test]
fn what_failed_or_is_unknown_is_missing_in_the_calm_part() {
    // The phase has ten operations: one fails at its very start and one has an unknown outcome. Another fails outside
    // the phase.
    let mut record = record(4500..4600, Vec::new());
    for from in [4000, 3900] {
        let entry = record.history.entries.iter_mut().find(|entry| entry.invoked == at(from));
        entry.expect("one is asked then").outcome = Outcome::Failed(Reason::Rejected);
    }
    let metrics = compute(&record, &PHASES);
    expect(
        &metrics,
        &[
            ("operations_ok", 47.0),
            ("operations_failed", 2.0),
            ("operations_unknown", 1.0),
            ("availability", 0.94),
            ("availability_calm", 0.8),
        ],
    );
    let early = Phases { calm_from: at(5000), ..PHASES };
    assert!(compute(&record, &early).get("availability_calm").is_none(), "nobody asked in it");
}

#[test]
fn overlapping_faults_are_one_stretch() {
    let faults = vec![fault(500, Some(1500)), fault(1000, Some(1200)), fault(2000, None)];
    let metrics = compute(&record(1300..1400, faults), &PHASES);
    // Faults are active at 500–1500 and 2000–3000 ms. That covers twenty operations, of which one is lost.
    expect(&metrics, &[("availability_during", 0.95), ("availability_before", 1.0), ("faults", 3.0)]);
}

#[test]
fn recovery_counts_from_the_injection_and_from_the_heal() {
    let faults = || vec![fault(1000, Some(2000))];
    let metrics = compute(&record(1000..2400, faults()), &PHASES);
    expect(
        &metrics,
        &[
            ("recover_injection_ms_mean", 1410.0),
            ("recover_heal_ms", 410.0),
            // The second window of 250 ms after the heal still has losses.
            ("recover_sustained_ms", 500.0),
            // The outage lasts from the fault to the next successful reply. The last failed operation was invoked at
            // 2300 ms.
            ("outage_ms_longest", 1410.0),
            ("outage_resolution_ms", 110.0),
        ],
    );
    let never = record(1000..6000, faults());
    let unended = super::measure(&never, &PHASES, at(0)..PHASES.stop_at);
    // The last operation is invoked at 4900 ms.
    for (name, age) in
        [("recover_sustained_ms", 2900.0), ("recover_heal_ms", 2900.0), ("outage_ms_longest", 3900.0)]
    {
        assert_eq!((unended.metrics[name], unended.upper_bounds[name]), (age, f64::INFINITY), "{name}");
    }
    assert!(properties::recovers(&never, &PHASES, SimDuration::secs(1)).0.is_fail());
    let late = record(1000..2400, faults());
    assert!(properties::recovers(&late, &PHASES, SimDuration::ms(400)).0.is_fail());
    assert_eq!(properties::recovers(&late, &PHASES, SimDuration::ms(500)).0, Verdict::Pass);
}

#[test]
fn latencies_are_by_kind_and_by_client() {
    let mut record = record(0..0, Vec::new());
    record.history.entries[0].completed = at(90);
    let metrics = compute(&record, &PHASES);
    expect(
        &metrics,
        &[
            ("latency_ms_mean", 11.6),
            ("latency_ms_p50", 10.0),
            ("latency_ms_p99", 90.0),
            ("latency_read_ms_p99", 10.0),
            ("latency_write_ms_p99", 90.0),
            ("latency_c1_ms_p50", 10.0),
        ],
    );
    assert_eq!(properties::latency(&record, 0.9, SimDuration::ms(10)).0, Verdict::Pass);
    assert!(properties::latency(&record, 1.0, SimDuration::ms(89)).0.is_fail());
}

#[test]
fn an_outage_lasts_from_a_request_to_the_next_answer() {
    let mut record = record(0..0, Vec::new());
    // This operation is invoked at 1000 ms, and the previous one completed at 910 ms.
    record.history.entries[10].completed = at(1105);
    expect(&compute(&record, &PHASES), &[("outage_ms_longest", 105.0)]);
}

#[test]
fn an_outage_of_one_client_counts_though_others_are_served() {
    // Client 1, which reads, gets nothing from the fault at 1000 ms until 2110 ms. Client 0 waits 90 ms at start-up.
    let mut record = record(0..0, vec![fault(1000, Some(2000))]);
    let reads = record.history.entries.iter_mut().filter(|entry| entry.process == 1);
    for entry in reads.filter(|entry| (at(1000)..at(2000)).contains(&entry.invoked)) {
        *entry = op(1, entry.invoked.0 / 1_000_000, 0);
    }
    record.history.entries[0].completed = at(90);
    let expected = [
        ("outage_ms_longest", 110.0),
        ("outage_client_ms_longest", 1110.0),
        ("latency_write_ms_p99_before", 90.0),
        ("latency_read_ms_p99_before", 10.0),
        ("latency_ms_mean_before", 18.0),
    ];
    expect(&compute(&record, &PHASES), &expected);
}

#[test]
fn recovery_is_of_writes_where_nodes_take_over() {
    let mut record = record(0..0, Vec::new());
    let writes = record.history.entries.iter_mut().filter(|entry| entry.process == 0);
    for entry in writes.filter(|entry| (at(1000)..at(1500)).contains(&entry.invoked)) {
        *entry = op(0, entry.invoked.0 / 1_000_000, 0);
    }
    assert!(compute(&record, &PHASES).get("recovery_time_ms").is_none(), "nobody leads");
    let (role, node) = ("primary".into(), Peer::node(0));
    record.statuses.push(StatusChange { at: at(0), node, role, epoch: 1 });
    // Writes fail from 1000 ms until one succeeds at 1610 ms. Reads keep succeeding in between.
    expect(&compute(&record, &PHASES), &[("recovery_time_ms", 610.0), ("outage_ms_longest", 110.0)]);
    // With two service methods, one that still succeeds does not hide the other's outage.
    for entry in &mut record.history.entries {
        let method = u32::from(!entry.operation.call.is_read_only());
        entry.operation.call = Call::Invoke { method, payload: Value::Nil };
    }
    expect(&compute(&record, &PHASES), &[("recovery_time_ms", 610.0), ("outage_ms_longest", 110.0)]);
}

#[test]
fn answers_converge_to_the_last_one() {
    let mut record = Record::default();
    record.ended = at(6000);
    let reads =
        |value: i64, entry: Entry| Entry { outcome: Outcome::Ok(Answer::Value(Value::Int(value))), ..entry };
    record.history.entries = vec![op(0, 100, 110)];
    for (from, value) in [(200, 2), (300, 1), (400, 1), (500, 2), (600, 1)] {
        record.history.entries.push(reads(value, op(1, from, from + 10)));
    }
    // Among reads after 110 ms, the last one that differs from the final value began at 500 ms.
    expect(&compute(&record, &PHASES), &[("converged_ms", 390.0)]);
}

/// A read's staleness can be measured if its value came from a write, but not if the value came from a compare-and-set.
#[test]
fn ages_are_of_what_was_written() {
    let of = |call: Call, answer: Value, from: u64| Entry {
        operation: Operation { key: Some(Key(0)), call },
        outcome: Outcome::Ok(Answer::Value(answer)),
        invoked_index: from,
        completed_index: from + 10,
        ..op(0, from, from + 10)
    };
    let cas = Call::Cas { from: Value::Int(1), to: Value::Int(2) };
    for (seen, known) in [(1, true), (2, false)] {
        let entries = vec![
            of(Call::Write(Value::Int(1)), Value::Nil, 100),
            of(cas.clone(), Value::Bool(true), 200),
            of(Call::Read, Value::Int(seen), 300),
        ];
        let mut record = Record::default();
        record.ended = at(6000);
        record.history.entries = entries;
        assert_eq!(compute(&record, &PHASES).contains_key("stale_share"), known, "{seen}");
    }
}

#[test]
fn ages_are_told_by_client() {
    let of = |call: Call, answer: Value, process: u32, from: u64| Entry {
        operation: Operation { key: Some(Key(0)), call },
        outcome: Outcome::Ok(Answer::Value(answer)),
        invoked_index: from,
        completed_index: from + 10,
        ..op(process, from, from + 10)
    };
    let mut record = Record::default();
    record.ended = at(6000);
    record.clients = vec!["c0".into(), "c1".into()];
    record.history.entries = vec![
        of(Call::Write(Value::Int(1)), Value::Nil, 0, 100),
        of(Call::Write(Value::Int(2)), Value::Nil, 0, 200),
        of(Call::Read, Value::Int(2), 0, 300),
        of(Call::Read, Value::Int(1), 1, 400),
        of(Call::Read, Value::Int(2), 1, 500),
    ];
    let expected = [("stale_c0_share", 0.0), ("stale_c1_share", 0.5), ("stale_c1_ms_max", 190.0)];
    expect(&compute(&record, &PHASES), &expected);
}

#[test]
fn liveness_is_of_the_calm_part_only() {
    let live = |record: &Record, min| properties::live(record, &compute(record, &PHASES), &PHASES, min).0;
    let faulty = record(0..3900, Vec::new());
    assert_eq!(live(&faulty, 1.0), Verdict::Pass);
    assert!(properties::available(&faulty, &compute(&faulty, &PHASES), 0.5).0.is_fail());
    assert!(live(&record(4500..4600, Vec::new()), 0.95).is_fail());
    assert!(matches!(live(&Record::default(), 0.9), Verdict::Unknown(_)));
}

#[test]
fn leaders_are_counted_and_missed() {
    let mut record = Record::default();
    record.ended = at(1000);
    let mut becomes = |ms: u64, node: u32, role: &str| {
        record.statuses.push(StatusChange {
            at: at(ms),
            node: Peer::node(node),
            role: role.into(),
            epoch: 1,
        });
    };
    becomes(0, 0, "follower");
    becomes(100, 0, "leader");
    becomes(600, 1, "leader");
    becomes(700, 1, "follower");
    becomes(900, 1, "leader");
    record.lives.push(ProcessChange { at: at(500), node: Peer::node(0), life: ProcessEvent::Crashed });
    record.marks.insert("leader elected".into(), 3);
    let metrics = compute(&record, &PHASES);
    expect(
        &metrics,
        &[
            ("elections_won", 3.0),
            ("leader_changes", 1.0),
            ("leader_first_ms", 100.0),
            ("leader_first_epoch", 1.0),
            // The leader crashes at 500 ms, and a new leader is elected at 600 ms.
            ("failover_ms_mean", 100.0),
            ("failover_ms_max", 100.0),
            // There is no leader at 500–600 and 700–900 ms: 300 of the 900 ms after startup.
            ("leaderless_ms_longest", 200.0),
            ("leaderless_share", 1.0 / 3.0),
            ("crashes", 1.0),
        ],
    );
    assert_eq!(properties::steady(&record, 3).0, Verdict::Pass);
    assert!(properties::steady(&record, 2).0.is_fail());
    assert_eq!(properties::reaches(&record, "leader elected").0, Verdict::Pass);
    assert!(properties::reaches(&record, "read repaired").0.is_fail());
    assert!(matches!(properties::sometimes(&record, "read repaired").0, Verdict::Unknown(_)));
}

#[test]
fn every_metric_is_in_the_catalogue() {
    let metrics = compute(&record(1000..1500, vec![fault(1000, Some(2000))]), &PHASES);
    for name in metrics.keys() {
        assert!(is_known(name), "{name}");
    }
    assert!(!is_known("residu") && !is_known("latency_<kind>_ms_p5") && !is_known("measure__mean"));
}

#[test]
fn metrics_of_one_client_are_known_by_name() {
    assert!(is_per_client("latency_c12_ms_p50") && is_per_client("stale_c3_share"));
    assert!(is_known("stale_c3_share") && is_known("stale_c3_ms_max") && !is_per_client("stale_share"));
    assert!(!is_per_client("latency_cas_ms_p50") && !is_per_client("latency_ms_p50"));
}

#[test]
fn time_in_which_nobody_asks_is_no_outage() {
    let mut record = record(0..0, Vec::new());
    record.history.entries.retain(|entry| !(at(1000)..at(3000)).contains(&entry.invoked));
    // Each operation takes 10 ms, and no reply arrives between 910 and 3010 ms.
    expect(&compute(&record, &PHASES), &[("outage_ms_longest", 10.0), ("outage_resolution_ms", 2090.0)]);
}
