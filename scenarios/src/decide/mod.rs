//! Studies that choose a setting or a design: `compare`, `sweep`, `metastable`, `capacity` and `advise`.
//!
//! `options` parses their shared options, and `bad_days` lists the failures that they try.

pub(crate) mod advise;
pub(crate) mod bad_days;
pub(crate) mod capacity;
pub(crate) mod compare;
pub(crate) mod metastable;
pub(crate) mod options;
pub(crate) mod sweep;
