//! The faults that the studies inject, and their text in an override.

use ron::ser::PrettyConfig;
use serde::Serialize;
use sim_core::faults::Fault;
use sim_core::{Crash, Distribution, PartitionShape, Ratio, SimDuration};

/// Crashes a machine. Its disk survives, without the writes that were not synced.
pub(crate) fn crash() -> Fault {
    Fault::Crash(Crash::LoseUnsynced)
}

/// Cuts the targets off from the other nodes.
pub(crate) fn isolation() -> Fault {
    Fault::partition(PartitionShape::Isolate)
}

/// Separates two sides, given by the names of their members.
pub(crate) fn split(one: Vec<String>, other: Vec<String>) -> Fault {
    Fault::partition(PartitionShape::Groups(vec![one, other]))
}

pub(super) fn slowdown(factor: f64) -> Fault {
    Fault::Slow { factor, extra: SimDuration::ZERO }
}

pub(super) fn delay(one_way: SimDuration) -> Fault {
    Fault::Delay(Distribution::Fixed(one_way))
}

pub(super) fn errors(percent: f64) -> Fault {
    Fault::Errors(share(percent))
}

pub(super) fn packet_loss(percent: f64) -> Fault {
    Fault::Loss(share(percent))
}

fn share(percent: f64) -> Ratio {
    Ratio::new(percent / 100.0).expect("a percentage is at most 100")
}

/// Writes a fault without its default settings, because users read and repeat the overrides of a bad day.
pub(super) fn fault_text(fault: &Fault) -> String {
    match fault {
        Fault::Slow { factor, .. } if *fault == slowdown(*factor) => format!("Slow(factor: {factor})"),
        Fault::Delay(Distribution::Fixed(time)) => format!("Delay(\"{time}\")"),
        Fault::Partition { shape, .. } if *fault == Fault::partition(shape.clone()) => {
            format!("Partition(shape: {})", one_line(shape))
        }
        _ => one_line(fault),
    }
}

pub(super) fn one_line(value: &impl Serialize) -> String {
    let style = PrettyConfig::new().compact_arrays(true).compact_structs(true);
    ron::ser::to_string_pretty(value, style).expect("faults and targets have a text")
}

#[cfg(test)]
mod tests {
    use scenarios::syntax::read_node;
    use scenarios::syntax::write::tree;
    use sim_core::SimDuration;

    use super::{crash, delay, errors, fault_text, isolation, packet_loss, slowdown, split};

    #[test]
    fn a_fault_has_a_short_text_that_means_the_same() {
        for (fault, text) in [
            (crash(), "Crash(LoseUnsynced)"),
            (isolation(), "Partition(shape: Isolate)"),
            (
                split(vec!["a".into()], vec!["b".into(), "c".into()]),
                r#"Partition(shape: Groups([["a"], ["b", "c"]]))"#,
            ),
            (slowdown(2.0), "Slow(factor: 2)"),
            (delay(SimDuration::secs(1)), r#"Delay("1s")"#),
            (errors(10.0), r#"Errors("10%")"#),
            (packet_loss(5.0), r#"Loss("5%")"#),
        ] {
            assert_eq!(fault_text(&fault), text);
            assert_eq!(tree(text).and_then(|node| read_node(&node)), Some(fault));
        }
    }
}
