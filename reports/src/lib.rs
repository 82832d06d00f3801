//! Squall's charts and HTML reports.
//! This crate is internal, and has no stable API.
//!
//! `pages` turns the `data` of a run or a study into SVG `charts`, and a `report.html` that contains them all.
//! Equal inputs give equal bytes, and no page loads anything from the
//! network. There is no PNG output, because its fonts would also change the bytes of the SVG files.
//!
//! The feature `pictures` (on by default) compiles the charts. The player's WebAssembly engine is built without it.

#![cfg_attr(
    not(feature = "pictures"),
    allow(dead_code, reason = "the charts use the rest of the data and the drawing")
)]

#[cfg(feature = "pictures")]
pub mod charts;
pub mod data;
pub mod draw;
pub mod pages;
