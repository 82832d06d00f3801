//! Fault plans: each line states when a fault strikes, its targets, its effect and its duration. Each line draws from
//! its own random stream, so adding or removing a line leaves the others unchanged.
//!
//! [`trigger`] defines the times, [`target`] the targets and [`kind`] the effects. `world::inject` applies them to a
//! running world. A new fault takes a variant in [`kind`], its arm in `world::inject` and a scripted test.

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

/// The mark of a strike that found nobody to fall on: its targets were down already, `keep_up` spared them, or nobody has the
/// role.
pub const WITHOUT_TARGET: &str = "fault without a target";
