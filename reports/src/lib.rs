//! Squall's charts and HTML reports.
//!
//! [`write_run`] turns a [`Run`] into SVG charts and a `report.html` that contains them all. [`write_exploration`] does
//! the same for the [`Distributions`] of many seeds. Equal inputs give equal bytes, and no page loads anything from the
//! network. There is no PNG output, because its fonts would also change the bytes of the SVG files.
//!
//! The feature `pictures` (on by default) compiles the charts. The player's WebAssembly engine is built without it.

// Hidden modules are public only for Squall's other crates. The API is the list of re-exports below them.
#[cfg(feature = "pictures")]
#[doc(hidden)]
pub mod charts;
#[doc(hidden)]
mod compat;
#[doc(hidden)]
pub mod data;
#[doc(hidden)]
pub mod draw;
#[doc(hidden)]
pub mod pages;

// Input types for the report of one run, or of an exploration (one scenario run with many seeds).
pub use crate::data::{Distributions, Failure, Finding, MetricOverSeeds, Run};
pub use crate::pages::atomic_write::ReportError;
#[cfg(feature = "pictures")]
pub use crate::pages::write_reports::{write_exploration, write_exploration_with, write_run};

// The paths of released versions.
#[doc(hidden)]
#[deprecated]
pub use crate::compat::*;
