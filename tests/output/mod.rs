//! Tests of the files that commands write, of errors and progress as JSON, and of runs that end early.

mod curves;
mod experiments;
mod folders;
mod interrupted;
mod json_errors;
mod json_progress;
mod key_moments;
mod limits;
mod other_builds;
mod resuming;
mod runs_table;
mod table;
#[cfg(unix)]
mod targets;
mod write_errors;
