//! Tests of Multi-Paxos, organised by the sections of "Paxos Made Simple".

use models::consensus::paxos::{Bug, Paxos, Proposers, Timer};
use sim_core::{Peer, Reply, Value};

use crate::common::stage::{Stage, done};

/// Returns `count` servers. With `Proposers::Leader`, server 0 is elected leader.
fn servers(count: u32, proposers: Proposers, bug: Option<Bug>) -> Stage<Paxos> {
    let mut stage = Stage::new(&Paxos { proposers, bug, ..Paxos::default() }, count);
    if proposers == Proposers::Leader {
        stage.fire(0, Timer::Stand);
        stage.deliver();
    }
    stage.sent.clear();
    stage
}

fn count(stage: &Stage<Paxos>, kinds: &[&str]) -> Vec<u32> {
    kinds.iter().map(|kind| stage.sent.get(kind).copied().unwrap_or(0)).collect()
}

const KINDS: [&str; 5] = ["prepare", "promise", "accept", "accepted", "chosen"];

#[test]
fn section_3_a_leader_needs_phase_2_alone() {
    for n in [3, 5, 7] {
        let mut stage = servers(n, Proposers::Leader, None);
        for value in 1..=10 {
            let write = stage.write(0, value);
            stage.deliver();
            assert_eq!(stage.replies_to(write), [(0, done(Value::Nil))]);
        }
        let each = 10 * (n - 1);
        assert_eq!(count(&stage, &KINDS), [0, 0, each, each, each], "{n} servers");
        assert_eq!(stage.sent.values().sum::<u32>(), 3 * each, "{n} servers");
    }
}

#[test]
fn section_2_2_without_a_leader_each_value_takes_both_phases() {
    for n in [3, 5, 7] {
        let mut stage = servers(n, Proposers::Any, None);
        for value in 1..=10 {
            let proposer = value as u32 % n;
            let write = stage.write(proposer, value);
            stage.deliver();
            assert_eq!(stage.replies_to(write), [(proposer, done(Value::Nil))]);
        }
        let each = 10 * (n - 1);
        assert_eq!(count(&stage, &KINDS), [each; 5], "{n} servers");
    }
}

#[test]
fn section_2_2_a_new_leader_proposes_the_accepted_value_with_the_highest_number() {
    let read = |bug| {
        let mut stage = servers(3, Proposers::Leader, bug);
        // A majority accepts the value, but only the old leader learns that it is chosen.
        let write = stage.write(0, 7);
        stage.deliver_if(|from, to, _| from != 2 && to != 2);
        stage.crash(0);
        assert_eq!(stage.replies_to(write), [(0, done(Value::Nil))]);
        stage.lose();
        stage.fire(2, Timer::Stand);
        stage.deliver_if(|_, to, _| to != 0);
        let read = stage.read(2);
        stage.deliver_if(|_, to, _| to != 0);
        stage.replies_to(read)
    };
    assert_eq!(read(None), [(2, done(7))]);
    assert_eq!(read(Some(Bug::IgnoresAccepted)), [(2, done(Value::Nil))]);
}

/// The example of <https://brooker.co.za/blog/2021/11/16/paxos.html>, for servers that are acceptors and proposers.
#[test]
fn section_2_2_to_accept_a_proposal_is_to_promise_its_number() {
    let read = |bug| {
        let mut stage = servers(5, Proposers::Any, bug);
        let phase_1 = |_, _, kind| kind == "prepare" || kind == "promise";
        // n0 completes phase 1 with n1 and n2. Of its accept requests, the one to n4 is late, and the others are lost.
        stage.write(0, 1);
        stage.lose_if(|_, to, _| to > 2);
        stage.deliver_if(phase_1);
        stage.lose_if(|_, to, kind| to != 4 || kind != "accept");
        // n1 completes phase 1 with n2 and n3. Then n2 and n4 accept its value, n4 without having seen the prepare
        // request.
        let second = stage.write(1, 2);
        stage.lose_if(|from, to, _| from == 1 && (to == 0 || to == 4));
        stage.deliver_if(phase_1);
        stage.lose_if(|from, to, kind| from == 1 && (to == 0 || to == 3 || kind != "accept"));
        stage.deliver_if(|from, _, kind| from != 0 && kind != "chosen");
        assert_eq!(stage.replies_to(second), [(1, done(Value::Nil))]);
        stage.lose_if(|from, _, _| from == 1);
        // The late request arrives at n4. Then n3 reads, with n0 and n4 as its quorum.
        stage.deliver_if(|from, _, _| from == 0);
        stage.lose();
        let read = stage.read(3);
        let others = |node| node == 1 || node == 2;
        stage.deliver_if(|from, to, _| !others(from) && !others(to));
        stage.replies_to(read)
    };
    assert_eq!(read(None), [(3, done(2))]);
    assert_eq!(read(Some(Bug::KeepsPromise)), [(3, done(1))]);
}

#[test]
fn section_2_4_two_proposers_can_keep_each_other_from_success() {
    let mut stage = servers(3, Proposers::Any, None);
    let phase_1 = |_, _, kind| kind == "prepare" || kind == "promise";
    let writes = [stage.write(0, 1), stage.write(1, 2)];
    for round in 0..50 {
        // One proposer completes phase 1, so the other's accept requests come too late.
        stage.fire(round % 2, Timer::Stand);
        stage.deliver_if(phase_1);
        stage.deliver_if(|from, _, _| from != round % 2);
        assert!(stage.replies.is_empty(), "round {round}");
    }
    assert!(stage.marks.iter().filter(|mark| **mark == "leader elected").count() >= 50);
    // When the proposers take turns without interruption, both succeed.
    for node in [0, 1, 0] {
        stage.fire(node, Timer::Stand);
        stage.deliver();
    }
    let replies = writes.map(|write| stage.replies_to(write));
    assert_eq!(replies, [[(0, done(Value::Nil))], [(1, done(Value::Nil))]]);
}

#[test]
fn section_3_a_new_leader_fills_gaps_with_nothing() {
    let mut stage = servers(3, Proposers::Leader, None);
    stage.write(0, 1);
    stage.lose();
    let second = stage.write(0, 2);
    stage.deliver_if(|from, to, kind| (from, to, kind) == (0, 1, "accept"));
    stage.crash(0);
    stage.lose();
    stage.fire(1, Timer::Stand);
    stage.deliver_if(|_, to, _| to != 0);
    let (read, other) = (stage.read(1), stage.read(2));
    stage.deliver_if(|_, to, _| to != 0);
    // The first write is lost with its leader; the second survives.
    assert_eq!(stage.replies_to(read), [(1, done(2))]);
    assert_eq!(stage.replies_to(other), [(2, Reply::Redirect(Some(Peer::node(1))))]);
    assert_eq!(stage.replies_to(second), []);
}
