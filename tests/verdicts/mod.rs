//! Tests that a pass means something. The scenarios are in `cases/`.

mod biting;
mod caveats;
mod check_laws;
mod deferred;
mod each_model;
mod evidence;
mod grounds;
mod laws;
mod limits;
mod policies;
mod results;
mod saved_failures;
mod unended;
mod unfinished;

use std::process::{Command, Output};

use serde_json::Value;

use crate::common::{code, err, out};

/// Prepares `squall` in `cases/`, with arguments that are separated by spaces.
fn command(arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
    command.args(arguments.split_whitespace()).env("NO_COLOR", "1");
    command.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/verdicts/cases"));
    command
}

fn squall(arguments: &str) -> Output {
    command(arguments).output().expect("squall runs")
}

#[track_caller]
fn document(arguments: &str) -> Value {
    let output = squall(&format!("{arguments} --json"));
    assert!(code(&output) < 2, "{arguments}: {}", err(&output));
    crate::common::json(&output)
}

#[track_caller]
fn metric(run: &Value, name: &str) -> f64 {
    run["metrics"][name].as_f64().unwrap_or_else(|| panic!("no {name} in {}", run["metrics"]))
}

/// Returns both output streams, with a single space between words.
fn said(output: &Output) -> String {
    (out(output) + &err(output)).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_says(arguments: &str, status: i32, text: &str) {
    let output = squall(arguments);
    assert!(code(&output) == status && said(&output).contains(text), "{}: {}", output.status, said(&output));
}
