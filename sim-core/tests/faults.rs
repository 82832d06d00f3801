//! Tests each fault's effect, duration and entry in the record.

use sim_core::engine::WorldConfig;
use sim_core::env::network::link::GilbertElliott;
use sim_core::faults::{ByzantineMode, Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::records::ProcessEvent;
use sim_core::types::units::Bandwidth;
use sim_core::{
    Bytes, Crash, Distribution, Node, Outcome, PartitionShape, Peer, Rate, Ratio, SimDuration, Target, Time,
    World,
};

use crate::common::{Beater, at, clients, config, record, world};

const N0: Peer = Peer::node(0);
const N1: Peer = Peer::node(1);

fn named(name: &str) -> Target {
    Target::Nodes(vec![name.into()])
}

/// Returns five nodes with 100 ms heartbeats and `fault` on n0 from 2 s to 4 s.
fn with(fault: Fault) -> WorldConfig<crate::common::Config> {
    let mut config = config(5, SimDuration::ms(100));
    config.faults.push(
        PlannedFault::new(Trigger::At(SimDuration::secs(2)), named("n0"), fault)
            .lasting(SimDuration::secs(2)),
    );
    config
}

/// Counts the heartbeats from `from` that reached `to` in the given time interval.
fn heard(world: &World<Beater>, from: Peer, to: Peer, between: (Time, Time)) -> usize {
    let seen = &world.states().get(to).expect("it is up").seen;
    seen.iter().filter(|(sender, _, when)| *sender == from && *when >= between.0 && *when < between.1).count()
}

const DURING: (Time, Time) = (Time(2_050_000_000), Time(4_000_000_000));
const AFTER: (Time, Time) = (Time(4_050_000_000), Time(6_000_000_000));

#[test]
fn a_crash_loses_memory_and_ends() {
    let world = world(with(Fault::Crash(Crash::LoseUnsynced)));
    assert_eq!(heard(&world, N0, N1, DURING), 0);
    assert!(heard(&world, N0, N1, AFTER) >= 18);
    assert_eq!(world.states().boots(N0), 2);
    assert_eq!(world.states().get(N0).expect("up again").seen.iter().filter(|s| s.2 < at(4)).count(), 0);
    let record = world.into_record();
    let lives: Vec<_> = record.lives.iter().map(|change| (change.at, change.node, change.life)).collect();
    assert_eq!(lives, [(at(2), N0, ProcessEvent::Crashed), (at(4), N0, ProcessEvent::Up)]);
    assert_eq!((record.faults[0].at, record.faults[0].until), (at(2), Some(at(4))));
    assert!(record.network.to_dead > 70);
}

#[test]
fn a_dead_lifes_timers_do_not_fire_in_the_next() {
    let mut config = with(Fault::Restart);
    config.faults[0].when = Trigger::At(SimDuration::ms(2_050));
    let world = world(config);
    let fired = &world.states().get(N0).expect("up").fired;
    assert_eq!(fired[0].0, Time(2_150_000_000), "the first beat of the new life, and none of the old");
    assert!(fired.windows(2).all(|pair| pair[1].0.0 - pair[0].0.0 == 100_000_000));
}

#[test]
fn a_pause_holds_everything_back_and_loses_nothing() {
    let world = world(with(Fault::Pause));
    assert_eq!(heard(&world, N0, N1, DURING), 0);
    let seen = &world.states().get(N0).expect("it lives").seen;
    let late = seen.iter().filter(|(_, _, when)| *when == at(4)).count();
    assert!((70..=84).contains(&late), "what waited is handled at the resumption: {late}");
    assert!(heard(&world, N0, N1, AFTER) >= 18);
    assert_eq!(world.states().boots(N0), 1);
}

#[test]
fn a_slow_node_is_late_even_where_work_is_free() {
    let world = world(with(Fault::Slow { factor: 1.0, extra: SimDuration::ms(30) }));
    // Each second, n0 handles 10 timers and 40 incoming heartbeats at 30 ms each, so it falls behind.
    assert!(heard(&world, N0, N1, DURING) < 12, "{}", heard(&world, N0, N1, DURING));
    assert!(heard(&world, N0, N1, (at(7), at(9))) >= 18);
}

#[test]
fn a_share_of_requests_ends_with_an_error_and_has_no_effect() {
    let fault = Fault::Errors(Ratio::new(0.25).expect("a ratio"));
    let text = ron::to_string(&fault).expect("a fault");
    assert!(text.starts_with("Errors("), "{text}");
    assert_eq!(ron::from_str(&text), Ok(fault.clone()));
    let mut config = with(fault);
    config.faults[0].target = Target::All;
    config.clients.push(clients(1, 200.0, SimDuration::secs(1), 1));
    config.clients[0].stop = Some(SimDuration::secs(6));
    let world = world(config);
    let written: usize =
        (0..5).filter_map(|node| world.states().disk(Peer::node(node))).map(|disk| disk.len(0)).sum();
    let record = world.into_record();
    let (ok, failed): (Vec<_>, Vec<_>) =
        record.history.entries.iter().partition(|entry| matches!(entry.outcome, Outcome::Ok(_)));
    assert_eq!(written, ok.len());
    assert!((70..=130).contains(&failed.len()), "a quarter of 400: {}", failed.len());
    assert!(failed.iter().all(|entry| (at(2)..AFTER.0).contains(&entry.completed)));
    assert_eq!((record.faults[0].fault.name(), record.faults[0].no_effect.as_deref()), ("Errors", None));
    let idle = crate::common::record(with(Fault::Errors(Ratio::ONE)));
    assert_eq!(idle.faults[0].no_effect.as_deref(), Some("it failed no request"));
}

#[test]
fn an_isolated_node_hears_nobody_and_what_is_in_flight_is_lost() {
    let world = world(with(Fault::partition(PartitionShape::Isolate)));
    assert_eq!(heard(&world, N0, N1, DURING) + heard(&world, N1, N0, DURING), 0);
    assert!(heard(&world, N1, Peer::node(2), DURING) >= 18);
    let record = world.into_record();
    assert_eq!(record.faults[0].detail, "n0 | n1 n2 n3 n4");
    assert!(record.network.blocked >= 150);
}

#[test]
fn one_way_partitions_stop_one_way() {
    let outbound = world(with(Fault::partition(PartitionShape::Outbound)));
    assert_eq!(heard(&outbound, N0, N1, DURING), 0);
    assert!(heard(&outbound, N1, N0, DURING) >= 18);
    let inbound = world(with(Fault::partition(PartitionShape::Inbound)));
    assert!(heard(&inbound, N0, N1, DURING) >= 18);
    assert_eq!(heard(&inbound, N1, N0, DURING), 0);
}

#[test]
fn a_partition_may_stop_a_share_or_a_kind() {
    let half = Ratio::new(0.5).expect("a ratio");
    let some =
        Fault::Partition { shape: PartitionShape::Isolate, clients: false, share: half, message_kind: None };
    let heard_half = heard(&world(with(some)), N0, N1, DURING);
    assert!((4..=16).contains(&heard_half), "{heard_half}");
    let kind = |name: &str| Fault::Partition {
        shape: PartitionShape::Isolate,
        clients: false,
        share: Ratio::ONE,
        message_kind: Some(name.into()),
    };
    assert!(heard(&world(with(kind("vote"))), N0, N1, DURING) >= 18);
    assert_eq!(
        heard(
            &world(with(kind(Beater::message_kind(&crate::common::Beat { sent: 0, number: 0 })))),
            N0,
            N1,
            DURING
        ),
        0
    );
}

#[test]
fn links_lose_delay_repeat_hold_back_and_narrow() {
    let lossy = world(with(Fault::Loss(Ratio::new(0.5).expect("a ratio"))));
    let left = heard(&lossy, N0, N1, DURING);
    assert!((4..=16).contains(&left), "{left}");
    assert!(heard(&lossy, N1, Peer::node(2), DURING) >= 18, "other links are as they were");

    let slow = world(with(Fault::Delay(Distribution::Fixed(SimDuration::ms(500)))));
    assert_eq!(heard(&slow, N0, N1, (Time(2_050_000_000), Time(2_500_000_000))), 0);
    assert!(heard(&slow, N0, N1, (Time(2_500_000_000), Time(4_000_000_000))) >= 14);

    let twice = record(with(Fault::Duplicate(Ratio::ONE)));
    assert!((140..=170).contains(&twice.network.duplicated), "{:?}", twice.network);

    let held = Fault::Reorder { share: Ratio::new(0.5).expect("a ratio"), by: SimDuration::secs(1) };
    let world_held = world(with(held));
    let numbers: Vec<u64> =
        world_held.states().get(N1).expect("up").seen.iter().filter(|s| s.0 == N0).map(|s| s.1).collect();
    assert!(numbers.windows(2).any(|pair| pair[0] > pair[1]), "some overtook others");

    let narrow = with(Fault::Bandwidth(Bandwidth::bytes_per_second(80.0).expect("a bandwidth")));
    // A heartbeat has 16 bytes, so at 80 bytes per second only five get through each second.
    let through = heard(&world(narrow), N0, N1, DURING);
    assert!((8..=11).contains(&through), "{through}");
}

#[test]
fn links_lose_in_bursts_damage_and_turn_large_messages_away() {
    let ratio = |share| Ratio::new(share).expect("a ratio");
    // The good state loses nothing and the bad state everything. Each lasts five messages on average.
    let (to_bad, to_good) = (ratio(0.2), ratio(0.2));
    let model = GilbertElliott { to_bad, to_good, loss_good: Ratio::ZERO, loss_bad: Ratio::ONE };
    let mut config = with(Fault::BurstLoss(model));
    config.groups[0].config.beat = SimDuration::ms(10);
    let bursts = world(config);
    let seen = &bursts.states().get(N1).expect("up").seen;
    let of_n0 = seen.iter().filter(|(from, _, when)| *from == N0 && *when >= DURING.0 && *when < DURING.1);
    let numbers: Vec<u64> = of_n0.map(|(_, number, _)| *number).collect();
    let gaps = numbers.windows(2).filter(|pair| pair[1] > pair[0] + 1).count();
    assert!((60..=135).contains(&numbers.len()), "about half arrive: {}", numbers.len());
    assert!(gaps < 35, "single losses would leave about 50 gaps: {gaps}");

    let damaged = record(with(Fault::Corrupt(ratio(0.5))));
    assert!((60..=100).contains(&damaged.network.corrupted), "{:?}", damaged.network);
    assert_eq!(damaged.network.lost, 0);

    let small = Fault::Mtu(Bytes(8));
    assert_eq!(heard(&world(with(small)), N0, N1, DURING), 0, "a beat has 16 bytes");
    assert!(heard(&world(with(Fault::Mtu(Bytes(16)))), N0, N1, DURING) >= 18);
}

#[test]
fn clocks_step_and_drift_and_timers_follow_the_clock() {
    let forward = world(with(Fault::ClockForward(SimDuration::secs(100))));
    let node = forward.states().get(N0).expect("up");
    let wall = |when: u64| node.fired.iter().find(|(now, _)| *now >= at(when)).expect("it beats").1;
    assert_eq!(wall(3).since(at(3)), SimDuration::secs(100));
    assert!(wall(5).since(at(5)) < SimDuration::ms(101));

    let fast = world(with(Fault::ClockDrift { ppm: 1e6 }));
    assert_eq!(heard(&fast, N0, N1, (Time(2_500_000_000), Time(3_500_000_000))), 20, "twice as fast");
    assert!(heard(&fast, N0, N1, (at(5), at(6))) <= 11);

    let frozen = world(with(Fault::ClockDrift { ppm: -1e6 }));
    assert_eq!(heard(&frozen, N0, N1, DURING), 0);
    assert!(heard(&frozen, N0, N1, AFTER) >= 18);
}

#[test]
fn a_line_strikes_when_its_trigger_says() {
    let strikes = |when: Trigger| {
        let mut config = config(5, SimDuration::ms(100));
        config.groups[0].config.leader = true;
        config.schedule.heal_at = SimDuration::secs(9);
        config.faults.push(PlannedFault::new(when, Target::One, Fault::Restart));
        record(config).faults.iter().map(|injection| injection.at).collect::<Vec<_>>()
    };
    assert_eq!(strikes(Trigger::At(SimDuration::secs(3))), [at(3)]);
    let every = Trigger::Every {
        gap: Distribution::Fixed(SimDuration::secs(2)),
        from: SimDuration::secs(1),
        until: Some(SimDuration::secs(8)),
    };
    assert_eq!(strikes(every), [at(3), at(5), at(7)]);
    let rate = Rate::per_second(5.0).expect("a rate");
    let randomly = strikes(Trigger::Randomly { rate, from: SimDuration::ZERO, until: None }).len();
    assert!((25..=70).contains(&randomly), "{randomly}");
    let chance = Trigger::Chance {
        probability: Ratio::new(0.25).expect("a ratio"),
        step: SimDuration::ms(100),
        from: SimDuration::ZERO,
        until: None,
    };
    let hits = strikes(chance).len();
    assert!((10..=35).contains(&hits), "{hits}");
    let on = |event, skip, times| Trigger::On {
        event,
        after: SimDuration::ms(5),
        skip,
        times,
        from: SimDuration::ZERO,
    };
    assert_eq!(strikes(on(TriggerCondition::Mark("third beat".into()), 0, 1)), [Time(305_000_000)]);
    // All five nodes emit the mark at 300 ms, and again after each restart. The trigger skips the first four.
    let marks = strikes(on(TriggerCondition::Mark("third beat".into()), 4, 3));
    assert_eq!((marks.len(), marks[0]), (3, Time(305_000_000)));
    assert!(marks[1] > marks[0], "the second strike waits for a mark that the first one led to");
    assert_eq!(strikes(on(TriggerCondition::Becomes("leader".into()), 0, 1)), [Time(5_000_000)]);
}

#[test]
fn targets_are_found_by_role_count_and_cause() {
    let hit = |target: Target| {
        let mut config = config(5, SimDuration::ms(100));
        config.groups[0].config.leader = true;
        let when = if target == Target::Cause {
            Trigger::On {
                event: TriggerCondition::Becomes("leader".into()),
                after: SimDuration::secs(1),
                skip: 0,
                times: 1,
                from: SimDuration::ZERO,
            }
        } else {
            Trigger::At(SimDuration::secs(1))
        };
        config.faults.push(PlannedFault::new(when, target, Fault::Pause).lasting(SimDuration::secs(1)));
        record(config).faults.first().map_or(Vec::new(), |injection| injection.targets.clone())
    };
    assert_eq!(hit(Target::Role("leader".into())), [N0]);
    assert_eq!(hit(Target::Cause), [N0]);
    assert_ne!(hit(Target::NotRole("leader".into())), [N0]);
    assert_eq!(hit(Target::Role("witness".into())), []);
    let sizes =
        [Target::One, Target::Some(2), Target::Minority, Target::Majority, Target::All].map(|t| hit(t).len());
    assert_eq!(sizes, [1, 2, 2, 3, 5]);
}

#[test]
fn a_swarm_leaves_lines_out_and_a_line_spares_a_quorum() {
    let mut config = config(5, SimDuration::ms(100));
    let crash =
        PlannedFault::new(Trigger::At(SimDuration::secs(1)), Target::All, Fault::Crash(Crash::KeepAll));
    config.faults = vec![crash.clone()];
    config.faults[0].min_running = 3;
    assert_eq!(record(config.clone()).faults[0].targets.len(), 2);
    config.faults = vec![crash];
    config.faults[0].probability = Ratio::new(0.5).expect("a ratio");
    let in_force = (0..200).filter(|seed| {
        config.seed = *seed;
        !record(config.clone()).faults.is_empty()
    });
    let count = in_force.count();
    assert!((75..=125).contains(&count), "{count}");
}

#[test]
fn everything_heals_and_nothing_strikes_after() {
    let mut config = config(5, SimDuration::ms(100));
    config.schedule.heal_at = SimDuration::secs(5);
    for fault in [
        Fault::Crash(Crash::Wipe),
        Fault::Pause,
        Fault::partition(PartitionShape::Halves),
        Fault::Loss(Ratio::ONE),
    ] {
        let every = Trigger::Every {
            gap: Distribution::Fixed(SimDuration::ms(700)),
            from: SimDuration::ZERO,
            until: None,
        };
        config.faults.push(PlannedFault::new(every, Target::One, fault));
    }
    let world = world(config);
    for from in 0..5 {
        for to in (0..5).filter(|to| *to != from) {
            let beats = heard(&world, Peer::node(from), Peer::node(to), (at(6), at(8)));
            assert!(beats >= 18, "{from} to {to}: {beats}");
        }
    }
    let record = world.into_record();
    assert_eq!(record.healed, Some(at(5)));
    assert!(record.faults.iter().all(|injection| injection.at < at(5) && injection.until <= Some(at(5))));
}

#[test]
fn a_plan_that_makes_no_sense_is_refused_with_its_place() {
    let refuse = |line: PlannedFault, path: &str, part: &str| {
        let mut config = config(3, SimDuration::ms(100));
        config.faults.push(line);
        let error = World::<Beater>::create(config).err().expect(part);
        assert!(error.path == path && error.message.contains(part), "{error}");
    };
    let line = |target, fault| PlannedFault::new(Trigger::At(SimDuration::ZERO), target, fault);
    refuse(line(named("n7"), Fault::Pause), "faults[0].target", "there are n0, n1, n2");
    refuse(line(Target::Some(4), Fault::Pause), "faults[0].target", "3 nodes");
    refuse(line(Target::Cause, Fault::Pause), "faults[0].target", "On(");
    refuse(line(Target::Zone("z".into()), Fault::Pause), "faults[0].target", "no zone");
    refuse(line(Target::Clients, Fault::Pause), "faults[0].target", "clients have no");
    refuse(line(Target::One, Fault::ClockDrift { ppm: f64::NAN }), "faults[0].fault.ppm", "found NaN");
    refuse(line(Target::One, Fault::SlowDisk { factor: 0.5 }), "faults[0].fault.factor", "1 or more");
}

#[test]
fn a_liar_repeats_itself_and_uses_other_names() {
    let numbers = |world: &World<Beater>, from: Peer, to: Peer, between: (Time, Time)| -> Vec<u64> {
        let seen = &world.states().get(to).expect("it is up").seen;
        let received = seen
            .iter()
            .filter(|(sender, _, when)| *sender == from && *when >= between.0 && *when < between.1);
        received.map(|(_, number, _)| *number).collect()
    };
    let (n2, before) = (Peer::node(2), (Time::ZERO, Time(2_000_000_000)));
    let lie = |how| world(with(Fault::Lie { kind: how, share: Ratio::ONE }));

    let replay = lie(ByzantineMode::Replay);
    assert!(numbers(&replay, N0, N1, before).is_sorted() && numbers(&replay, N0, N1, AFTER).is_sorted());
    let repeated = numbers(&replay, N0, N1, DURING);
    assert!(!repeated.is_sorted() && repeated.len() >= 19, "{repeated:?}");

    // Forged heartbeats appear to come from other nodes, so fewer come from n0.
    let forged = lie(ByzantineMode::Forge);
    let heard = |from: Peer| numbers(&forged, from, N1, DURING).len();
    assert!(heard(N0) < 12 && heard(n2) > 20, "{} and {}", heard(N0), heard(n2));
    assert!(numbers(&forged, N0, N1, AFTER).len() >= 19, "it ends");

    let two_faced = lie(ByzantineMode::Equivocate);
    let (odd, even) = (numbers(&two_faced, N0, N1, DURING), numbers(&two_faced, N0, n2, DURING));
    let behind = odd.iter().zip(&even).filter(|(odd, even)| *odd < *even).count();
    assert!(behind > 15, "{odd:?} and {even:?}");
}

#[test]
fn faults_wait_for_messages_and_for_events_in_order() {
    let times_of = |when: Trigger| -> Vec<Time> {
        let mut config = config(3, SimDuration::ms(100));
        config.groups[0].config.leader = true;
        config.faults.push(PlannedFault::new(when, Target::Cause, Fault::Pause).lasting(SimDuration::ms(1)));
        record(config).faults.iter().map(|injection| injection.at).collect()
    };
    let on =
        |event| Trigger::On { event, after: SimDuration::ZERO, skip: 0, times: 1, from: SimDuration::ZERO };
    assert_eq!(times_of(on(TriggerCondition::Sends("message".into()))), [Time(100_000_000)]);
    let arrived = times_of(on(TriggerCondition::Receives("message".into())));
    assert!(arrived.len() == 1 && arrived[0] > Time(100_000_000) && arrived[0] < Time(110_000_000));
    let in_order = |events: &[TriggerCondition]| Trigger::InOrder {
        events: events.to_vec(),
        after: SimDuration::ZERO,
        times: 1,
    };
    let (mark, sends) =
        (TriggerCondition::Mark("third beat".into()), TriggerCondition::Sends("message".into()));
    // A node emits the mark after sending its third heartbeat, so the first message sent after the mark is another
    // node's.
    assert_eq!(times_of(in_order(&[mark.clone(), sends.clone()])), [Time(300_000_000)]);
    assert_eq!(times_of(in_order(&[mark.clone(), mark.clone(), mark, sends])), [Time(400_000_000)]);
    assert_eq!(times_of(in_order(&[TriggerCondition::Crashes, TriggerCondition::Boots])), []);
}

#[test]
fn a_fault_lasts_until_an_event() {
    let mut config = config(3, SimDuration::ms(100));
    let isolate = PlannedFault::new(
        Trigger::At(SimDuration::ms(50)),
        named("n1"),
        Fault::partition(PartitionShape::Isolate),
    );
    let until = Some(TriggerCondition::Mark("third beat".into()));
    config.faults.push(PlannedFault { until, ..isolate });
    let mut world: World<Beater> = World::create(config).expect("a sound configuration");
    let _ = world.run(Time(1_000_000_000), &mut ());
    assert_eq!(world.into_record().faults[0].until, Some(Time(300_000_000)));
}

#[test]
fn the_unusual_is_done_while_the_fault_lasts() {
    let world = world(with(Fault::Buggify(Ratio::ONE)));
    assert_eq!(heard(&world, N0, N1, DURING), 0);
    assert!(heard(&world, N0, N1, AFTER) >= 18);
    assert!((19..=21).contains(&world.into_record().marks["silent beat"]));
}

#[test]
fn a_fault_waits_for_the_first_answer_to_a_client() {
    let mut config = config(3, SimDuration::ZERO);
    config.clients.push(clients(1, 10.0, SimDuration::secs(1), 1));
    let when = Trigger::On {
        event: TriggerCondition::Replies,
        after: SimDuration::ZERO,
        skip: 0,
        times: 1,
        from: SimDuration::ZERO,
    };
    config.faults.push(PlannedFault::new(when, Target::Cause, Fault::Pause).lasting(SimDuration::ms(1)));
    let record = record(config);
    let (injection, first) = (&record.faults[0], &record.history.entries[0]);
    assert_eq!(Some(injection.targets[0]), first.answered_by);
    assert!(injection.at > first.invoked && injection.at < first.completed, "{:?}", injection.at);
}

#[test]
fn a_calm_line_strikes_only_after_a_time_without_faults() {
    let mut config = with(Fault::Pause);
    let every = Trigger::Every {
        gap: Distribution::Fixed(SimDuration::secs(1)),
        from: SimDuration::ZERO,
        until: None,
    };
    let restart = PlannedFault::new(every, named("n1"), Fault::Restart);
    config.faults.push(PlannedFault { quiet_period: SimDuration::ms(1_500), ..restart });
    let mut world: World<Beater> = World::create(config).expect("a sound configuration");
    let _ = world.run(at(9), &mut ());
    let injections = world.into_record().faults.into_iter().filter(|fault| fault.line == 1);
    // The fault is injected at 1 s, skipped during and just after the pause from 2 s to 4 s, and then injected every
    // other second.
    assert_eq!(injections.map(|fault| fault.at).collect::<Vec<_>>(), [at(1), at(6), at(8)]);
}

#[test]
fn nodes_are_struck_in_turn() {
    let mut config = config(3, SimDuration::ms(100));
    let every = Trigger::Every {
        gap: Distribution::Fixed(SimDuration::secs(1)),
        from: SimDuration::ZERO,
        until: None,
    };
    config.faults.push(PlannedFault::new(every, Target::InTurn, Fault::Restart));
    let targets: Vec<Peer> = record(config).faults.iter().flat_map(|fault| fault.targets.clone()).collect();
    assert!(targets.len() >= 4, "{targets:?}");
    assert!(targets.iter().enumerate().all(|(turn, node)| node.index() == turn % 3), "{targets:?}");
}
