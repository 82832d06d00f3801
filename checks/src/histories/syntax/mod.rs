//! Parsers for the syntaxes of history files: EDN, JSON and plain text.

pub(crate) mod decimal;
pub(crate) mod edn;
pub(crate) mod edn_events;
pub(crate) mod edn_fast_path;
pub(crate) mod json;
pub(crate) mod scan;
pub(crate) mod text;
pub(crate) mod typo;
pub(crate) mod value;
