//! All integration tests of this crate, in one binary.

mod common_settings;
mod defaults;
mod determinism;
mod errors;
mod graph;
mod ignored;
mod library;
mod metric_laws;
mod metric_words;
mod mutations;
mod objectives;
mod old_defaults;
mod policies;
mod production;
mod products;
mod protocols;
mod puzzles;
mod recording;
mod running;
mod under_way;
mod versions;
