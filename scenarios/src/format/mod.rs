//! The scenario file format: types, validation, and the built-in library of files.

pub(crate) mod arrivals;
pub(crate) mod build_id;
pub(crate) mod capsule;
pub(crate) mod error;
pub(crate) mod escape;
pub(crate) mod header_comment;
pub(crate) mod homework;
pub(crate) mod input;
pub(crate) mod library;
pub(crate) mod limits;
pub(crate) mod mixed_versions;
pub(crate) mod object_model;
pub(crate) mod presets;
pub(crate) mod schema;
pub(crate) mod short_forms;
pub(crate) mod teaching;
pub(crate) mod unsupported_calls;
mod validate_names;
pub(crate) mod validated;
pub(crate) mod warnings;
pub(crate) mod world_config;
