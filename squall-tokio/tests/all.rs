//! Runs small async programs as the nodes of a scenario.

mod determinism;
mod files;
mod harness;
mod messages;
mod streams;
