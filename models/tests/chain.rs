//! Tests of chain replication, organised by the sections of the paper.

use models::stores::chain::{Chain, Timer};
use sim_core::{Peer, Reply, SimDuration, Value};

use crate::common::stage::{Stage, done};

/// Returns a chain whose servers have all received the master's initial configuration.
fn chain(servers: u32) -> Stage<Chain> {
    let mut stage = Stage::new(&Chain::default(), servers + 1);
    stage.deliver();
    stage.sent.clear();
    stage
}

/// Advances by `time`, firing heartbeats and delivering all messages every 100 ms.
fn pass(stage: &mut Stage<Chain>, nodes: u32, time: SimDuration) {
    for _ in 0..time.0 / SimDuration::ms(100).0 {
        stage.advance(SimDuration::ms(100));
        (0..nodes).filter(|node| stage.is_up(*node)).collect::<Vec<u32>>().into_iter().for_each(|node| {
            stage.fire(node, Timer::Heartbeat);
        });
        stage.deliver();
    }
}

fn ask(node: u32) -> Reply {
    Reply::Redirect(Some(Peer::node(node)))
}

#[test]
fn section_3_updates_enter_at_the_head_and_the_tail_replies() {
    let mut stage = chain(3);
    let update = stage.write(0, 7);
    stage.deliver();
    assert_eq!(stage.replies_to(update), [(2, done(Value::Nil))]);
    // One forward and one acknowledgement on each of the two links.
    assert_eq!((stage.sent["forward"], stage.sent["ack"]), (2, 2));
    let (query, at_head, at_tail) = (stage.read(2), stage.read(0), stage.write(2, 8));
    assert_eq!(stage.replies_to(query), [(2, done(7))]);
    assert_eq!(
        (stage.replies_to(at_head), stage.replies_to(at_tail)),
        (vec![(0, ask(2))], vec![(2, ask(0))])
    );
}

#[test]
fn section_3_1_failure_of_the_head_loses_what_it_has_not_forwarded() {
    let mut stage = chain(3);
    let lost = stage.write(0, 7);
    stage.crash(0);
    stage.lose();
    pass(&mut stage, 4, SimDuration::secs(2));
    assert_eq!(stage.marks, ["server removed"]);
    let next = stage.write(1, 8);
    stage.deliver();
    assert_eq!(stage.replies_to(next), [(2, done(Value::Nil))]);
    // The old head returns, discards its update, and becomes the tail.
    stage.boot(0);
    pass(&mut stage, 4, SimDuration::secs(1));
    assert_eq!(stage.marks, ["server removed", "log rewound", "server added"]);
    let query = stage.read(0);
    assert_eq!((stage.replies_to(query), stage.replies_to(lost)), (vec![(0, done(8))], vec![]));
}

#[test]
fn section_3_1_failure_of_the_tail_completes_what_its_predecessor_has() {
    let mut stage = chain(3);
    let update = stage.write(0, 7);
    stage.deliver_if(|_, to, _| to == 1);
    stage.crash(2);
    let query = stage.read(1);
    assert_eq!((stage.replies_to(update), stage.replies_to(query)), (vec![], vec![(1, ask(2))]));
    pass(&mut stage, 4, SimDuration::secs(2));
    let query = stage.read(1);
    assert_eq!(stage.replies_to(update), [(1, done(Value::Nil))]);
    assert_eq!(stage.replies_to(query), [(1, done(7))]);
}

#[test]
fn section_3_1_failure_of_another_server_has_its_predecessor_repeat_updates() {
    let mut stage = chain(3);
    let update = stage.write(0, 7);
    stage.deliver_if(|_, to, _| to == 1);
    stage.crash(1);
    stage.lose();
    pass(&mut stage, 4, SimDuration::secs(2));
    assert_eq!(stage.replies_to(update), [(2, done(Value::Nil))]);
}

#[test]
fn section_3_1_a_new_tail_answers_once_it_has_everything() {
    let mut stage = chain(4);
    for value in 1..=5 {
        stage.write(0, value);
        stage.deliver();
    }
    stage.crash(1);
    // The new server's acknowledgements are held back, so the old tail keeps serving.
    for _ in 0..20 {
        stage.advance(SimDuration::ms(100));
        [0, 2, 3, 4].into_iter().for_each(|node| stage.fire(node, Timer::Heartbeat));
        stage.deliver_if(|from, _, kind| from != 3 || kind != "ack");
    }
    let (old, new) = (stage.read(2), stage.read(3));
    assert_eq!((stage.replies_to(old), stage.replies_to(new)), (vec![(2, done(5))], vec![(3, ask(2))]));
    // Once the acknowledgements arrive, a query waits at the old tail until the master has reconfigured the chain.
    stage.deliver_if(|_, _, kind| kind == "ack");
    let waiting = stage.read(2);
    assert_eq!(stage.replies_to(waiting), []);
    stage.deliver();
    let new = stage.read(3);
    assert_eq!((stage.replies_to(waiting), stage.replies_to(new)), (vec![(2, ask(3))], vec![(3, done(5))]));
}

#[test]
fn a_tail_that_hears_nothing_of_the_master_answers_no_queries() {
    let mut stage = chain(3);
    stage.advance(SimDuration::ms(899));
    let early = stage.read(2);
    stage.advance(SimDuration::ms(1));
    let late = stage.read(2);
    assert_eq!(stage.replies_to(early), [(2, done(Value::Nil))]);
    assert_eq!(stage.replies_to(late), [(2, Reply::Redirect(None))]);
}
