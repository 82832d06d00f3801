//! Tests of the partitioned log against Kafka's documentation and improvement proposals (KIPs).

use models::messaging::log::cleanup::config::Cleanup;
use models::messaging::log::{Acks, PartitionedLog, Timer, Truncation};
use sim_core::{Reply, SimDuration, Value};

use crate::common::stage::{Stage, done};

/// The controller's node. Nodes 0 to 2 are brokers, and node 0 is the initial leader.
const CONTROLLER: u32 = 3;
const APPLICATION: u32 = 4;

type Cluster = Stage<PartitionedLog>;

fn cluster(settings: &PartitionedLog) -> Cluster {
    let mut stage = Stage::new(settings, 5);
    stage.deliver();
    stage.fire(APPLICATION, Timer::Ask);
    stage.deliver();
    stage.sent.clear();
    stage
}

/// Appends a record and makes the producer send it. Returns the request number.
fn append(stage: &mut Cluster, value: i64) -> u32 {
    let request = stage.append(APPLICATION, value);
    stage.advance(SimDuration::ms(5));
    stage.fire(APPLICATION, Timer::Send(0));
    request
}

/// Makes each running follower fetch again.
fn poll(stage: &mut Cluster) {
    stage.advance(SimDuration::ms(500));
    (0..3).filter(|node| stage.is_up(*node)).collect::<Vec<u32>>().into_iter().for_each(|node| {
        stage.fire(node, Timer::Fetch(0));
    });
    stage.deliver();
}

/// Advances time, with heartbeats, until the sessions of crashed brokers expire.
fn fail_over(stage: &mut Cluster) {
    for _ in 0..6 {
        stage.advance(SimDuration::secs(2));
        (0..3).filter(|node| stage.is_up(*node)).collect::<Vec<u32>>().into_iter().for_each(|node| {
            stage.fire(node, Timer::Heartbeat);
        });
        stage.deliver();
        stage.fire(CONTROLLER, Timer::Session);
        stage.deliver();
    }
    // The application tries each broker in turn.
    for _ in 0..3 {
        stage.fire(APPLICATION, Timer::Read(0));
        stage.deliver();
    }
}

/// Reads the log as a consumer and returns the replies.
fn read(stage: &mut Cluster) -> Vec<(u32, Reply)> {
    let request = stage.read(APPLICATION);
    stage.deliver();
    stage.replies_to(request)
}

fn records(values: &[i64]) -> Vec<(u32, Reply)> {
    vec![(APPLICATION, done(Value::List(values.iter().map(|value| Value::Int(*value)).collect())))]
}

#[test]
fn a_record_is_committed_once_all_in_sync_replicas_have_it() {
    let mut stage = cluster(&PartitionedLog::default());
    let request = append(&mut stage, 7);
    // Hold back broker 2's fetches, so it never confirms the record.
    stage.deliver_if(|from, _, kind| from != 2 || kind != "fetch");
    assert_eq!(stage.replies_to(request), []);
    let early = stage.read(APPLICATION);
    stage.deliver_if(|from, _, kind| from != 2 || kind != "fetch");
    assert_eq!(stage.replies_to(early), [(APPLICATION, done(Value::Nil))]);
    stage.deliver();
    assert_eq!(stage.replies_to(request), [(APPLICATION, done(0))]);
    assert_eq!(read(&mut stage), records(&[7]));
}

#[test]
fn with_acks_one_the_leader_acknowledges_alone() {
    let mut stage = cluster(&PartitionedLog { acks: Acks::One, ..PartitionedLog::default() });
    let request = append(&mut stage, 7);
    stage.deliver_if(|from, to, _| from.max(to) == APPLICATION);
    assert_eq!(stage.replies_to(request), [(APPLICATION, done(0))]);
    stage.crash(0);
    stage.lose();
    fail_over(&mut stage);
    assert_eq!(read(&mut stage), [(APPLICATION, done(Value::Nil))]);
}

