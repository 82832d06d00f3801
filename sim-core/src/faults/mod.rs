//! Fault plans. Each entry of a plan gives a fault's trigger, targets, kind and duration. Each entry has its own random
//! stream, so adding or removing one does not change the others.
//!
//! `trigger` defines when faults are injected, `target` defines where, and `fault` defines what they do.
//! `engine::injection` applies them during a run.

mod fault;
pub mod intervention;
mod kind;
mod partition;
pub mod planned;
pub mod target;
mod trigger;
mod validate_fault;
pub mod validate_names;

pub use crate::env::disk::Crash;
pub use fault::{ByzantineMode, Fault, PartitionShape, StallScope};
pub use kind::{FaultArea, FaultKind};
pub use planned::PlannedFault;
pub use target::Target;
pub use trigger::{Trigger, TriggerCondition, log_matches};

/// The mark (named event) recorded when a fault finds no target. That happens if the targets are already down, if
/// `min_running` protects them, or if no node has the targeted role.
pub const WITHOUT_TARGET: &str = "fault without a target";
