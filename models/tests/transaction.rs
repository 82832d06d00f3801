//! Tests of transactions across services, with crashes between protocol steps.

use models::coordination::transaction::{Protocol, Publish, ReplyPoint, Timer, Transactions};
use sim_core::{Reply, Value};

use crate::common::stage::{Stage, done};

/// The participating services. Node 0 is the coordinator.
const SERVICES: [u32; 3] = [1, 2, 3];

type Cluster = Stage<Transactions>;

fn cluster(protocol: Protocol) -> Cluster {
    Stage::new(&Transactions { protocol, ..Transactions::default() }, 4)
}

fn repeat(stage: &mut Cluster) {
    (0..4).filter(|node| stage.is_up(*node)).collect::<Vec<u32>>().into_iter().for_each(|node| {
        stage.fire(node, Timer::Repeat);
    });
    stage.deliver();
}

/// Reads the orders stored by the payment service, which owns the single test key.
fn paid(stage: &mut Cluster) -> Vec<(u32, Reply)> {
    let request = stage.read(SERVICES[1]);
    stage.replies_to(request)
}

fn orders(values: &[i64]) -> Vec<(u32, Reply)> {
    vec![(SERVICES[1], done(Value::List(values.iter().map(|value| Value::Int(*value)).collect())))]
}

#[test]
fn a_two_phase_commit_is_acknowledged_once_it_is_decided() {
    let mut stage = cluster(Protocol::TwoPhase);
    let request = stage.append(0, 7);
    stage.deliver_if(|from, _, kind| from != SERVICES[2] || kind != "told");
    assert_eq!(stage.replies_to(request), []);
    stage.deliver();
    assert_eq!((stage.replies_to(request), paid(&mut stage)), (vec![(0, Reply::done())], orders(&[7])));
}

#[test]
fn services_wait_for_a_coordinator_that_died_between_the_phases() {
    let mut stage = cluster(Protocol::TwoPhase);
    stage.append(0, 7);
    stage.deliver_if(|_, _, kind| kind == "prepare");
    stage.crash(0);
    repeat(&mut stage);
    assert_eq!(paid(&mut stage), orders(&[]));
    // Another order for this key is rejected until the restarted coordinator resolves the undecided transaction.
    stage.boot(0);
    let second = stage.append(0, 8);
    stage.deliver_if(|_, _, kind| kind == "prepare" || kind == "told");
    assert_eq!(stage.replies_to(second), [(0, Reply::Rejected)]);
    repeat(&mut stage);
    repeat(&mut stage);
    let third = stage.append(0, 9);
    stage.deliver();
    assert_eq!((stage.replies_to(third), paid(&mut stage)), (vec![(0, Reply::done())], orders(&[9])));
}

#[test]
fn an_event_survives_a_restart_in_the_outbox_alone() {
    for (publish, expected) in [(Publish::Outbox, &[7][..]), (Publish::DualWrite, &[][..])] {
        let mut stage = cluster(Protocol::Events { publish, reply: ReplyPoint::AtOnce });
        let request = stage.append(0, 7);
        stage.deliver_if(|_, to, _| to != SERVICES[1]);
        assert_eq!(stage.replies_to(request), [(0, Reply::done())]);
        stage.lose();
        stage.crash(SERVICES[0]);
        stage.boot(SERVICES[0]);
        repeat(&mut stage);
        assert_eq!(paid(&mut stage), orders(expected), "{publish:?}");
    }
}

#[test]
fn a_saga_goes_on_after_its_coordinator_has_restarted() {
    let mut stage = cluster(Protocol::Saga);
    stage.append(0, 7);
    stage.deliver_if(|from, _, _| from == 0);
    stage.crash(0);
    stage.boot(0);
    stage.deliver();
    assert_eq!((stage.marks.last().copied(), paid(&mut stage)), (Some("transaction resumed"), orders(&[7])));
}

#[test]
fn the_released_settings_run_the_same_nodes() {
    let mut stage = Stage::new(&models::coordination::transaction::Transactions::default(), 4);
    let request = stage.append(0, 7);
    stage.deliver();
    assert_eq!(stage.replies_to(request), [(0, Reply::done())]);
}