#[test]
fn a_leader_without_enough_in_sync_replicas_refuses_records() {
    let mut stage = cluster(&PartitionedLog { min_insync_replicas: 2, ..PartitionedLog::default() });
    stage.crash(1);
    stage.crash(2);
    let before = append(&mut stage, 7);
    stage.deliver();
    fail_over(&mut stage);
    let after = append(&mut stage, 8);
    stage.deliver();
    assert_eq!((stage.replies_to(before), stage.replies_to(after)), (vec![], vec![]));
    // A follower restarts, catches up and rejoins the in-sync replicas.
    stage.boot(1);
    fail_over(&mut stage);
    poll(&mut stage);
    poll(&mut stage);
    assert_eq!(stage.replies_to(before), [(APPLICATION, done(0))]);
    stage.fire(APPLICATION, Timer::Send(0));
    stage.deliver();
    assert_eq!(stage.replies_to(after), [(APPLICATION, done(1))]);
}

/// Sets up the KIP-101 case: the second leader crashes before the last broker has refetched the records it truncated.
fn two_failovers(truncation: Truncation) -> Cluster {
    let mut stage = cluster(&PartitionedLog { truncation, ..PartitionedLog::default() });
    let request = append(&mut stage, 7);
    stage.deliver();
    assert_eq!(stage.replies_to(request), [(APPLICATION, done(0))]);
    stage.crash(0);
    for _ in 0..5 {
        stage.advance(SimDuration::secs(2));
        [1, 2].into_iter().for_each(|node| stage.fire(node, Timer::Heartbeat));
        stage.deliver();
    }
    stage.fire(CONTROLLER, Timer::Session);
    stage.deliver_if(|_, to, kind| to == 2 && kind == "metadata");
    stage.crash(1);
    stage.deliver();
    fail_over(&mut stage);
    stage
}

#[test]
fn truncation_to_the_high_watermark_loses_a_committed_record() {
    let mut stage = two_failovers(Truncation::HighWatermark);
    assert!(stage.marks.contains(&"log truncated"));
    assert_eq!(read(&mut stage), [(APPLICATION, done(Value::Nil))]);
}

#[test]
fn truncation_by_leader_epoch_keeps_it() {
    let mut stage = two_failovers(Truncation::LeaderEpoch);
    assert!(!stage.marks.contains(&"log truncated"));
    assert_eq!(read(&mut stage), records(&[7]));
}

#[test]
fn an_old_leader_discards_what_its_successor_lacks() {
    let mut stage = cluster(&PartitionedLog { acks: Acks::One, flush: true, ..PartitionedLog::default() });
    append(&mut stage, 7);
    stage.deliver_if(|from, to, _| from.max(to) == APPLICATION);
    stage.crash(0);
    stage.lose();
    fail_over(&mut stage);
    append(&mut stage, 8);
    stage.deliver();
    stage.boot(0);
    fail_over(&mut stage);
    poll(&mut stage);
    assert!(stage.marks.contains(&"log truncated"));
    [1, 2].into_iter().for_each(|node| stage.crash(node));
    fail_over(&mut stage);
    assert_eq!(read(&mut stage), records(&[8]));
}

#[test]
fn a_repeated_batch_is_in_the_log_once_if_the_producer_is_idempotent() {
    for (idempotence, expected) in [(true, vec![7]), (false, vec![7, 7])] {
        let mut stage = cluster(&PartitionedLog { idempotence, ..PartitionedLog::default() });
        let request = append(&mut stage, 7);
        stage.deliver_if(|_, _, kind| kind != "produced");
        stage.lose();
        // The request times out, and the producer connects again after its backoff. Then it resends the batch.
        for wait_ms in [30_000, 100, 0] {
            stage.advance(SimDuration::ms(wait_ms));
            stage.fire(APPLICATION, Timer::Send(0));
            stage.deliver();
        }
        poll(&mut stage);
        assert_eq!(
            stage.replies_to(request),
            [(APPLICATION, done(expected.len() as i64 - 1))],
            "{idempotence}"
        );
        assert_eq!(read(&mut stage), records(&expected));
    }
}

