//! Drawing primitives: the SVG canvas, axes, labels, colours, and the formatting of numbers and text.

pub(crate) mod arrow;
#[cfg(feature = "pictures")]
pub(crate) mod axis;
pub(crate) mod canvas;
#[cfg(feature = "pictures")]
pub(crate) mod chart;
pub(crate) mod distinct;
pub(crate) mod heading;
pub(crate) mod labels;
pub(crate) mod markup;
pub(crate) mod number;
pub(crate) mod paint;
pub(crate) mod plotters_backend;
#[cfg(feature = "pictures")]
mod series;
#[cfg(feature = "pictures")]
pub(crate) mod sheets;
pub(crate) mod style;
pub(crate) mod text;
