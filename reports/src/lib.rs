//! Squall's charts and HTML reports.
//!
//! [`write_run`] turns a [`Run`] into SVG charts and a `report.html` that contains them all. [`write_exploration`] does
//! the same for the [`Distributions`] of many seeds. Equal inputs give equal bytes, and no page loads anything from the
//! network. There is no PNG output, because its fonts would also change the bytes of the SVG files.
//!
//! The feature `pictures` (on by default) compiles the charts. The player's WebAssembly engine is built without it.

#[cfg(feature = "pictures")]
pub mod charts;
pub mod data;
pub mod draw;
pub mod pages;
