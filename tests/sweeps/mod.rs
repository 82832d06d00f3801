//! Tests that run the whole library. A debug build takes a sample, and the gate runs all of it in the release build:
//! `cargo test --release --test sweeps`.

#[path = "../../scenarios/examples/scoreboard/cure.rs"]
mod cure;
mod determinism;
mod duplicates;
mod knobs;
mod museum;
mod notations;
#[path = "../../scenarios/examples/scoreboard/ordinary.rs"]
mod ordinary;
mod sample;
mod seeds;
mod words;
