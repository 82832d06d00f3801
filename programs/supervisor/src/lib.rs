//! Runs an unmodified program in virtual time. A [`Process`] takes input and the time, runs until every thread waits,
//! and returns its output and its next deadline.
//! This crate is internal, and has no stable API.
//!
//! On Linux on x86-64 or ARM64, the supervisor traces the program and runs one thread at a time, in an order drawn from a seed.
//! Elsewhere the same interface runs on the wall clock; [`virtual_time`] says which applies. This is no sandbox.
#![cfg_attr(not(target_arch = "aarch64"), forbid(unsafe_code))]

mod availability;
mod command;
mod environment;
mod executable;
mod forks;
mod inputs;
mod inspection;
mod process;
mod shims;
mod step;
#[cfg_attr(
    not(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64"))),
    path = "absent.rs"
)]
mod traced;
mod usage;
mod wall_clock;
mod windows;

pub use availability::leak;
pub use availability::{Unavailable, virtual_time};
pub use command::COMMANDS;
pub use command::{Command, Limits};
pub use executable::SpawnError;
pub use executable::is_program;
pub use forks::forking;
pub use inputs::{Input, changed_inputs, environment_stamp, inputs_after, inputs_are_known};
pub use inspection::{Connection, CoreWriter, Inspection, Stopped, Visitor};
pub use process::Process;
pub use shims::{behind, in_path, program_at};
pub use step::{Clocks, End, Step};
#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
pub use traced::{
    Cause, Damage, Damaged, FileSystem, Image, Loss, Lost, Machine, Mount, MountSource, PowerLoss, Stalled,
    SyncOutcome, Ticket,
};
