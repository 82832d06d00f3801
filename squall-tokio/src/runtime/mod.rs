//! Runs a node's tasks on tokio, one at a time and in the order that the seed chooses.
//!
//! A `run` has a `process` for each life of a node. Its `executor` steps tokio, while the `scheduler` applies the
//! `delays` to async tasks and to the `threads` of blocking ones.
#![cfg_attr(
    any(
        feature = "portable",
        not(all(target_os = "linux", target_env = "gnu", target_pointer_width = "64"))
    ),
    expect(dead_code, reason = "only the replaced functions of the C library wait and escape")
)]

pub(crate) mod ambient;
mod budget;
mod delays;
pub(crate) mod escapes;
pub(crate) mod executor;
pub(crate) mod hosting;
mod logs;
pub(crate) mod panics;
pub(crate) mod process;
pub(crate) mod run;
pub(crate) mod scheduler;
mod self_check;
mod statics;
pub(crate) mod threads;
pub(crate) mod watchdog;
