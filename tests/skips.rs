//! A test that skips says so, and fails if the gate provides the missing tool.

use std::process::{Command, Output};

use crate::common::{code, err, out, skip};

#[test]
#[ignore = "the other tests of this file run it"]
fn a_test_without_its_tool() {
    skip::without("abacus", "abacus is not installed");
}

fn run_with_tools(tools: &str) -> Output {
    let mut harness = Command::new(std::env::current_exe().expect("this program"));
    harness.args(["--ignored", "a_test_without_its_tool"]).env("SQUALL_TEST_TOOLS", tools);
    harness.env_remove("RUST_TEST_NOCAPTURE").output().expect("it starts")
}

#[test]
fn a_skip_shows_although_the_harness_captures_output() {
    for tools in ["", "node abacus-server"] {
        let output = run_with_tools(tools);
        assert_eq!(code(&output), 0, "{output:?}");
        let line = "skipped skips::a_test_without_its_tool: abacus is not installed\n";
        assert!(err(&output).contains(line), "{output:?}");
    }
}

#[test]
fn a_skip_for_a_provided_tool_fails() {
    let output = run_with_tools("node abacus xz");
    assert_ne!(code(&output), 0, "{output:?}");
    assert!(out(&output).contains("SQUALL_TEST_TOOLS names abacus"), "{output:?}");
}
