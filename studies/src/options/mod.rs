//! Parsers for the options of commands and comparison files: fields to vary ([`vary`]), parameter ranges
//! ([`parameter`]), metrics ([`metric`]), and objectives and bounds ([`goal`]).

pub(crate) mod goal;
pub(crate) mod metric;
pub(crate) mod named_check;
pub(crate) mod parameter;
pub(crate) mod vary;
