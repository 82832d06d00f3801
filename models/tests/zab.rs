//! Tests of Zab, organised by the phases of the paper, and of ZooKeeper's read modes.

use models::consensus::zab::{Reads, Timer, Zab};
use sim_core::{Reply, Token, Value};

use crate::common::stage::Stage;

/// Returns `count` servers led by the last one. All logs are empty, so the highest ID wins the election.
fn servers(count: u32, reads: Reads) -> Stage<Zab> {
    let mut stage = Stage::new(&Zab { reads, ..Zab::default() }, count);
    elect(&mut stage, &(0..count).collect::<Vec<_>>());
    stage.sent.clear();
    stage
}

/// Makes the servers in `among` elect a leader, which starts a new epoch.
fn elect(stage: &mut Stage<Zab>, among: &[u32]) {
    let both = |from, to, _| among.contains(&from) && among.contains(&to);
    stage.deliver_if(both);
    among.iter().for_each(|server| stage.fire(*server, Timer::Elected));
    stage.deliver_if(both);
}

/// Returns the replies to `request` without their session tokens.
fn values(stage: &Stage<Zab>, request: u32) -> Vec<Reply> {
    let value = |(_, reply)| match reply {
        Reply::Told(answer, _) => Reply::Done(answer),
        other => other,
    };
    stage.replies_to(request).into_iter().map(value).collect()
}

fn done(value: impl Into<Value>) -> Vec<Reply> {
    vec![Reply::value(value.into())]
}

#[test]
fn phase_3_a_transaction_takes_three_messages_for_each_follower() {
    for n in [3, 5, 7] {
        let mut stage = servers(n, Reads::Local);
        for value in 1..=10 {
            // Half of the writes go to a follower, which forwards them.
            let write = stage.write(if value % 2 == 0 { 0 } else { n - 1 }, value);
            stage.deliver();
            assert_eq!(values(&stage, write), done(Value::Nil));
        }
        let sent = ["propose", "ack", "commit", "forward"].map(|kind| stage.sent[kind]);
        assert_eq!(sent, [10 * (n - 1), 10 * (n - 1), 10 * (n - 1), 5], "{n} servers");
        assert_eq!(stage.sent.values().sum::<u32>(), 30 * (n - 1) + 5, "{n} servers");
    }
}

#[test]
fn phase_1_the_next_leader_has_every_committed_transaction() {
    let mut stage = servers(3, Reads::Local);
    let write = stage.write(2, 7);
    // Server 1 has the write on disk, but only the leader knows that it is committed.
    stage.deliver_if(|from, to, _| from != 0 && to != 0);
    assert_eq!(values(&stage, write), done(Value::Nil));
    stage.crash(2);
    stage.lose();
    [0, 1].iter().for_each(|server| stage.fire(*server, Timer::Lost));
    elect(&mut stage, &[0, 1]);
    let read = stage.read(0);
    assert_eq!(values(&stage, read), done(7));
}

#[test]
fn phase_2_a_follower_loses_what_its_leader_lacks() {
    let mut stage = servers(3, Reads::Local);
    let lost = stage.write(2, 1);
    stage.crash(2);
    stage.lose();
    [0, 1].iter().for_each(|server| stage.fire(*server, Timer::Lost));
    elect(&mut stage, &[0, 1]);
    let write = stage.write(1, 2);
    stage.deliver();
    // The old leader returns with a transaction that nobody else has.
    stage.boot(2);
    stage.deliver();
    let read = stage.read(2);
    assert!(stage.marks.contains(&"history cut"));
    assert_eq!(
        [lost, write, read].map(|request| values(&stage, request)),
        [vec![], done(Value::Nil), done(2)]
    );
}

#[test]
fn phase_1_a_leader_gives_up_if_a_follower_has_a_later_history() {
    let mut stage = servers(5, Reads::Local);
    let write = stage.write(4, 7);
    stage.deliver_if(|from, to, _| from.min(to) > 1);
    assert_eq!(values(&stage, write), done(Value::Nil));
    stage.crash(4);
    stage.lose();
    (0..4).for_each(|server| stage.fire(server, Timer::Lost));
    stage.lose();
    // Server 1 considers itself elected although it lacks the transaction, and the others follow it.
    stage.fire(1, Timer::Elected);
    [2, 3].iter().for_each(|server| stage.fire(*server, Timer::Beat));
    stage.deliver_if(|_, to, _| to != 0 && to != 4);
    assert!(stage.marks.contains(&"leader gave up"));
    [2, 3].iter().for_each(|server| stage.fire(*server, Timer::Lost));
    elect(&mut stage, &[0, 1, 2, 3]);
    let read = stage.read(0);
    assert_eq!(values(&stage, read), done(7));
}

#[test]
fn reads_are_stale_unless_a_sync_precedes_them() {
    let read = |reads| {
        let mut stage = servers(3, reads);
        stage.write(2, 7);
        // Hold back the write from server 0.
        stage.deliver_if(|from, to, _| from != 0 && to != 0);
        let read = stage.read(0);
        let at_once = values(&stage, read);
        stage.deliver();
        (at_once, values(&stage, read))
    };
    assert_eq!(read(Reads::Local), (done(Value::Nil), done(Value::Nil)));
    assert_eq!(read(Reads::Sync), (vec![], done(7)));
    assert_eq!(read(Reads::Log), (vec![], done(7)));
}

#[test]
fn a_session_never_sees_an_older_state() {
    let mut stage = servers(3, Reads::Local);
    let write = stage.write(2, 7);
    stage.deliver_if(|from, to, _| from != 0 && to != 0);
    let returned = stage.replies_to(write).into_iter().find_map(|(_, reply)| match reply {
        Reply::Told(_, token) => Some(token),
        _ => None,
    });
    let token: Token = returned.expect("the position of the write");
    let read = stage.read_after(0, token);
    assert_eq!(values(&stage, read), []);
    stage.deliver();
    assert_eq!(values(&stage, read), done(7));
}
