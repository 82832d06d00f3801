//! Runs unmodified servers as the nodes of a simulation, with Squall's network, disk and clocks.
//! This crate is internal, and has no stable API.
//!
//! `config` has the settings, `plan` turns them into each node's commands, with the values from `outside`, and `run`
//! hosts the processes and their clients. `antithesis` has what Squall knows of that product's tests.
#![cfg_attr(
    not(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64"))),
    expect(dead_code, unused_imports, reason = "this platform reads the settings, but runs no server")
)]

pub mod antithesis;
pub mod bank;
pub mod config;
mod keys;
pub mod lookup;
mod model;
mod operation;
pub mod outside;
pub mod plan;
#[cfg_attr(
    not(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64"))),
    path = "absent.rs"
)]
mod run;
mod template;

pub use supervisor::is_program;
