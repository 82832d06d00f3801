//! Tests of PBFT, organised by the sections of the paper. The first 3f + 1 nodes are replicas, and the next node runs
//! the client library.

use models::consensus::pbft::{ByzantineBehavior, Liar, Pbft, Timer};
use sim_core::{Peer, Reply, Value};

use crate::common::stage::{Stage, done};

fn stage(faulty: u32, liars: &[(u32, ByzantineBehavior)]) -> Stage<Pbft> {
    let liars = liars.iter().map(|(replica, lie)| Liar { replica: *replica, lie: *lie }).collect();
    Stage::new(&Pbft { faulty, liars, checkpoint: 8, ..Pbft::default() }, 3 * faulty + 2)
}

/// The node that runs the client library when f = 1.
const LIBRARY: u32 = 4;

/// Triggers a view change: the client broadcasts `request`, then `replicas` time out on the primary.
fn change_view(stage: &mut Stage<Pbft>, request: u32, replicas: &[u32]) {
    stage.fire(LIBRARY, Timer::Unanswered(request));
    stage.deliver();
    replicas.iter().for_each(|replica| stage.fire(*replica, Timer::Suspect));
    stage.deliver();
}

#[test]
fn section_4_2_each_request_takes_three_phases() {
    for faulty in 1..=3 {
        let mut stage = stage(faulty, &[]);
        let n = 3 * faulty + 1;
        for value in 1..=3 {
            let write = stage.write(n, value);
            stage.deliver();
            assert_eq!(stage.replies_to(write), [(n, done(Value::Nil))]);
        }
        let kinds = ["submit", "pre-prepare", "prepare", "commit", "result"];
        let sent = kinds.map(|kind| stage.sent.get(kind).copied().unwrap_or(0));
        assert_eq!(sent, [1, n - 1, (n - 1) * (n - 1), n * (n - 1), n].map(|each| 3 * each), "f = {faulty}");
        assert_eq!(stage.sent.values().sum::<u32>(), sent.iter().sum::<u32>(), "f = {faulty}");
    }
}

#[test]
fn section_4_1_a_client_believes_what_f_plus_1_replicas_say() {
    let read = |liars: &[u32]| {
        let liars: Vec<_> = liars.iter().map(|replica| (*replica, ByzantineBehavior::WrongAnswers)).collect();
        let mut stage = stage(1, &liars);
        stage.write(LIBRARY, 7);
        stage.deliver();
        let read = stage.read(LIBRARY);
        // Deliver the replies in reverse replica order.
        stage.deliver_if(|_, _, kind| kind != "result");
        (0..LIBRARY).rev().for_each(|replica| stage.deliver_if(|from, _, _| from == replica));
        stage.replies_to(read)
    };
    assert_eq!(read(&[3]), [(LIBRARY, done(7))]);
    assert_eq!(read(&[2, 3]), [(LIBRARY, done(Value::Nil))]);
}

#[test]
fn section_4_4_replicas_replace_a_silent_primary() {
    let mut stage = stage(1, &[(0, ByzantineBehavior::Silence)]);
    let write = stage.write(LIBRARY, 7);
    change_view(&mut stage, write, &[1, 2, 3]);
    assert_eq!(stage.replies_to(write), [(LIBRARY, done(Value::Nil))]);
    // The client learns the new primary from the replies.
    stage.sent.clear();
    let read = stage.read(LIBRARY);
    stage.deliver();
    assert_eq!((stage.replies_to(read), stage.sent["submit"]), (vec![(LIBRARY, done(7))], 1));
}

#[test]
fn section_4_4_a_request_that_one_replica_has_executed_keeps_its_number() {
    let mut stage = stage(1, &[]);
    stage.write(LIBRARY, 7);
    stage.deliver_if(|_, to, kind| kind != "commit" || to == 1);
    stage.crash(1);
    stage.lose();
    // The primary of view 1 is down, so the others go on to view 2.
    let read = stage.read(LIBRARY);
    change_view(&mut stage, read, &[0, 2, 3]);
    assert_eq!(stage.replies_to(read), []);
    change_view(&mut stage, read, &[0, 2, 3]);
    assert_eq!(stage.replies_to(read), [(LIBRARY, done(7))]);
}

#[test]
fn section_4_4_one_replica_alone_changes_no_view() {
    let mut stage = stage(1, &[]);
    stage.fire(3, Timer::Suspect);
    stage.deliver();
    let write = stage.write(LIBRARY, 7);
    stage.deliver();
    assert_eq!(stage.replies_to(write), [(LIBRARY, done(Value::Nil))]);
    assert!(!stage.marks.contains(&"view begun"));
}

/// Returns the delays, in milliseconds, with which `replica` has set its view-change timer.
fn timeouts(stage: &Stage<Pbft>, replica: u32) -> Vec<u64> {
    let own = stage.armed.iter().filter(|(node, timer, _)| (*node, *timer) == (replica, Timer::Suspect));
    own.map(|(.., after)| after.0 / 1_000_000).collect()
}

