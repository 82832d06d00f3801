//! Runs unmodified servers as the nodes of a simulation, with Squall's network, disk and clocks.
//!
//! `config` has the settings, `plan` turns them into each node's commands, with the values from `outside`, and `run`
//! hosts the processes and their clients. `antithesis` has what Squall knows of that product's tests. Scenario files are the interface; this crate has no API.
#![cfg_attr(
    not(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64"))),
    expect(dead_code, unused_imports, reason = "this platform reads the settings, but runs no server")
)]

mod antithesis;
mod bank;
mod config;
mod keys;
mod lookup;
mod model;
mod operation;
mod outside;
mod plan;
#[cfg_attr(
    not(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64"))),
    path = "absent.rs"
)]
mod run;
mod template;

#[doc(hidden)]
pub use crate::{
    antithesis::{Assertions, Commands},
    bank::Bank,
    config::Servers,
};

/// The parts that the import of Compose files shares.
#[doc(hidden)]
pub mod __private {
    pub use supervisor::is_program;

    pub use crate::config::recipes::{RECIPES, Recipe};
    pub use crate::lookup::command;
    pub use crate::outside::{DOTENV, env_file, environment, interpolation};
    pub use crate::plan::Installed;
}
