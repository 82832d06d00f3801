//! Studies that choose a setting or a design: `compare`, `sweep`, `metastable`, `capacity` and `advise`.
//!
//! `options` parses their shared options, and `bad_days` lists the failures that they try. `varied` finds the
//! settings in which candidates differ, `intervals` the errors of their means, and `bisection` a threshold.

pub(crate) mod advise;
pub(crate) mod bad_days;
mod bisection;
pub(crate) mod capacity;
pub(crate) mod compare;
mod intervals;
pub(crate) mod metastable;
pub(crate) mod options;
pub(crate) mod sweep;
pub(crate) mod varied;
