//! Tests that run the whole library. A debug build takes a sample, and the release check runs all of it:
//! `cargo test --release --test sweeps`.

mod counts;
mod determinism;
mod duplicates;
mod fault_lines;
mod knobs;
mod metric_names;
mod museum;
mod notations;
mod sample;
mod seeds;
mod sound;
mod words;
