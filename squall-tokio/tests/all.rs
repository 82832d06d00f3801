//! Runs small async programs as the nodes of a scenario.

mod addresses;
mod blocking;
mod conformance;
mod determinism;
mod escapes;
mod files;
mod hangs;
mod harness;
mod hooks;
mod hunts;
mod messages;
mod races;
mod sim;
mod stops;
mod streams;
