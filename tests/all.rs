//! All integration tests of this crate, in one binary.

mod commands;
mod common;
mod figures;
mod golden;
mod input;
mod library_seeds;
mod markdown;
mod output;
mod renamed_roles;
mod skips;
mod tidy;
mod wasm;
