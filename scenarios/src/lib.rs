//! Squall's scenario file format, the built-in library of scenarios, and the code that runs them.
//! This crate is internal, and has no stable API.
//!
//! `resolve` reads a scenario from a file or the library and applies overrides. `runner` runs it with one seed, and
//! `explore` with many.
//!
//! ```
//! let scenario = scenarios::resolve::load("solo/restart", &["run.duration=5s".into()])?;
//! let outcome = scenarios::runner::run(&scenario, 7, &scenarios::runner::RunOptions::default());
//! assert!(outcome.as_expected);
//! # Ok::<(), scenarios::format::error::ScenarioError>(())
//! ```
//!
//! Each family of built-in models is a feature, as in the crate `models`.

pub mod campaigns;
pub mod catalog;
pub mod explore;
pub mod exports;
pub mod format;
pub mod metrics;
pub mod resolve;
pub mod runner;
mod synonyms;
pub mod syntax;
pub mod teaching;
pub mod traces;
