//! Tests that each manual intervention (`Change`) affects its target and nothing else.

use sim_core::clients::script::Scripted;
use sim_core::clients::workload::OperationKind;
use sim_core::engine::WorldConfig;
use sim_core::faults::intervention::{Change, Entity};
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::records::{ProcessEvent, Record};
use sim_core::{Call, Crash, Distribution, Key, Load, Peer, SimDuration, Target, Time, Value, World};

use crate::common::{Beater, Config, at, clients, config, record};

/// The number and arrival time of each heartbeat from n0 to n1.
type Arrivals = Vec<(u64, Time)>;

fn changed(config: WorldConfig<Config>, changes: &[Change]) -> (Arrivals, Record) {
    let mut world: World<Beater> = World::create(config).expect("a sound configuration");
    world.change(changes).expect("sound changes");
    assert!(world.run(at(10), &mut ()).is_continue());
    let node = world.states().get(Peer::node(1)).expect("it is up");
    let seen = node.seen.iter().filter(|(from, ..)| *from == Peer::node(0));
    (seen.map(|(_, number, when)| (*number, *when)).collect(), world.into_record())
}

fn message(number: u64) -> (String, String, String, u64) {
    ("n0".into(), "n1".into(), "message".into(), number)
}

#[test]
fn one_message_is_lost_late_or_doubled_and_the_others_are_as_before() {
    let five = || config(3, SimDuration::ms(100));
    let (plain, before) = changed(five(), &[]);
    let arrival = |of: &Arrivals, number| -> Vec<Time> {
        of.iter().filter(|(own, _)| *own == number).map(|(_, when)| *when).collect()
    };
    let (from, to, kind, number) = message(4);
    let drop = Change::Drop { from, to, kind, number };
    let (from, to, kind, number) = message(7);
    let delay = Change::Delay { from, to, kind, number, by: SimDuration::ms(250) };
    let (from, to, kind, number) = message(9);
    let double = Change::Duplicate { from, to, kind, number, after: SimDuration::ms(5) };
    let (seen, after) = changed(five(), &[drop, delay, double]);
    assert!(arrival(&seen, 4).is_empty());
    assert_eq!(arrival(&seen, 7), [arrival(&plain, 7)[0] + SimDuration::ms(250)]);
    assert_eq!(arrival(&seen, 9), [arrival(&plain, 9)[0], arrival(&plain, 9)[0] + SimDuration::ms(5)]);
    for other in (1..=90).filter(|number| ![4, 7, 9].contains(number)) {
        assert_eq!(arrival(&seen, other), arrival(&plain, other), "beat {other}");
    }
    let recorded: Vec<(&str, usize)> =
        after.faults.iter().map(|fault| (fault.fault.name(), fault.line)).collect();
    assert_eq!(recorded, [("Drop", 0), ("Delay", 1), ("Duplicate", 2)], "each is in the record");
    assert_eq!(after.faults[0].detail, "message 4 from n0 to n1");
    assert_eq!((after.network.lost, after.network.duplicated), (1, 1));
    assert_ne!(after.fingerprint, before.fingerprint);
}

#[test]
fn what_never_happens_is_in_no_record() {
    let (from, to, kind, _) = message(1);
    let (_, record) =
        changed(config(3, SimDuration::ms(100)), &[Change::Drop { from, to, kind, number: 5000 }]);
    assert!(record.faults.is_empty());
}

#[test]
fn other_luck_from_an_instant_on_leaves_what_was_before() {
    let of = |entity, from| [Change::Reseed { entity, from, seed: 99 }];
    let link = || Entity::Link("n0".into(), "n1".into());
    let (plain, _) = changed(config(3, SimDuration::ms(100)), &[]);
    let (seen, _) = changed(config(3, SimDuration::ms(100)), &of(link(), SimDuration::secs(5)));
    let parted = plain.iter().zip(&seen).position(|(a, b)| a != b).expect("latencies are others");
    assert!((48..=51).contains(&parted), "the 50th beat is the first after 5 s: {parted}");
    // Reseeding a node does not affect the random draws of its links.
    let (seen, _) =
        changed(config(3, SimDuration::ms(100)), &of(Entity::Node("n0".into()), SimDuration::ZERO));
    assert_eq!(seen, plain);
    // Reseeding everything at time 0 gives the same run as the other seed.
    let (seen, _) = changed(config(3, SimDuration::ms(100)), &of(Entity::All, SimDuration::ZERO));
    let other = WorldConfig { seed: 99, ..config(3, SimDuration::ms(100)) };
    assert_eq!(seen, changed(other, &[]).0);
}

#[test]
fn a_fault_lines_luck_belongs_to_its_identity() {
    let line = |gap: u64| {
        let gap = Distribution::Uniform { min: SimDuration::ms(gap), max: SimDuration::ms(2 * gap) };
        let fault = Fault::Delay(Distribution::Uniform { min: SimDuration::ms(1), max: SimDuration::ms(50) });
        let when = Trigger::Every { gap, from: SimDuration::ZERO, until: None };
        PlannedFault::new(when, Target::One, fault).lasting(SimDuration::ms(300))
    };
    let run = |lines: &[(u32, u64)]| {
        let mut config = config(3, SimDuration::ms(100));
        config.faults = lines.iter().map(|&(id, gap)| PlannedFault { id: Some(id), ..line(gap) }).collect();
        let mut world: World<Beater> = World::create(config).expect("a sound configuration");
        assert!(world.run(at(10), &mut ()).is_continue());
        let faults = world.into_record().faults;
        let strikes = faults.into_iter().filter(|fault| lines[fault.line].0 == 7);
        strikes.map(|fault| (fault.at, fault.targets)).collect::<Vec<_>>()
    };
    let alone = run(&[(7, 500)]);
    assert!(alone.len() > 8);
    assert_eq!(run(&[(0, 400), (3, 700), (7, 500)]), alone);
}

