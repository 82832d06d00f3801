//! Charts over many runs: explorations, comparisons and sweeps.

pub(crate) mod candidates;
pub(crate) mod capacity;
pub(crate) mod courses;
pub(crate) mod curve;
pub mod distributions;
pub(crate) mod effect;
pub(crate) mod heatmap;
pub(crate) mod load_curve;
pub(crate) mod pareto;
pub(crate) mod phases;
mod rows;
pub(crate) mod sensitivity;
pub(crate) mod stability;
pub(crate) mod validation;
