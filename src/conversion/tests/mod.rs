//! Tests of the notations of files.

mod notations;
mod spellings;
