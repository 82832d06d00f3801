//! Tests that error messages point out common typos and quote only a little of the input.

use std::fs;

use crate::common::{code, err, folder, squall};

const SCENARIO: &str = "(\n about: \"x\",\n cluster: (nodes: 3),\n run: (duration: \"1s\"),\n)\n";
const HISTORY: &str = "{:process 0, :type :invoke, :f :write, :value \"a\"}\n\
                       {:process 0, :type :ok, :f :write, :value \"a\"}\n";

/// Asserts that the command fails with a short message that contains `part`.
fn check(arguments: &[&str], part: &str) {
    let output = squall(arguments);
    let message = err(&output);
    assert!(message.len() < 2500 && message.lines().count() <= 18, "{} bytes", message.len());
    assert!(code(&output) == 2 && message.contains(part), "{part}: {message}");
}

fn check_file(name: &str, commands: &[&str], bytes: &[u8], part: &str) {
    let file = folder(name).join("input");
    fs::write(&file, bytes).expect("a file");
    commands.iter().for_each(|command| check(&[command, file.to_str().expect("a path")], part));
}

#[test]
fn mistakes_in_files_are_named() {
    for (mistake, part) in [
        ("# note", "`#` does not begin a comment"),
        ("“ab”", "smart quote"),
        ("\"ab”", "smart quote"),
        ("'ab'", "single quotes"),
        ("\u{a0}1", "no-break space"),
        ("\u{200b}1", "zero-width"),
        ("–1", "typographic dash"),
    ] {
        let scenario = SCENARIO.replace("\"x\"", mistake);
        check_file("typos/files", &["run", "compare", "advise", "replay"], scenario.as_bytes(), part);
        let history = HISTORY.replacen("\"a\"", mistake, 1);
        let history = if mistake.starts_with('#') { format!("{mistake}\n{HISTORY}") } else { history };
        check_file("typos/files", &["check"], history.as_bytes(), part);
    }
    check_file(
        "typos/files",
        &["run"],
        SCENARIO.replace("nodes:", "nodes =").as_bytes(),
        "takes `:`, not `=`",
    );
}

#[test]
fn mistakes_in_overrides_are_named() {
    check(&["run", "raft/healthy", "--set", "cluster.nodes=5 # five"], "does not begin a comment");
    check(&["run", "raft/healthy", "--set", "run.duration=“1s”"], "smart quote");
    check(&["run", "raft/healthy", "--set", "cluster.nodes=5\u{a0}"], "no-break space");
    check(&["run", "raft/healthy", "--set", "cluster.nodes:5"], "takes `=`, not `:`");
    check(&["compare", "raft/healthy", "--vary", "run.duration='1s','2s'"], "single quotes");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn huge_files_get_short_errors() {
    let huge = |part: &str| part.repeat(1 << 20);
    let commands = ["run", "compare", "advise", "replay", "check"];
    check_file("typos/huge", &commands, huge("x").as_bytes(), "input");
    check_file("typos/huge", &commands, format!("(about: \"{}", huge("y\n")).as_bytes(), "input");
    check_file("typos/huge", &commands, &[0x9c, 0, 0, 7, 0xff, 1], "binary file");
    check_file(
        "typos/huge",
        &["check"],
        HISTORY.replace("write", &huge("w")).as_bytes(),
        "no operation is called",
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn arguments_get_short_errors_that_name_lookalikes() {
    for huge in ["x".repeat(20_000), "x\n".repeat(10_000)] {
        check(&["run", "raft/healthy", "--set", &format!("cluster.nodes={huge}")], "whole number");
        check(&["run", "raft/healthy", "--seed", &huge], "--seed");
        check(&["explain", &huge], "x");
    }
    check(&["run", "raft/healthy", "—set", "a=1"], "typographic dash");
    check(&["run", "raft/healthy\u{200b}"], "zero-width");
}
