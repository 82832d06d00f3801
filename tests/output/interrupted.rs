//! Tests of runs stopped early by a time limit, Ctrl-C or another limit. The output folder must contain the partial
//! run, be marked incomplete and be reproducible.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::common::{code, err, folder, squall};

/// Arguments for a run too long to finish during a test.
const LONG: [&str; 4] = ["run", "raft/healthy", "--set", "run.duration=100000s"];

fn text(path: &Path) -> &str {
    path.to_str().expect("a path")
}

/// Asserts that `dir` contains the partial run, and that commands reading it report that `option` cut it short.
fn is_kept(dir: &Path, option: &str) {
    let record: serde_json::Value =
        serde_json::from_slice(&std::fs::read(dir.join("record.json")).expect("a record"))
            .expect("a document");
    let operations = record["record"]["history"]["entries"].as_array().expect("a history").len();
    let checks = record["checks"].as_array().expect("checks");
    assert!(operations > 0 && checks.iter().all(|check| check["verdict"].get("Unknown").is_some()));
    for history in [dir.to_path_buf(), dir.join("history.jsonl")] {
        let judged = squall(&["check", text(&history), "--model", "key-value"]);
        assert_eq!(code(&judged), 1, "{}", err(&judged));
        let message = err(&judged);
        assert!(
            message.contains("cut short: stopped at")
                && message.contains(option)
                && message.contains(&format!("{operations} operations")),
            "{message}"
        );
    }
    let again = squall(&["replay", text(dir), "--from", "100000s"]);
    let message = err(&again);
    assert!(code(&again) == 1 && message.contains("matches the stored one"), "{message}");
    assert!(message.contains("limit: stopped at"), "{message}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_clock_keeps_what_the_run_has() {
    let dir = folder("cut-clock");
    let stopped = |dir: &PathBuf| {
        let output = squall(&[&LONG[..], &["--max-time", "300ms", "--out", text(dir)]].concat());
        assert_eq!(code(&output), 1, "{}", err(&output));
        assert!(err(&output).contains("has the run so far"), "{}", err(&output));
        String::from_utf8(output.stdout).expect("text").replace(text(dir), "")
    };
    // The output must not depend on machine speed.
    assert_eq!(stopped(&dir), stopped(&folder("cut-clock-again")));
    is_kept(&dir, "--max-time");
}

/// Sends Ctrl-C to a long run.
#[cfg(unix)]
fn interrupt(dir: &Path) -> std::process::Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
    command.args(LONG).args(["--out", text(dir)]).stdout(Stdio::null()).stderr(Stdio::piped());
    let child = command.spawn().expect("squall runs");
    std::thread::sleep(Duration::from_millis(700));
    let killed = Command::new("kill").args(["-INT", &child.id().to_string()]).status();
    assert!(killed.expect("kill runs").success());
    child.wait_with_output().expect("it ends")
}

/// Runs the command with which an interrupted `run` said to write its remaining files.
#[cfg(unix)]
fn completes(stopped: &std::process::Output, dir: &Path) {
    let capsule = dir.join("run.capsule");
    assert!(code(stopped) == 130 && err(stopped).contains(text(&capsule)), "{}", err(stopped));
    assert_eq!(code(&squall(&["run", text(&capsule), "--out", text(dir)])), 1);
    is_kept(dir, "--max-events");
}

#[cfg(unix)]
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn ctrl_c_keeps_what_the_run_has() {
    let dir = folder("cut-by-hand");
    let stopped = interrupt(&dir);
    // A slow machine may not write all files in time.
    if code(&stopped) == 1 { is_kept(&dir, "Ctrl-C") } else { completes(&stopped, &dir) }
}

/// After the capsule, the test holds the lock that each write takes, so the next write never ends.
#[cfg(unix)]
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn ctrl_c_does_not_wait_for_files_that_the_capsule_can_restore() {
    let dir = folder("cut-while-writing");
    let (stopped, lock) = std::thread::scope(|scope| {
        let squall = scope.spawn(|| interrupt(&dir));
        while !dir.join("run.capsule").exists() && !squall.is_finished() {
            std::thread::sleep(Duration::from_millis(1));
        }
        let lock = std::fs::File::open(&dir).expect("a folder");
        lock.lock().expect("a lock");
        (squall.join().expect("it ends"), lock)
    });
    drop(lock);
    completes(&stopped, &dir);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_limit_keeps_what_the_run_has() {
    let dir = folder("cut-limit");
    let output = squall(&[&LONG[..], &["--max-events", "40000", "--out", text(&dir)]].concat());
    assert_eq!(code(&output), 1, "{}", err(&output));
    is_kept(&dir, "--max-events");
}
