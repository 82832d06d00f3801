//! Squall's scenario file format, the built-in library of scenarios, and the code that runs them.
//!
//! [`load()`] reads a scenario from a file or the library and applies overrides. [`commands`] has one function for each
//! way to run it. A [`Capsule`] stores one reproducible run in a file.
//!
//! ```
//! let scenario = scenarios::load("solo/restart", &["run.duration=5s".into()])?;
//! let outcome = scenarios::commands::run(&scenario, 7, &scenarios::RunOptions::default());
//! assert!(outcome.as_expected);
//! # Ok::<(), scenarios::ScenarioError>(())
//! ```
//!
//! Each family of built-in models is a feature, as in the crate `models`.

#[doc(hidden)]
pub mod __private;
#[doc(hidden)]
mod campaigns;
#[doc(hidden)]
mod catalog;
#[doc(hidden)]
mod compat;
#[cfg(not(target_arch = "wasm32"))]
mod conversion;
#[doc(hidden)]
mod decide;
pub mod details;
#[doc(hidden)]
mod explain;
#[doc(hidden)]
mod exports;
#[doc(hidden)]
mod format;
mod resolve;
#[doc(hidden)]
mod runner;
#[doc(hidden)]
mod search;
pub mod settings;
#[doc(hidden)]
mod shards;
mod syntax;
mod teaching;

pub use checks;
pub use models;
#[cfg(feature = "programs")]
#[doc(hidden)]
pub use programs;
pub use sim_core;

// Loading a scenario.
pub use crate::compat::released::{Capsule, Scenario, ValidScenario, load};
pub use crate::format::error::ScenarioError;
pub use crate::format::schema::registry::register;

// The identity of this program.
pub use crate::format::build_id::{build, program};

// The options and results of the commands.
pub use crate::campaigns::Campaign;
pub use crate::campaigns::seeds::Seeds;
pub use crate::compat::released::{Bug, Hunt, Outcome, Shrunk};
pub use crate::explain::diagnose::Diagnosis;
pub use crate::runner::RunOptions;
pub use crate::runner::verdicts::CheckResult;
pub use crate::search::explore::Exploration;

/// The functions behind the commands of the same names.
pub mod commands {
    pub use crate::compat::released::{diagnose, explore, hunt, run, shrink};
}

// The paths of released versions.
#[doc(hidden)]
#[deprecated]
pub use crate::compat::*;
