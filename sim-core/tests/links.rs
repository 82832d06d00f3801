//! Tests the causal links between trace lines.

use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::observers::trace::{Trace, TraceLine};
use sim_core::{Crash, DiskConfig, Distribution, ProcessorConfig, Ratio, SimDuration, Target, Time, World};

use crate::common::{Beater, at, clients, config};

/// Returns the trace of busy nodes with message loss, duplication and delaying faults.
fn lines() -> Vec<TraceLine> {
    let mut config = config(3, SimDuration::ms(20));
    let share = |share| Ratio::new(share).expect("a ratio");
    (config.network.link.loss, config.network.link.duplicate) = (share(0.1), share(0.3));
    config.groups[0].disk = DiskConfig { sync: Distribution::Fixed(SimDuration::ms(1)), bandwidth: None };
    let message = Distribution::Exponential { mean: SimDuration::ms(3) };
    config.groups[0].processor = ProcessorConfig { workers: 2, message, ..ProcessorConfig::default() };
    config.clients = vec![clients(3, 30.0, SimDuration::ms(100), 3)];
    let faults = [
        Fault::Pause,
        Fault::Crash(Crash::LoseUnsynced),
        Fault::Slow { factor: 3.0, extra: SimDuration::ZERO },
    ];
    config.faults = (1..)
        .zip(faults)
        .map(|(second, fault)| {
            PlannedFault::new(Trigger::At(SimDuration::secs(second)), Target::One, fault)
                .lasting(SimDuration::ms(300))
        })
        .collect();
    let mut world: World<Beater> = World::create(config).expect("sound");
    world.enable_causal_links();
    let mut lines = Vec::new();
    let mut trace = Trace::new(Vec::new(), Time::ZERO, |line| lines.push(line));
    assert!(world.run(at(5), &mut trace).is_continue());
    drop(trace);
    lines
}

#[test]
fn every_line_names_what_it_comes_of() {
    let lines = lines();
    assert!(lines.iter().zip(1..).all(|(line, number)| line.id == number), "numbered through");
    let mut counts = std::collections::BTreeMap::<&str, u32>::new();
    for line in &lines {
        *counts.entry(line.what).or_default() += 1;
        let cause = line.cause.map(|cause| &lines[cause as usize - 1]);
        let is =
            |whats: &[&str]| cause.is_some_and(|cause| whats.contains(&cause.what) && cause.id < line.id);
        let mirrored = || cause.is_some_and(|cause| cause.who == line.peer && cause.peer == line.who);
        let same_node = || cause.is_some_and(|cause| cause.who == line.who);
        let holds = match line.what {
            "message" => is(&["send"]) && mirrored() && cause.is_some_and(|cause| cause.text == line.text),
            "request" => is(&["attempt"]) && mirrored(),
            "drop" => is(&["send", "attempt", "reply"]),
            "timer" => is(&["arm"]) && same_node(),
            "synced" => {
                let number = line.text.split(' ').next();
                is(&["sync"]) && same_node() && cause.is_some_and(|cause| Some(cause.text.as_str()) == number)
            }
            "send" | "reply" | "arm" | "sync" | "mark" => {
                is(&["boot", "message", "timer", "request", "synced"])
                    && same_node()
                    && cause.is_some_and(|c| c.at == line.at)
            }
            "attempt" => is(&["invoke", "attempt"]),
            "complete" => is(&["reply", "attempt"]),
            "pause" | "crash" => is(&["fault"]),
            "resume" | "up" => is(&["heal"]),
            "heal" => is(&["fault"]),
            "boot" => line.at == Time::ZERO || is(&["up"]),
            "invoke" | "fault" => cause.is_none(),
            other => panic!("{other} is judged nowhere"),
        };
        assert!(holds, "{line:?}\n  comes of {cause:?}");
    }
    for what in ["message", "request", "drop", "synced", "complete", "resume", "up"] {
        assert!(counts.contains_key(what), "no {what} in {counts:?}");
    }
}
