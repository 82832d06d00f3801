//! End-to-end tests of ending `squall shrink` early: with `--max-time`, a signal or a kill.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use crate::common::{code, err, folder, json, squall};

/// A scenario that takes thousands of runs to shrink.
const SLOW: &str = "raft/figure-8-bug";

fn start(file: &Path) -> Child {
    let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
    command.args(["shrink", SLOW, "--json", "--jobs", "1", "--out"]).arg(file);
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("squall starts")
}

/// Checks that the capsule in `file` repeats its run, which fails.
fn assert_fails_again(file: &Path) {
    let file = file.display().to_string();
    let replayed = squall(&["replay", &file]);
    assert!(err(&replayed).contains("matches the stored one"), "{}", err(&replayed));
    assert_eq!(json(&squall(&["run", &file, "--json"]))["verdict"], "fail");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_time_limit_ends_with_a_result() {
    let file = folder("shrink-for").join("small.capsule");
    let output =
        squall(&["shrink", SLOW, "--max-time", "0s", "--json", "--out", &file.display().to_string()]);
    assert_eq!(code(&output), 0, "{}", err(&output));
    assert_eq!(json(&output)["stopped"], true);
    assert_fails_again(&file);

    let output = squall(&["shrink", "quorum/lost-updates", "--max-time", "1h", "--json"]);
    assert_eq!(json(&output)["stopped"], false);
    assert_eq!(code(&squall(&["shrink", SLOW, "--max-time", "soon"])), 2);
}

#[cfg(unix)]
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_signal_ends_with_the_smallest_run_so_far() {
    for signal in ["INT", "TERM"] {
        let file = folder(&format!("shrink-{signal}")).join("small.capsule");
        let mut child = start(&file);
        let mut lines = BufReader::new(child.stderr.take().expect("a pipe")).lines().map_while(Result::ok);
        assert!(lines.any(|line| line.contains("step 3 of 5")));
        let sent = Command::new("sh").arg("-c").arg(format!("kill -s {signal} {}", child.id())).status();
        assert!(sent.is_ok_and(|status| status.success()));
        assert!(lines.any(|line| line.contains("stopped early")));
        let output = child.wait_with_output().expect("it ends");
        assert_eq!(code(&output), 1);
        let result = json(&output);
        assert!(result["after"]["operations"].as_u64() < result["before"]["operations"].as_u64(), "{result}");
        let sealed = output::sealed("shrink", result["capsule"].as_str().expect("a capsule"));
        assert_eq!(sealed, std::fs::read_to_string(&file).expect("a capsule"));
        assert_fails_again(&file);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_killed_command_leaves_a_capsule() {
    let file = folder("shrink-killed").join("small.capsule");
    let mut child = start(&file);
    while !file.exists() {
        assert!(child.try_wait().is_ok_and(|status| status.is_none()) || file.exists());
        std::thread::sleep(Duration::from_millis(20));
    }
    let _ = child.kill();
    child.wait().expect("it ends");
    assert_fails_again(&file);
}
