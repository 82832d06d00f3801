//! Squall's charts and HTML reports.
//!
//! [`write_run`] turns a [`Run`] into SVG charts and a `report.html` that contains them all. [`write_exploration`] does
//! the same for the [`Distributions`] of many seeds. Equal inputs give equal bytes, and no page loads anything from the
//! network. There is no PNG output, because its fonts would also change the bytes of the SVG files.
//!
//! The feature `pictures` (on by default) compiles the charts. The player's WebAssembly engine is built without it.

#[doc(hidden)]
pub mod __private;
#[cfg(feature = "pictures")]
#[doc(hidden)]
mod charts;
#[doc(hidden)]
mod compat;
#[doc(hidden)]
mod data;
#[doc(hidden)]
mod draw;
#[doc(hidden)]
mod pages;

// Input types for the report of one run, or of an exploration (one scenario run with many seeds).
pub use crate::compat::released::Run;
#[cfg(feature = "pictures")]
pub use crate::compat::released::write_run;
pub use crate::data::{Distributions, Failure, Finding, MetricOverSeeds};
pub use crate::pages::atomic_write::ReportError;
#[cfg(feature = "pictures")]
pub use crate::pages::write_studies::write_exploration;

// The paths of released versions.
#[doc(hidden)]
#[deprecated]
pub use crate::compat::*;
