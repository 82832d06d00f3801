//! The files that both the command line and the library read.

pub mod file_error;
pub mod notes;
pub mod override_files;
