//! Studies that choose a setting or a design: `compare`, `sweep`, `metastable`, `capacity` and `advise`.
//! This crate is internal, and has no stable API.
//!
//! Each study takes a typed request, runs on a campaign, and returns typed findings. Their `document` is the form that
//! becomes JSON. `findings` and `document` have the parts that several studies share.
//!
//! `options` parses their shared options, `bad_days` lists the failures that they try, and `harm` is the rule by which they
//! judge what users get. `varied` finds the settings in which candidates differ, `intervals` the errors of their means,
//! and `bisection` a threshold. `looks` decides a gate or a bound while seeds are added.

pub mod advise;
pub mod bad_days;
mod bisection;
pub mod capacity;
pub mod compare;
pub mod document;
pub mod findings;
pub mod harm;
mod intervals;
pub mod looks;
pub mod metastable;
pub mod options;
pub mod sweep;
pub mod varied;

use scenarios::format::error::ScenarioError;

fn refuse<T>(message: impl Into<String>) -> Result<T, ScenarioError> {
    Err(ScenarioError::Comparison(message.into()))
}
