//! Tests of disk corruption faults, checking the contents that the next boot finds.

use sim_core::engine::WorldConfig;
use sim_core::faults::{Fault, FaultKind, PlannedFault, StallScope, Trigger, TriggerCondition};
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{
    Bytes, Context, Crash, Distribution, LinkConfig, Node, Peer, Ratio, SimDuration, SyncId, SyncResult,
    Target, Time, World,
};

const SECTOR: usize = 512;

/// A node that appends and syncs a sector every 10 ms. Each sector is filled with its index.
struct Ledger {
    /// The file contents at the latest boot.
    found: Vec<u8>,
}

impl Ledger {
    fn write(&self, ctx: &mut Context<'_, (), ()>) {
        let number = ctx.read(0).len() / SECTOR;
        ctx.append(0, &[number as u8; SECTOR]);
        ctx.sync();
        ctx.arm((), SimDuration::ms(10));
    }
}

impl Node for Ledger {
    type Config = ();
    type Message = ();
    type Timer = ();
    fn boot((): &(), ctx: &mut Context<'_, (), ()>) -> Ledger {
        let ledger = Ledger { found: ctx.read(0).to_vec() };
        ledger.write(ctx);
        ledger
    }
    fn on_message(&mut self, _: Peer, (): (), _: &mut Context<'_, (), ()>) {}
    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, (), ()>) {
        self.write(ctx);
    }
    fn on_synced(&mut self, _: SyncId, result: SyncResult, _: &mut Context<'_, (), ()>) {
        assert_eq!(result, SyncResult::Durable);
    }
}

/// Injects `fault` and crashes the node after a second. Returns the file length at reboot and the indexes of corrupt
/// sectors.
fn found(fault: Fault, (from, lasts): (u64, u64), how: Crash) -> (usize, Vec<usize>) {
    let link = LinkConfig::with_latency(Distribution::ZERO);
    let mut config = WorldConfig::new(1, 1, (), link, Vec::new());
    let line = |at, fault, lasts| {
        PlannedFault::new(Trigger::At(SimDuration::ms(at)), Target::All, fault)
            .lasting(SimDuration::ms(lasts))
    };
    config.faults = vec![line(from, fault, lasts), line(1_005, Fault::Crash(how), 10)];
    let mut world: World<Ledger> = World::create(config).expect("a sound configuration");
    let _ = world.run(Time::ZERO + SimDuration::ms(1_100), &mut ());
    let bytes = &world.states().get(Peer::node(0)).expect("it is up again").found;
    let sectors = bytes.chunks(SECTOR).enumerate();
    let wrong = sectors.filter(|(number, sector)| sector.iter().any(|byte| *byte != *number as u8));
    (bytes.len(), wrong.map(|(number, _)| number).collect())
}

#[test]
fn a_sync_that_was_not_carried_out_loses_what_it_covered() {
    let lies = || Fault::SyncLies(Ratio::ONE);
    assert_eq!(found(lies(), (505, 1_000), Crash::LoseUnsynced), (51 * SECTOR, vec![]));
    assert_eq!(
        found(lies(), (505, 400), Crash::LoseUnsynced),
        (101 * SECTOR, vec![]),
        "a later sync wrote it"
    );
    assert_eq!(found(lies(), (505, 1_000), Crash::KeepAll), (101 * SECTOR, vec![]), "the power stayed on");
}

#[test]
fn the_end_of_a_file_is_lost() {
    let (len, wrong) = found(Fault::Truncate(Bytes(1_000)), (1_002, 1), Crash::LoseUnsynced);
    assert_eq!((len, wrong), (101 * SECTOR - 1_000, vec![]));
    assert_eq!(found(Fault::Truncate(Bytes(u64::MAX)), (1_002, 1), Crash::LoseUnsynced).0, 0);
}

#[test]
fn misdirected_writes_replace_other_sectors() {
    let (len, wrong) = found(Fault::Misdirect(5), (1_002, 1), Crash::LoseUnsynced);
    assert_eq!(len, 101 * SECTOR);
    assert!((1..=5).contains(&wrong.len()), "{wrong:?}");
}

#[test]
fn sectors_return_to_what_they_held_when_the_fault_began() {
    let (len, wrong) = found(Fault::Stale(Ratio::ONE), (505, 497), Crash::LoseUnsynced);
    assert_eq!((len, wrong), (101 * SECTOR, (51..101).collect()), "what was written since is gone");
    let (_, some) = found(Fault::Stale(Ratio::new(0.5).expect("a share")), (505, 497), Crash::LoseUnsynced);
    assert!((10..40).contains(&some.len()), "{some:?}");
    // No stale data appears if the reboot happens before this fault ends, or after all faults have healed.
    assert_eq!(found(Fault::Stale(Ratio::ONE), (505, 5_000), Crash::LoseUnsynced), (101 * SECTOR, vec![]));
}

