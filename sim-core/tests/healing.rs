//! Tests that a fault's effect on work in progress ends with the fault, and that overlapping faults do not compound.

use sim_core::engine::WorldConfig;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::records::Record;
use sim_core::types::units::Bandwidth;
use sim_core::{
    DiskConfig, Distribution, Outcome, PartitionShape, Peer, ProcessorConfig, Ratio, SimDuration, Target,
    Time, World,
};

use crate::common::{Beater, at, clients, config, record, world};

const HOUR: SimDuration = SimDuration::secs(3600);

/// Returns three nodes with heartbeats and durable client writes, and `fault` on all of them from 2 s to 4 s.
fn with(fault: &Fault, in_order: bool) -> WorldConfig<crate::common::Config> {
    let mut config = config(3, SimDuration::ms(100));
    config.network.link.in_order = in_order;
    config.groups[0].disk = DiskConfig { sync: Distribution::Fixed(SimDuration::ms(1)), bandwidth: None };
    let work = Distribution::Fixed(SimDuration::us(10));
    config.groups[0].processor = ProcessorConfig { request: work, ..ProcessorConfig::default() };
    config.clients = vec![clients(3, 30.0, HOUR, 1)];
    (config.schedule.stop_at, config.schedule.heal_at) = (SimDuration::secs(6), SimDuration::secs(7));
    config.schedule.end_at = SimDuration::secs(8);
    let line = PlannedFault::new(Trigger::At(SimDuration::secs(2)), Target::All, fault.clone());
    config.faults.push(line.lasting(SimDuration::secs(2)));
    config
}

/// Returns the longest operation latency, counting only time after the fault ended.
fn longest(record: &Record) -> SimDuration {
    let entries = record.history.entries.iter();
    entries.map(|entry| entry.completed.since(entry.invoked.max(at(4)))).max().expect("clients ask")
}

#[test]
fn what_a_fault_held_up_goes_on_when_it_ends() {
    let share = |share| Ratio::new(share).expect("a ratio");
    let faults = [
        Fault::SlowDisk { factor: 1e300 },
        Fault::Slow { factor: 1.0, extra: HOUR },
        Fault::Slow { factor: 1e300, extra: SimDuration::ZERO },
        Fault::Delay(Distribution::Fixed(HOUR)),
        Fault::Reorder { share: share(0.5), by: HOUR },
        Fault::Bandwidth(Bandwidth::bytes_per_second(0.01).expect("a bandwidth")),
        Fault::Pause,
    ];
    for in_order in [false, true] {
        for fault in &faults {
            let world = world(with(fault, in_order));
            let beats = |from: Time, until: Time| {
                let seen = &world.states().get(Peer::node(1)).expect("up").seen;
                seen.iter().filter(|(_, _, when)| *when >= from && *when < until).count()
            };
            let (between, after) = (beats(at(4), Time(4_030_000_000)), beats(Time(4_030_000_000), at(6)));
            assert!((36..=44).contains(&after), "{fault:?}: the usual beats follow: {after}");
            let held_up = matches!(fault, Fault::Delay(_) | Fault::Bandwidth(_));
            assert!(
                !held_up || between >= 36,
                "{fault:?}: two seconds' beats of two nodes arrive: {between}"
            );
            let record = world.into_record();
            let entries = &record.history.entries;
            assert!(
                entries.len() > 400 && entries.iter().all(|e| matches!(e.outcome, Outcome::Ok(_))),
                "{fault:?}"
            );
            let slow = entries
                .iter()
                .filter(|entry| entry.completed.since(entry.invoked) > SimDuration::ms(200))
                .count();
            assert!(slow > 20, "{fault:?}: it is felt: {slow}");
            assert!(
                longest(&record) < SimDuration::ms(250),
                "{fault:?}, in order {in_order}: {}",
                longest(&record)
            );
        }
    }
}

#[test]
fn what_is_left_of_a_sync_proceeds_at_the_usual_speed() {
    let mut config = with(&Fault::SlowDisk { factor: 1_000.0 }, false);
    config.groups[0].disk.sync = Distribution::Fixed(SimDuration::ms(10));
    config.clients = vec![clients(1, 1_000.0, HOUR, 1)];
    (config.clients[0].start, config.schedule.stop_at) = (SimDuration::ms(2_500), SimDuration::ms(2_510));
    let record = record(config);
    // The first sync starts about 5 ms after the first request and would take 10 s. It is 15% done when the fault ends
    // at 4 s.
    let first = record.history.entries.iter().map(|entry| entry.completed).min().expect("asked");
    assert!(
        first > Time(4_008_000_000) && first < Time(4_019_000_000),
        "8.5 ms and a link's latency: {first}"
    );
}

