//! Tools for Squall's developers that link its crates. `cargo devtool NAME` runs a program of `src/bin`. This library
//! has the parts that the root's tests share with those programs.

#![expect(missing_docs, reason = "the crate is not published")]

pub mod book;
pub mod scoreboard;
pub mod sound;
