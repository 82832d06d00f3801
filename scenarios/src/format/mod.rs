//! The scenario file format: types, validation, and the built-in library of files.

pub(crate) mod arrivals;
pub mod build_id;
pub mod capsule;
pub mod check_name;
pub mod error;
pub mod escape;
pub mod header_comment;
pub mod homework;
pub mod ignored;
pub mod input;
pub mod library;
pub mod limits;
pub(crate) mod mixed_versions;
pub(crate) mod object_model;
pub mod presets;
pub mod rewrite;
pub mod schema;
pub mod short_forms;
pub mod teaching;
pub(crate) mod unsupported_calls;
pub mod validated;
pub mod warnings;
pub(crate) mod world_config;
