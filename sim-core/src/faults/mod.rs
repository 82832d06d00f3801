//! Fault plans. Each entry of a plan gives a fault's trigger, targets, kind and duration. Each entry has its own random
//! stream, so adding or removing one does not change the others.
//!
//! `trigger` defines when faults are injected, [`target`] defines where, and `kind` defines what they do.
//! `engine::injection` applies them during a run. To add a fault, add a variant in `kind`, a match arm in
//! `engine::injection` and a scripted test.

pub(crate) mod intervention;
pub(crate) mod kind;
mod partition;
pub(crate) mod planned;
mod spec;
pub(crate) mod target;
mod trigger;
pub(crate) mod validate_names;

pub use crate::compat::fault_line::FaultLine;
pub use kind::{ByzantineMode, Crash, Fault, PartitionShape};
pub use planned::PlannedFault;
pub use spec::FaultSpec;
pub use target::Target;
pub use trigger::{Trigger, TriggerCondition};

/// The mark (named event) recorded when a fault finds no target. That happens if the targets are already down, if
/// `keep_up` protects them, or if no node has the targeted role.
pub const WITHOUT_TARGET: &str = "fault without a target";
