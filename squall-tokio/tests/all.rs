//! Runs small async programs as the nodes of a scenario.

mod blocking;
mod conformance;
mod determinism;
mod escapes;
mod files;
mod harness;
mod messages;
mod races;
mod sim;
mod stops;
mod streams;
