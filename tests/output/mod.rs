//! Tests of the files that commands write, and of runs that end early.

mod folders;
mod interrupted;
mod limits;
mod other_builds;
mod write_errors;
