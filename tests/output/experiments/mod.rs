//! Tests that a question in one command gets a readable answer.

mod charts;
mod failures;
mod inputs;
mod language;
mod names;
mod reports;
mod screens;

use std::path::Path;
use std::process::{Command, Output};

use serde_json::Value;

use crate::common::{code, err, json, out};

/// Runs a command line in `folder`. Its arguments have no spaces.
fn run_in(folder: &Path, line: &str) -> Output {
    let words = line.split_whitespace().map(|word| word.trim_matches('\''));
    Command::new(env!("CARGO_BIN_EXE_squall")).args(words).current_dir(folder).output().unwrap()
}

fn run(line: &str) -> Output {
    run_in(Path::new(env!("CARGO_TARGET_TMPDIR")), line)
}

fn text_in(folder: &Path, line: &str) -> String {
    let output = run_in(folder, line);
    assert!(code(&output) < 2, "{line}: {}", err(&output));
    out(&output)
}

fn text(line: &str) -> String {
    text_in(Path::new(env!("CARGO_TARGET_TMPDIR")), line)
}

fn document(line: &str) -> Value {
    let document = json(&run(&format!("{line} --json")));
    assert!(document["error"].is_null(), "{line}: {document}");
    document
}

fn read(folder: &Path, file: &str) -> String {
    std::fs::read_to_string(folder.join(file)).unwrap()
}

/// Returns the arguments of the command that a text suggests for `purpose`.
fn suggested<'a>(text: &'a str, purpose: &str) -> &'a str {
    let command = text.lines().find_map(|line| line.strip_prefix(purpose)?.trim().strip_prefix("squall "));
    command.unwrap_or_else(|| panic!("no command for {purpose}:\n{text}"))
}
