//! All integration tests of this crate, in one binary.

mod commands;
mod common;
mod figures;
mod golden;
mod input;
mod markdown;
mod output;
mod renamed_roles;
mod skips;
mod sweeps;
mod tidy;
mod wasm;
