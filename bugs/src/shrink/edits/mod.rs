//! Random edits of a failing run, which `walk` tries. No edit adds a way to fail that the run does not have, such as a
//! harsher crash, because that could lead to another bug. The exception is `of_epochs`, which adds partitions.
//! It applies only to checks that must hold under any faults.

mod of_epochs;
mod of_plan;
mod of_timeline;

use sim_core::faults::Fault;
use sim_core::{PartitionShape, Ratio, Rng, SimDuration};

pub(super) use of_plan::edit_plan;
pub(super) use of_timeline::TimelineEditor;

/// Replaces a fault that loses messages at random with a partition that loses all, which needs no lucky draws. Returns
/// false if `fault` is not of that kind.
fn make_certain(fault: &mut Fault) -> bool {
    match fault {
        Fault::Loss(_)
        | Fault::BurstLoss(_)
        | Fault::Corrupt(_)
        | Fault::Partition { shape: PartitionShape::MajoritiesRing | PartitionShape::Bridge, .. } => {
            *fault = Fault::partition(PartitionShape::Isolate);
        }
        Fault::Partition { share, .. } if *share != Ratio::ONE => *share = Ratio::ONE,
        _ => return false,
    }
    true
}

/// Draws an index into a list of `len` items. Returns `None` if the list is empty.
fn index(len: usize, rng: &mut Rng) -> Option<usize> {
    (len > 0).then(|| rng.below(len as u64) as usize)
}

fn one_of<'a, T>(items: &'a [T], rng: &mut Rng) -> Option<&'a T> {
    items.get(index(items.len(), rng)?)
}

/// Draws a number from 1 to `max`, so that each order of magnitude is about equally likely.
fn few(max: usize, rng: &mut Rng) -> usize {
    (libm::pow(max as f64 + 1.0, rng.unit()) as usize).clamp(1, max.max(1))
}

/// Multiplies `span` by a random factor between 1/4 and 4.
fn scaled(span: SimDuration, rng: &mut Rng) -> SimDuration {
    span.times(factor(rng))
}

/// Draws a factor between 1/4 and 4.
fn factor(rng: &mut Rng) -> f64 {
    libm::pow(4.0, rng.unit() - rng.unit())
}

/// Draws a seed that is short enough to type.
fn new_seed(rng: &mut Rng) -> u64 {
    rng.below(1_000_000)
}