/// Returns a cluster in which all replicas know a request, and the primary's proposal for it is lost.
fn stalled() -> Stage<Pbft> {
    let mut stage = stage(1, &[]);
    let write = stage.write(LIBRARY, 7);
    stage.fire(LIBRARY, Timer::Unanswered(write));
    stage.deliver_if(|_, _, kind| kind == "submit");
    stage.lose();
    stage
}

#[test]
fn section_4_4_only_backups_time_a_request() {
    let stage = stalled();
    assert_eq!([0, 1].map(|replica| timeouts(&stage, replica)), [vec![], vec![200]]);
}

#[test]
fn section_4_5_2_the_timeout_starts_once_a_view_and_doubles_without_a_limit() {
    let mut stage = stalled();
    stage.armed.clear();
    for _ in 1..=7 {
        (0..LIBRARY).for_each(|replica| stage.fire(replica, Timer::Suspect));
        stage.deliver_if(|_, _, kind| kind == "view-change");
        stage.lose();
    }
    // Replica 0 is the primary of view 4, in which it has no timer.
    assert_eq!(timeouts(&stage, 0), [200, 400, 800, 3200, 6400, 12_800]);
}

#[test]
fn section_4_5_2_the_timer_runs_until_the_new_view_executes_a_request() {
    let mut stage = stalled();
    stage.armed.clear();
    (0..LIBRARY).for_each(|replica| stage.fire(replica, Timer::Suspect));
    stage.deliver_if(|_, _, kind| kind == "view-change" || kind == "new-view");
    assert_eq!(timeouts(&stage, 2), [200], "`NewView` does not restart the timer");
}

#[test]
fn section_4_5_2_any_request_that_a_new_view_executes_ends_the_doubling() {
    let mut stage = stage(1, &[]);
    // Only replica 3 gets the first request.
    let unknown = stage.write(LIBRARY, 1);
    stage.fire(LIBRARY, Timer::Unanswered(unknown));
    stage.deliver_if(|_, to, _| to == 3);
    stage.lose();
    for _ in 1..=2 {
        (0..LIBRARY).for_each(|replica| stage.fire(replica, Timer::Suspect));
        stage.deliver();
    }
    assert_eq!(timeouts(&stage, 3), [200, 200, 400]);
    let write = stage.write(LIBRARY, 2);
    stage.deliver();
    assert_eq!(stage.replies_to(write), [(LIBRARY, done(Value::Nil))]);
    assert_eq!(timeouts(&stage, 3), [200, 200, 400, 200]);
}

#[test]
fn section_4_2_a_primary_that_equivocates_delays_requests() {
    let mut stage = stage(1, &[(0, ByzantineBehavior::Equivocation)]);
    stage.write(LIBRARY, 1);
    stage.deliver();
    // Replicas 1 and 3 get the first request again.
    let write = stage.write(LIBRARY, 2);
    stage.deliver();
    assert_eq!(stage.replies_to(write), []);
    change_view(&mut stage, write, &[1, 2, 3]);
    let read = stage.read(LIBRARY);
    stage.deliver();
    assert_eq!(stage.replies_to(write), [(LIBRARY, done(Value::Nil))]);
    assert_eq!(stage.replies_to(read), [(LIBRARY, done(2))]);
}

#[test]
fn section_4_3_a_replica_copies_the_state_of_a_checkpoint() {
    let mut stage = stage(1, &[]);
    stage.crash(3);
    for value in 1..=17 {
        stage.write(LIBRARY, value);
        stage.deliver_if(|_, to, _| to != 3);
        stage.lose();
    }
    stage.boot(3);
    stage.write(LIBRARY, 18);
    stage.deliver();
    assert!(stage.marks.contains(&"state copied"));
    // Now another replica can fail.
    stage.crash(2);
    let read = stage.read(LIBRARY);
    stage.deliver_if(|_, to, _| to != 2);
    assert_eq!(stage.replies_to(read), [(LIBRARY, done(18))]);
}

#[test]
fn replicas_remember_what_they_have_signed() {
    let mut stage = stage(1, &[]);
    stage.write(LIBRARY, 7);
    stage.deliver_if(|_, _, kind| kind != "commit");
    stage.lose();
    (0..LIBRARY).for_each(|replica| stage.crash(replica));
    (0..LIBRARY).for_each(|replica| stage.boot(replica));
    let read = stage.read(LIBRARY);
    stage.deliver();
    (0..2).for_each(|_| (0..LIBRARY).for_each(|replica| stage.fire(replica, Timer::Look)));
    stage.deliver();
    assert_eq!(stage.replies_to(read), [(LIBRARY, done(7))]);
}

#[test]
fn replicas_send_clients_to_their_library() {
    let mut stage = stage(1, &[]);
    let write = stage.write(0, 7);
    assert_eq!(stage.replies_to(write), [(0, Reply::Redirect(Some(Peer::node(LIBRARY))))]);
}
