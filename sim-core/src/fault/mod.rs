//! Fault plans. Each entry of a plan gives a fault's trigger, targets, kind and duration. Each entry has its own random
//! stream, so adding or removing one does not change the others.
//!
//! [`trigger`] defines when faults are injected, [`target`] where, and [`kind`] their effects. `world::inject` applies
//! them during a run. To add a fault, add a variant in [`kind`], a match arm in `world::inject` and a scripted test.

pub mod kind;
pub mod planned;
mod shape;
mod spec;
pub mod target;
pub mod trigger;
pub mod words;

pub use self::kind::{Crash, Fault, Lie, Shape};
pub use self::planned::PlannedFault;
pub use self::spec::FaultSpec;
pub use self::target::Target;
pub use self::trigger::{Event, Trigger};
pub use crate::frozen::fault_line::FaultLine;

/// The mark recorded when a fault finds no target: the targets are already down, `keep_up` spares them, or no node has
/// the role.
pub const WITHOUT_TARGET: &str = "fault without a target";