#[test]
fn one_message_takes_the_latency_that_is_written() {
    let (plain, _) = changed(config(3, SimDuration::ms(100)), &[]);
    let (from, to, kind, number) = message(2);
    let deliver = Change::Deliver { from, to, kind, number, after: SimDuration::us(30) };
    let (mut hastened, _) = changed(config(3, SimDuration::ms(100)), &[deliver]);
    assert_eq!(hastened[1].1, Time::ZERO + SimDuration::ms(200) + SimDuration::us(30));
    hastened[1] = plain[1];
    assert_eq!(hastened, plain);
}

#[test]
fn the_next_timer_fires_early_and_once() {
    let (plain, _) = changed(config(3, SimDuration::ms(100)), &[]);
    let timeout = Change::Timeout { node: "n0".into(), at: SimDuration::ms(130) };
    let (hastened, record) = changed(config(3, SimDuration::ms(100)), &[timeout]);
    // Each message keeps its latency, and every heartbeat after the first is 70 ms early.
    let later: Arrivals =
        hastened[1..9].iter().map(|(number, at)| (*number, *at + SimDuration::ms(70))).collect();
    assert_eq!((hastened[0], later.as_slice()), (plain[0], &plain[1..9]));
    assert_eq!(
        (record.faults[0].fault.name(), record.faults[0].at),
        ("Timeout", Time::ZERO + SimDuration::ms(130))
    );
}

#[test]
fn a_fault_ends_before_its_time() {
    let run = |changes: &[Change]| {
        let mut config = config(3, SimDuration::ms(100));
        let crash = PlannedFault::new(
            Trigger::At(SimDuration::secs(2)),
            Target::Nodes(vec!["n2".into()]),
            Fault::Crash(Crash::LoseUnsynced),
        );
        config.faults = vec![crash.lasting(SimDuration::secs(5))];
        let (_, record) = changed(config, changes);
        let boots = record.lives.iter().filter(|life| life.life == ProcessEvent::Up && life.at > Time::ZERO);
        (record.faults[0].until, boots.map(|life| life.at).collect::<Vec<_>>())
    };
    assert_eq!(run(&[]), (Some(at(7)), vec![at(7)]));
    let end = |secs| [Change::End { fault: 0, at: SimDuration::secs(secs) }];
    assert_eq!(run(&end(3)), (Some(at(3)), vec![at(3)]));
    // Ending a fault before it is injected has no effect.
    assert_eq!(run(&end(1)), run(&[]));
}

#[test]
fn scripted_clients_ask_what_is_written() {
    let mut config = config(3, SimDuration::ZERO);
    config.clients = vec![clients(2, 1.0, SimDuration::secs(1), 1)];
    let step = |ms, client, ask, key, value| Scripted {
        at: SimDuration::ms(ms),
        client,
        operation: Some(ask),
        key,
        value,
        rng_index: None,
    };
    config.clients[0].load = Load::Script(vec![
        step(100, 1, OperationKind::Write, Some(3), Some(42)),
        step(100, 0, OperationKind::Read, Some(3), None),
        step(2_500, 1, OperationKind::Read, Some(5), None),
    ]);
    let entries = record(config).history.entries;
    let actual: Vec<_> = entries
        .iter()
        .map(|entry| (entry.invoked.0 / 1_000_000, entry.process % 2, entry.operation.clone()))
        .collect();
    let operation = |key, call| sim_core::Operation { key: Some(Key(key)), call };
    assert_eq!(
        actual,
        [
            (100, 0, operation(3, Call::Read)),
            (100, 1, operation(3, Call::Write(Value::Int(42)))),
            (2_500, 1, operation(5, Call::Read)),
        ]
    );
}

#[test]
fn changes_of_what_does_not_exist_are_refused() {
    let mut world: World<Beater> =
        World::create(config(3, SimDuration::ms(100))).expect("a sound configuration");
    let (from, to, kind, _) = message(1);
    let drop = |from: &str, to: &str, kind: &str, number| Change::Drop {
        from: from.into(),
        to: to.into(),
        kind: kind.into(),
        number,
    };
    for (change, path) in [
        (drop("n9", &to, &kind, 1), "interventions[0].from"),
        (drop(&from, "n0", &kind, 1), "interventions[0].to"),
        (drop(&from, &to, "append", 1), "interventions[0].kind"),
        (drop(&from, &to, &kind, 0), "interventions[0].number"),
        (
            Change::Reseed { entity: Entity::Fault(0), from: SimDuration::ZERO, seed: 1 },
            "interventions[0].entity",
        ),
        (Change::End { fault: 0, at: SimDuration::ZERO }, "interventions[0].fault"),
        (Change::Timeout { node: "c0".into(), at: SimDuration::ZERO }, "interventions[0].node"),
    ] {
        assert_eq!(world.change(&[change]).expect_err(path).path, path);
    }
}
