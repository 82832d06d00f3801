//! Tests connection resets and planned stops, with typed and with type-erased nodes.

use sim_core::engine::WorldConfig;
use sim_core::engine::nodes::any_node::{AnyConfig, AnyNode};
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::records::{ProcessEvent, Record};
use sim_core::{
    Context, Crash, Distribution, LinkConfig, Node, PartitionShape, Peer, SimDuration, Target, Time, World,
};

/// The time that a node needs to hand over, or `None` if it has no planned stop.
type Handover = Option<SimDuration>;

const GRACE: SimDuration = SimDuration::secs(1);

/// A node that measures the resets that it gets and the length of its file at each boot.
struct Member {
    handover: Handover,
    farewells: i64,
}

type Ctx<'a> = Context<'a, (), ()>;

impl Node for Member {
    type Config = Handover;
    type Message = ();
    type Timer = ();

    const CONNECTIONS: bool = true;

    fn boot(handover: &Handover, ctx: &mut Ctx<'_>) -> Member {
        ctx.measure("boots", ctx.len(0) as i64);
        ctx.append(0, b"x");
        Member { handover: *handover, farewells: 0 }
    }

    fn on_message(&mut self, _: Peer, (): (), _: &mut Ctx<'_>) {
        self.farewells += 1;
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        (0..20).for_each(|_| ctx.send(Peer::node(2), ()));
        ctx.exit();
    }

    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        ctx.measure("resets", i64::from(peer.raw()));
        ctx.measure("farewells", self.farewells);
    }

    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        ctx.arm((), self.handover?);
        Some(GRACE)
    }
}

sim_core::node_kinds! {
    enum Wrapped { Member(Member) }
    enum WrappedConfig;
    messages (), timers ();
}

fn fault(at_ms: u64, node: &str, fault: Fault, duration_ms: u64) -> PlannedFault {
    let (when, target) = (Trigger::At(SimDuration::ms(at_ms)), Target::Nodes(vec![node.into()]));
    PlannedFault::new(when, target, fault).lasting(SimDuration::ms(duration_ms))
}

/// Runs three nodes, and checks that type erasure changes nothing.
fn run(handover: Handover, faults: &[PlannedFault]) -> Record {
    let latency = Distribution::Uniform { min: SimDuration::ms(1), max: SimDuration::ms(9) };
    let link = LinkConfig::with_latency(latency);
    let config = || WorldConfig::new(7, 3, WrappedConfig::Member(handover), link.clone(), Vec::new());
    let record = World::<Wrapped>::create(WorldConfig { faults: faults.to_vec(), ..config() })
        .expect("valid")
        .run_to_record();
    let groups = AnyConfig::groups::<Wrapped>(config().groups);
    let erased = WorldConfig::new(7, 3, groups[0].config.clone(), link.clone(), Vec::new());
    assert_eq!(
        World::<AnyNode>::create(WorldConfig { faults: faults.to_vec(), ..erased })
            .expect("valid")
            .run_to_record(),
        record
    );
    record
}

/// Returns the samples of a measure as (node, tenths of a second, value), by node.
fn samples(record: &Record, name: &str) -> Vec<(usize, u64, i64)> {
    let all = record.measures.get(name).into_iter().flatten().filter(|sample| sample.at > Time::ZERO);
    let mut all: Vec<_> =
        all.map(|sample| (sample.node.index(), sample.at.0 / 100_000_000, sample.value)).collect();
    all.sort_unstable();
    all
}

#[test]
fn only_a_killed_process_resets_its_connections() {
    let resets = |kind| samples(&run(None, &[fault(1_000, "n1", kind, 500)]), "resets");
    assert_eq!(resets(Fault::Crash(Crash::KeepAll)), [(0, 10, 1), (2, 10, 1)]);
    assert_eq!(resets(Fault::Crash(Crash::LoseUnsynced)), []);
    assert_eq!(resets(Fault::Pause), []);
}

#[test]
fn a_reset_waits_for_a_paused_node_and_does_not_cross_a_partition() {
    let faults = [
        fault(500, "n0", Fault::Pause, 2_000),
        fault(500, "n2", Fault::partition(PartitionShape::Isolate), 2_000),
        fault(1_000, "n1", Fault::Crash(Crash::KeepAll), 500),
    ];
    assert_eq!(samples(&run(None, &faults), "resets"), [(0, 25, 1)]);
}

#[test]
fn a_planned_stop_hands_over_flushes_and_stays_down() {
    let record = run(Some(SimDuration::ms(300)), &[fault(1_000, "n0", Fault::Restart, 2_000)]);
    assert_eq!(samples(&record, "farewells"), [(1, 13, 0), (2, 13, 20)], "the reset follows the messages");
    assert_eq!(samples(&record, "boots"), [(0, 33, 1)]);
    assert_eq!(record.faults[0].until, Some(Time::ZERO + SimDuration::ms(3_300)));
    let lives: Vec<_> = record.lives.iter().map(|change| change.life).collect();
    assert_eq!(lives, [ProcessEvent::Crashed, ProcessEvent::Up]);
}

#[test]
fn a_planned_stop_ends_with_its_grace_period_a_crash_or_the_heal() {
    let slow = Some(SimDuration::secs(1_000));
    let restart = fault(1_000, "n0", Fault::Restart, 500);
    let boots = |faults: &[PlannedFault]| samples(&run(slow, faults), "boots");
    assert_eq!(boots(&[restart.clone(), fault(1_100, "n0", Fault::Restart, 0)]), [(0, 25, 1)]);
    let crash = |duration_ms| fault(1_200, "n0", Fault::Crash(Crash::LoseUnsynced), duration_ms);
    assert_eq!(boots(&[restart.clone(), crash(100)]), [(0, 17, 0)]);
    assert_eq!(boots(&[restart, crash(3_000)]), [(0, 42, 0)]);
    let healed_ms = run(slow, &[]).healed.expect("healed").0 / 1_000_000;
    assert_eq!(boots(&[fault(healed_ms - 500, "n0", Fault::Restart, 500)]), [(0, healed_ms / 100, 1)]);
}

#[test]
fn a_node_without_a_planned_stop_loses_unsynced_data() {
    for duration_ms in [0, 700] {
        let record = run(None, &[fault(1_000, "n0", Fault::Restart, duration_ms)]);
        assert_eq!(samples(&record, "boots"), [(0, 10 + duration_ms / 100, 0)]);
        assert_eq!(samples(&record, "resets"), [(1, 10, 0), (2, 10, 0)]);
    }
}