#[test]
fn only_an_unclean_election_prefers_availability() {
    for (unclean_leader_election, expected) in
        [(true, vec![(APPLICATION, done(Value::Nil))]), (false, vec![])]
    {
        let mut stage =
            cluster(&PartitionedLog { unclean_leader_election, flush: true, ..PartitionedLog::default() });
        [1, 2].into_iter().for_each(|node| stage.crash(node));
        fail_over(&mut stage);
        let request = append(&mut stage, 7);
        stage.deliver();
        assert_eq!(stage.replies_to(request), [(APPLICATION, done(0))]);
        stage.crash(0);
        stage.boot(1);
        fail_over(&mut stage);
        assert_eq!(stage.marks.contains(&"unclean election"), unclean_leader_election);
        assert_eq!(read(&mut stage), expected);
        // The last in-sync replica returns with the record.
        stage.boot(0);
        fail_over(&mut stage);
        let found = read(&mut stage);
        assert_eq!(found, if unclean_leader_election { expected } else { records(&[7]) });
    }
}

#[test]
fn a_follower_begins_where_its_leader_has_removed_what_it_lacks() {
    let cleanup = Cleanup {
        retention: Some(SimDuration::secs(60)),
        segment_time: SimDuration::secs(1),
        ..Cleanup::default()
    };
    let mut stage = cluster(&PartitionedLog { cleanup: Some(cleanup), ..PartitionedLog::default() });
    stage.crash(2);
    fail_over(&mut stage);
    append(&mut stage, 7);
    stage.deliver();
    // Each `fail_over` takes 12 s.
    (0..6).for_each(|_| fail_over(&mut stage));
    append(&mut stage, 8);
    stage.deliver();
    assert_eq!(read(&mut stage), records(&[7, 8]));
    [0, 1].into_iter().for_each(|node| stage.fire(node, Timer::Clean));
    assert_eq!(read(&mut stage), records(&[8]));
    stage.boot(2);
    fail_over(&mut stage);
    poll(&mut stage);
    poll(&mut stage);
    assert_eq!(stage.sent.get("expired"), Some(&1));
    // After the other brokers crash, broker 2 still has every retained record.
    [0, 1].into_iter().for_each(|node| stage.crash(node));
    fail_over(&mut stage);
    assert_eq!(read(&mut stage), records(&[8]));
}

#[test]
fn settings_that_cannot_work_are_refused_by_name() {
    let check = |settings: PartitionedLog, nodes| settings.check(nodes).expect_err("refused").path;
    let usual = PartitionedLog::default;
    assert_eq!(usual().check(5), Ok(()));
    for nodes in 0..3 {
        assert_eq!(check(usual(), nodes), "applications");
    }
    assert_eq!(check(usual(), 4), "replication_factor");
    assert_eq!(check(PartitionedLog { applications: u32::MAX, ..usual() }, 5), "applications");
    assert_eq!(check(PartitionedLog { min_insync_replicas: 4, ..usual() }, 5), "min_insync_replicas");
    assert_eq!(check(PartitionedLog { partitions: 0, ..usual() }, 5), "partitions");
    assert_eq!(
        check(PartitionedLog { delivery_timeout: SimDuration::secs(30), ..usual() }, 5),
        "delivery_timeout"
    );
    let cleanup = Some(Cleanup::default());
    assert_eq!(check(PartitionedLog { cleanup, ..usual() }, 5), "cleanup.retention");
    assert_eq!(check(PartitionedLog { linger: SimDuration::FOREVER, ..usual() }, 5), "delivery_timeout");
    assert_eq!(
        check(PartitionedLog { session_timeout: SimDuration::secs(3), ..usual() }, 5),
        "session_timeout"
    );
}
