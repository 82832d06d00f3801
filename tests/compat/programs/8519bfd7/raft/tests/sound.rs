//! Tests the store without a bug, and under faults that a hunt does not inject.

use raft_kv::RaftKv;
use squall::testing::check;

#[test]
fn a_healthy_cluster_serves_its_clients() {
    check::<RaftKv>("cluster.ron", &[], 3);
}

/// With slow syncs, most power losses tear a record.
const TORN_WRITES: [&str; 4] = [
    "cluster.nodes=3",
    "run.duration=2s",
    r#"cluster.disk.sync=Exponential(mean: "10ms")"#,
    r#"faults=[(when: Every(gap: Fixed("600ms")), target: All, fault: Crash(Torn), duration: Fixed("20ms"))]"#,
];

#[test]
fn acknowledged_writes_survive_power_losses() {
    check::<RaftKv>("cluster.ron", &TORN_WRITES, 12);
}

#[test]
#[should_panic(expected = "linearizable")]
fn writes_that_are_acknowledged_before_the_sync_do_not() {
    let bug = ["model.RaftKv.bug=AcknowledgesBeforeSync"];
    check::<RaftKv>("cluster.ron", &[&TORN_WRITES[..], &bug].concat(), 12);
}
