//! Names a fault in the words of `--nemesis`, whose users have seen no list `faults`.

use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{Crash, PartitionShape, Target};

pub(crate) fn name(planned: &PlannedFault) -> Option<String> {
    let nodes = match &planned.target {
        Target::One => "one node".into(),
        Target::Some(count) => format!("{count} nodes"),
        Target::Majority => "a majority".into(),
        Target::All => "all nodes".into(),
        Target::Nodes(names) => names.join(" and "),
        _ => return None,
    };
    let name = match &planned.fault {
        Fault::Partition { shape, .. } => match shape {
            PartitionShape::Halves => "partition into halves".into(),
            PartitionShape::MajoritiesRing => "partition into a ring".into(),
            PartitionShape::Outbound => format!("one-way partition from {nodes}"),
            PartitionShape::Inbound => format!("one-way partition to {nodes}"),
            PartitionShape::Isolate => format!("partition of {nodes}"),
            _ => "partition".into(),
        },
        Fault::Crash(Crash::KeepAll) => format!("kill of {nodes}"),
        Fault::Pause => format!("pause of {nodes}"),
        Fault::ClockForward(step) => format!("clock jump of +{step}"),
        Fault::ClockBack(step) => format!("clock jump of -{step}"),
        Fault::ClockDrift { .. } => "clock drift".into(),
        Fault::Loss(_) => "loss of messages".into(),
        Fault::Duplicate(_) => "duplication of messages".into(),
        _ => return None,
    };
    match planned.when {
        Trigger::At(time) => Some(format!("the {name} at {time}")),
        Trigger::Every { .. } => Some(format!("the recurring {name}")),
        _ => None,
    }
}