/// Ten faults of one kind are no worse than one.
#[test]
fn faults_that_overlap_have_the_strength_of_the_strongest() {
    let took = |times: usize, fault: Fault| {
        let mut config = with(&fault, false);
        let line = config.faults[0].clone();
        config.faults.extend(vec![line; times - 1]);
        let record = record(config);
        let mut took: Vec<SimDuration> = Vec::new();
        let during = |e: &&sim_core::Entry| e.invoked > at(2) && e.invoked < at(3);
        took.extend(record.history.entries.iter().filter(during).map(|e| e.completed.since(e.invoked)));
        took
    };
    for fault in [
        Fault::SlowDisk { factor: 3.0 },
        Fault::Slow { factor: 3.0, extra: SimDuration::us(50) },
        Fault::Delay(Distribution::Fixed(SimDuration::ms(20))),
    ] {
        assert_eq!(took(1, fault.clone()), took(10, fault.clone()), "{fault:?}");
    }
}

#[test]
fn a_clock_is_set_right_after_it_drifted() {
    for ppm in [-1e6, 2e6] {
        let mut config = with(&Fault::ClockDrift { ppm }, false);
        config.faults.push(config.faults[0].clone());
        let world = world(config);
        let fired = &world.states().get(Peer::node(0)).expect("up").fired;
        let (_, wall) = fired.last().expect("it beats");
        assert!(at(8).since(*wall) <= SimDuration::ms(100), "{ppm}: {wall}");
    }
}

#[test]
fn a_fault_that_changes_nothing_says_so() {
    let reason = |fault: Fault, target: Target| {
        let mut config = with(&fault, false);
        config.faults[0].target = target;
        let record = record(config);
        assert_eq!(record.effective_faults().count(), usize::from(record.faults[0].no_effect.is_none()));
        record.faults[0].no_effect.as_deref().map(str::to_string)
    };
    let groups = |groups: &[&[&str]]| {
        let owned = |group: &&[&str]| group.iter().map(ToString::to_string).collect();
        Fault::partition(PartitionShape::Groups(groups.iter().map(owned).collect()))
    };
    let idle = [
        (groups(&[&["n0", "n1"], &[]]), "nobody is on the other side"),
        (Fault::partition(PartitionShape::Isolate), "nobody is on the other side"),
        (Fault::partition(PartitionShape::MajoritiesRing), "nobody is on the other side"),
        (groups(&[&["c0"], &["c1"]]), "nobody is on the other side"),
        (Fault::Slow { factor: 1.0, extra: SimDuration::ZERO }, "a factor of 1"),
        (Fault::Loss(Ratio::ZERO), "a share of 0"),
        (Fault::Delay(Distribution::ZERO), "a delay of 0"),
    ];
    for (fault, expected) in idle {
        assert_eq!(reason(fault.clone(), Target::All).as_deref(), Some(expected), "{fault:?}");
    }
    for fault in [groups(&[&["n0"], &["n1"]]), Fault::partition(PartitionShape::Isolate)] {
        assert_eq!(reason(fault.clone(), Target::One), None, "{fault:?}");
    }
    for fault in [Fault::SyncFails(Ratio::ONE), Fault::SlowDisk { factor: 2.0 }] {
        let mut config = with(&fault, false);
        config.groups[0].config.halts = true;
        assert_eq!(record(config.clone()).faults[0].no_effect.as_deref(), None, "{fault:?}");
        config.clients.clear();
        assert_eq!(
            record(config).faults[0].no_effect.as_deref(),
            Some("these nodes never sync"),
            "{fault:?}"
        );
    }
    let mut config = with(&Fault::Pause, false);
    config.faults[0].target = Target::Role("leader".into());
    let record = record(config);
    assert_eq!((record.faults.len(), record.marks["fault without a target"]), (0, 1));
}

/// A process that sees a failed sync only after the fault has ended still halts, and must be restarted.
#[test]
fn a_process_that_gives_up_too_late_is_started_again() {
    let mut config = with(&Fault::SyncFails(Ratio::ONE), false);
    config.faults[0].duration = None;
    config.groups[0].config.halts = true;
    config.groups[0].processor.sync_completion = Distribution::Fixed(SimDuration::secs(1));
    config.clients = vec![clients(1, 20.0, HOUR, 1)];
    (config.clients[0].start, config.schedule.stop_at) = (SimDuration::ms(6_300), SimDuration::ms(6_600));
    config.schedule.end_at = SimDuration::secs(9);
    let world: World<Beater> = world(config);
    let states = world.states();
    let again: Vec<u32> = (0..3).filter(|node| states.boots(Peer::node(*node)) > 1).collect();
    assert_eq!((states.live().count(), again.len()), (3, 1));
    let record = world.into_record();
    assert!(
        record.lives.iter().all(|change| change.at > at(7)),
        "after everything healed: {:?}",
        record.lives
    );
}
