//! Drawing primitives: the SVG canvas, axes, labels, colours, and the formatting of numbers and text.

pub(crate) mod arrow;
#[cfg(feature = "pictures")]
pub mod axis;
pub mod canvas;
#[cfg(feature = "pictures")]
pub mod chart;
pub(crate) mod distinct;
pub mod heading;
pub(crate) mod labels;
pub mod markup;
pub(crate) mod number;
pub mod paint;
pub(crate) mod plotters_backend;
#[cfg(feature = "pictures")]
mod series;
#[cfg(feature = "pictures")]
pub(crate) mod sheets;
pub mod style;
pub mod text;
