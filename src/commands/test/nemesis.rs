//! The faults behind the names of `--nemesis`.

use scenarios::runner::verdicts::faults::INJECTIONS_MIN;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{Crash, Distribution, PartitionShape, Ratio, SimDuration, Target};

use super::options::Nemesis;

/// Share of the messages that `loss` drops and `duplicate` repeats.
const SHARE: f64 = 0.2;

/// Returns the fault plan. Each nemesis is active about half of the time, in turns of `interval` on average.
pub fn faults(
    chosen: &[Nemesis],
    interval: SimDuration,
    time_limit: SimDuration,
    nodes: u32,
) -> Vec<PlannedFault> {
    let mut plan = Vec::new();
    let lasts = Some(Distribution::Exponential { mean: interval });
    for (_, nemesis) in Nemesis::NAMES.iter().filter(|(_, nemesis)| chosen.contains(nemesis)) {
        let kinds = kinds(*nemesis, nodes);
        // Maelstrom's partitions never overlap. A quiet period holds for all faults, so it would starve other kinds.
        let is_alone = chosen.iter().all(|other| other == nemesis);
        let (quiet_period, turns) =
            if is_alone { (SimDuration::ms(1), 1.0) } else { (SimDuration::ZERO, 2.0) };
        let mean = interval.times(turns * kinds.len() as f64);
        if matches!(nemesis, Nemesis::Partition | Nemesis::OneWay) {
            let shape =
                if *nemesis == Nemesis::OneWay { PartitionShape::Outbound } else { PartitionShape::Halves };
            // Maelstrom begins a test with a partition.
            let first =
                PlannedFault::new(Trigger::At(SimDuration::ZERO), Target::One, Fault::partition(shape));
            plan.push(PlannedFault { duration: lasts.clone(), ..first });
            // Such an interval asks for one partition throughout, and no run would test the later ones.
            if time_limit < mean.times(INJECTIONS_MIN) {
                continue;
            }
        }
        let gap = Distribution::Exponential { mean };
        let when = Trigger::Every { gap, from: SimDuration::ZERO, until: None };
        let line = |(target, fault)| PlannedFault {
            duration: lasts.clone(),
            quiet_period,
            ..PlannedFault::new(when.clone(), target, fault)
        };
        plan.extend(kinds.into_iter().map(line));
    }
    plan
}

fn kinds(nemesis: Nemesis, nodes: u32) -> Vec<(Target, Fault)> {
    let share = Ratio::new(SHARE).unwrap_or_default();
    let some_nodes = |fault: Fault| {
        [Target::One, Target::Majority, Target::All].map(|target| (target, fault.clone())).into()
    };
    match nemesis {
        // The shapes of Jepsen's `partition-package`: one, majority, majorities-ring and minority-third.
        Nemesis::Partition => {
            let third = (nodes - 1) / 3;
            let ring = (nodes > 3).then_some((Target::One, PartitionShape::MajoritiesRing));
            let minority = (third > 1).then_some((Target::Some(third), PartitionShape::Isolate));
            let shapes = [(Target::One, PartitionShape::Isolate), (Target::One, PartitionShape::Halves)];
            shapes
                .into_iter()
                .chain(ring)
                .chain(minority)
                .map(|(target, shape)| (target, Fault::partition(shape)))
                .collect()
        }
        Nemesis::OneWay => [PartitionShape::Outbound, PartitionShape::Inbound]
            .map(|shape| (Target::One, Fault::partition(shape)))
            .into(),
        Nemesis::Kill => some_nodes(Fault::Crash(Crash::KeepAll)),
        Nemesis::Pause => some_nodes(Fault::Pause),
        Nemesis::Clock => [
            Fault::ClockForward(SimDuration::secs(10)),
            Fault::ClockBack(SimDuration::secs(10)),
            Fault::ClockBack(SimDuration::ms(100)),
            Fault::ClockDrift { ppm: 100_000.0 },
        ]
        .map(|fault| (Target::One, fault))
        .into(),
        Nemesis::Loss => vec![(Target::All, Fault::Loss(share))],
        Nemesis::Duplicate => vec![(Target::All, Fault::Duplicate(share))],
    }
}
