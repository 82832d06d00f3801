//! Reports a test that cannot run on this machine. The tests of other crates include this file by its path.

use std::io::Write as _;

/// Prints that the current test skips its work because `tool` is missing. `reason` is for the reader.
///
/// # Panics
/// Panics if `SQUALL_TEST_TOOLS` names `tool`. `.ci/run` lists the tools that it provides there.
#[track_caller]
pub fn without(tool: &str, reason: &str) {
    let provided = std::env::var_os("SQUALL_TEST_TOOLS").unwrap_or_default();
    let is_provided = provided.to_string_lossy().split_whitespace().any(|name| name == tool);
    assert!(!is_provided, "SQUALL_TEST_TOOLS names {tool}, so this test must not skip: {reason}");
    let line = format!("skipped {}: {reason}\n", std::thread::current().name().unwrap_or("a test"));
    // The harness captures `eprintln!`, but not a direct write.
    let _ = std::io::stderr().write_all(line.as_bytes());
}
