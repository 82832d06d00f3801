//! Golden fingerprints of runs that exercise every part of the engine, so that optimisations cannot change behaviour.

use sim_core::engine::WorldConfig;
use sim_core::env::network::LinkRngScope;
use sim_core::env::network::link::GilbertElliott;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::types::units::Bandwidth;
use sim_core::{Bytes, Crash, DiskConfig, Distribution, PartitionShape, Ratio, SimDuration, Target};

use crate::common::{Config, clients, config, record};

fn ratio(share: f64) -> Ratio {
    Ratio::new(share).expect("a ratio")
}

fn busy() -> WorldConfig<Config> {
    let mut config = config(5, SimDuration::ms(20));
    config.clients = vec![clients(3, 40.0, SimDuration::ms(15), 3)];
    config.groups[0].disk =
        DiskConfig { sync: Distribution::Exponential { mean: SimDuration::ms(1) }, bandwidth: None };
    config
        .clients
        .iter_mut()
        .for_each(|group| group.failures.late_replies = Some(sim_core::LateReplies::Accept));
    config
}

fn impaired(change: impl Fn(&mut WorldConfig<Config>)) -> WorldConfig<Config> {
    let mut config = busy();
    change(&mut config);
    config
}

fn faults() -> WorldConfig<Config> {
    let mut config = busy();
    let every = |ms| Trigger::Every {
        gap: Distribution::Exponential { mean: SimDuration::ms(ms) },
        from: SimDuration::ZERO,
        until: None,
    };
    let list = [
        Fault::Crash(Crash::LoseUnsynced),
        Fault::Pause,
        Fault::partition(PartitionShape::Isolate),
        Fault::Loss(ratio(0.2)),
        Fault::Delay(Distribution::Exponential { mean: SimDuration::ms(3) }),
        Fault::Duplicate(ratio(0.2)),
        Fault::ClockDrift { ppm: 100_000.0 },
        Fault::Slow { factor: 2.0, extra: SimDuration::us(300) },
    ];
    for (i, fault) in list.into_iter().enumerate() {
        config.faults.push(
            PlannedFault::new(every(700 + 100 * i as u64), Target::One, fault).lasting(SimDuration::ms(300)),
        );
    }
    config
}

/// Returns a configuration with enough nodes to enable event prefetching. Each node sends to only a few others.
fn large(change: impl Fn(&mut WorldConfig<Config>)) -> WorldConfig<Config> {
    let mut config = faults();
    config.groups[0].count = 5_000;
    config.groups[0].config.beat = SimDuration::secs(1);
    change(&mut config);
    config
}

/// Returns all golden configurations with their names.
fn worlds() -> Vec<(&'static str, WorldConfig<Config>)> {
    vec![
        ("plain", busy()),
        ("many nodes", config(200, SimDuration::ms(500))),
        ("tie-break", impaired(|c| c.tie_break = Some(5))),
        ("fixed latency", impaired(|c| c.network.link.latency = Distribution::Fixed(SimDuration::ms(5)))),
        ("by sender", impaired(|c| c.network.draws = LinkRngScope::PerSender)),
        (
            "loss, duplication",
            impaired(|c| {
                c.network.link.loss = ratio(0.1);
                c.network.link.duplicate = ratio(0.1);
            }),
        ),
        (
            "reordered, corrupted",
            impaired(|c| {
                (c.network.link.reorder, c.network.link.reorder_by) = (ratio(0.3), SimDuration::ms(9));
                c.network.link.corrupt = ratio(0.05);
            }),
        ),
        (
            "a narrow link",
            impaired(|c| {
                c.network.link.bandwidth = Bandwidth::bytes_per_second(4_000.0);
                (c.network.link.queue, c.network.link.in_order) = (Some(Bytes(200)), true);
                let (to_bad, to_good) = (ratio(0.05), ratio(0.2));
                c.network.link.burst =
                    Some(GilbertElliott { to_bad, to_good, loss_good: Ratio::ZERO, loss_bad: ratio(0.7) });
            }),
        ),
        (
            "slow processors, wrong clocks",
            impaired(|c| {
                c.groups[0].processor.message = Distribution::Exponential { mean: SimDuration::ms(2) };
                c.groups[0].clock.offset = SimDuration::secs(1);
                c.groups[0].clock.drift_ppm = 500.0;
            }),
        ),
        ("faults", faults()),
        ("a large world", large(|c| c.network.draws = LinkRngScope::PerSender)),
        ("a large world by link, tie-break", large(|c| c.tie_break = Some(5))),
    ]
}

#[test]
fn worlds_are_what_they_always_were() {
    let lines: Vec<String> = worlds()
        .into_iter()
        .map(|(name, config)| {
            let record = record(config);
            format!("{} {} {name}", record.fingerprint, record.events)
        })
        .collect();
    insta::assert_snapshot!(lines.join("\n"), @"
    c73ec77d0ed2070e342d367e734af980 17854 plain
    04c147b45beebee26262f2b4e6542be3 760401 many nodes
    6186944aa23d13ee95422e2cea3b1ab7 17854 tie-break
    d167d4a2fb0fa15e31ceb63a54e61a13 17145 fixed latency
    d33267084d7abd5a82f60aa7080404fd 17865 by sender
    2f6bd9ad6f2d3f1e0a39e21528622979 18481 loss, duplication
    ad1685c52608444d81f320edf8f24534 18863 reordered, corrupted
    21c50785119acea2b7dbea77003c07f2 25337 a narrow link
    ecaf69983925d2785fe292e470da0d5c 18114 slow processors, wrong clocks
    2b11862465f10877031c4f013a31731a 16085 faults
    3bdb49ff50d5be1bcdab7c8a0565cb7b 285429 a large world
    8c42eab85f83ee11e56b409fae10e16d 285405 a large world by link, tie-break
    ");
}