#[test]
fn the_last_whole_copy_is_spared() {
    let link = LinkConfig::with_latency(Distribution::ZERO);
    let spoiled = |keep_up: u32, target: Target, restarts: bool| {
        let mut config = WorldConfig::new(1, 3, (), link.clone(), Vec::new());
        let every = |ms| Trigger::Every {
            gap: Distribution::Fixed(SimDuration::ms(ms)),
            from: SimDuration::ZERO,
            until: None,
        };
        config.faults = vec![PlannedFault::new(every(100), target, Fault::BitFlips(1))];
        config.faults[0].min_running = keep_up;
        if restarts {
            config.faults.push(PlannedFault::new(
                Trigger::At(SimDuration::ms(150)),
                Target::All,
                Fault::Restart,
            ));
        }
        let mut world: World<Ledger> = World::create(config).expect("a sound configuration");
        let _ = world.run(Time::ZERO + SimDuration::ms(1_000), &mut ());
        let faults =
            world.into_record().faults.into_iter().filter(|fault| fault.fault == FaultKind::BitFlips);
        let mut nodes: Vec<Peer> = faults.flat_map(|fault| fault.targets).collect();
        nodes.sort_unstable();
        nodes.dedup();
        nodes.len()
    };
    assert_eq!([0, 1, 3].map(|keep_up| spoiled(keep_up, Target::All, false)), [3, 2, 0]);
    // After a reboot, a node whose copy is intact counts as a good replica again.
    assert_eq!([false, true].map(|restarts| spoiled(2, Target::InTurn, restarts)), [1, 2]);
}

/// A node with a machine of its own. It logs and syncs at its boot, and notes each change of its faults.
struct Host(Vec<(Time, Vec<&'static str>)>);

impl Node for Host {
    type Config = ();
    type Message = ();
    type Timer = ();
    const HOOKS: NodeHooks<Self> =
        NodeHooks { has_machine: true, on_delegated_fault: Self::on_delegated_fault, ..NodeHooks::NONE };

    fn boot((): &(), ctx: &mut Context<'_, (), ()>) -> Host {
        ctx.log(format!("node {} is up", ctx.me().index()));
        if ctx.me().index() == 0 {
            ctx.append(0, &[0]);
            ctx.sync();
        }
        Host(Vec::new())
    }

    fn on_message(&mut self, _: Peer, (): (), _: &mut Context<'_, (), ()>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, (), ()>) {
        let new = ctx.delegated_faults().iter().filter(|injection| injection.take());
        new.filter(|injection| injection.fault != Fault::DiskFull)
            .for_each(|injection| injection.note_effect());
        self.0.push((
            ctx.now(),
            ctx.delegated_faults().iter().map(|injection| injection.fault.name()).collect(),
        ));
    }
}

impl Host {
    fn on_delegated_fault(&mut self) -> Option<()> {
        Some(())
    }
}

#[test]
fn a_node_with_a_machine_applies_its_faults_and_triggers_them_by_logs_and_syncs() {
    let mut config = WorldConfig::new(
        1,
        2,
        (),
        LinkConfig::with_latency(Distribution::Fixed(SimDuration::ms(1))),
        Vec::new(),
    );
    let logs = |pattern: &str| TriggerCondition::Logs(pattern.into());
    let faults = [
        (TriggerCondition::Syncs, Fault::DiskFull),
        (logs("de 0*up"), Fault::Stall(StallScope::Thread)),
        (logs("0 is"), Fault::Hold { from: None, port: None }),
        (logs("node 0"), Fault::Run("name".into())),
        (logs("node 0"), Fault::BitFlips(1)),
        (logs("up*node"), Fault::Pause),
        (logs("node 0"), Fault::Reset { from: None }),
    ];
    for (step, (event, fault)) in (1..).zip(faults) {
        let when = Trigger::On {
            event,
            after: SimDuration::ms(10 * step),
            skip: 0,
            times: 9,
            from: SimDuration::ZERO,
        };
        let spec = PlannedFault::new(when, Target::Cause, fault);
        config.faults.push(if spec.fault.is_momentary() { spec } else { spec.lasting(SimDuration::ms(5)) });
    }
    let mut world = World::<Host>::create(config).expect("a sound configuration");
    let _ = world.run(Time::ZERO + SimDuration::secs(1), &mut ());
    let Host(changes) = world.states().get(Peer::node(0)).expect("a node");
    let changes =
        Vec::from_iter(changes.iter().map(|(at, names)| format!("{} {}", at.0 / 1_000_000, names.join(" "))));
    assert_eq!(
        changes,
        [
            "10 DiskFull",
            "15 ",
            "20 Stall",
            "25 ",
            "30 Hold",
            "35 ",
            "40 Run",
            "50 Run BitFlips",
            "70 Run BitFlips Reset",
            "75 Run BitFlips"
        ]
    );
    let reasons = Vec::from_iter(world.into_record().faults.into_iter().map(|fault| fault.no_effect));
    assert_eq!(reasons, [Some("no call needed space".into()), None, None, None, None, None]);
}
