//! Squall's scenario file format, the built-in scenario library, and the code that runs scenarios.
//!
//! [`load()`] reads a scenario from a file or the library and applies overrides. [`run`] runs it once, [`campaign`]
//! runs it with many seeds, and [`determinism`] checks that runs are repeatable. [`replay`] prints a run event by
//! event, [`inspect`] shows its nodes at an instant, and [`recording`] records it for the player. [`capsule`] saves a
//! reproducible run to a file, and [`regressions`] stores failing runs next to their scenario.

pub mod advise;
#[cfg(test)]
mod alias_tests;
mod assemble;
pub mod campaign;
pub mod capsule;
pub mod catalogue;
pub mod compare;
mod cut;
pub mod determinism;
pub mod diagnose;
mod drive;
mod erased;
pub mod error;
pub mod explore;
pub mod export;
mod failure;
pub mod found;
mod frozen;
pub mod hunt;
pub mod inspect;
mod involved;
mod judge;
#[cfg(test)]
mod laws;
pub mod library;
pub mod limits;
pub mod load;
pub mod memory;
mod message_labels;
pub mod metastable;
pub mod objectives;
pub mod one_request;
mod open;
pub mod opening;
pub mod options;
pub mod panics;
pub mod parallel;
pub mod past;
pub mod paths;
pub mod plain;
pub mod presets;
pub mod recording;
pub mod regressions;
pub mod repeat;
pub mod replay;
mod replicas;
pub mod run;
pub mod schema;
pub mod shard;
pub mod shrink;
pub mod story;
pub mod sweep;
pub mod text;
mod version;
mod versions;
mod words;
mod workload;

pub use checks::verdict;
pub use sim_core::{change, client, time, units};
pub use {checks, models, sim_core};

pub use error::ScenarioError;
pub use load::Loaded;
pub use open::load;
pub use schema::{Scenario, registry};
pub use version::{build, program};

pub use self::message_labels::label_messages;
