//! Parsers for the options of commands and comparison files: fields to vary ([`vary`]), parameter ranges
//! ([`parameter`]), metrics ([`metric`], [`metric_names`]), and objectives and bounds ([`goal`]).

pub mod goal;
pub mod metric;
pub mod metric_names;
mod named_check;
pub mod parameter;
pub(crate) mod vacuous;
pub mod vary;
