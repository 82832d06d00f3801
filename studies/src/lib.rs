//! Studies that choose a setting or a design: `compare`, `sweep`, `metastable`, `capacity` and `advise`.
//!
//! `options` parses their shared options, `bad_days` lists the failures that they try, and `harm` is the rule by which they
//! judge what users get. `varied` finds the settings in which candidates differ, `intervals` the errors of their means,
//! and `bisection` a threshold.

pub(crate) mod advise;
pub(crate) mod bad_days;
mod bisection;
pub(crate) mod capacity;
pub(crate) mod compare;
pub(crate) mod harm;
mod intervals;
pub(crate) mod metastable;
pub(crate) mod options;
pub(crate) mod sweep;
pub(crate) mod varied;
