//! Parsers for the options of commands and comparison files: fields to vary ([`vary`]), parameter ranges
//! ([`parameter`]), metrics ([`metric`]), and objectives and bounds ([`goal`]).

pub mod goal;
pub mod metric;
pub mod named_check;
pub mod parameter;
pub mod vary;
