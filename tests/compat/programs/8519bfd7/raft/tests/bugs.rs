//! Follows each deliberate bug from `cluster.ron` through `hunt`, `shrink` and `diagnose` to a regression test.

use std::path::Path;
use std::process::Command;
use std::{fs, panic};

use raft_kv::RaftKv;
use serde_json::{Value, json};
use squall::testing::check_capsule;

/// Maximum number of faults, lost messages and operations in a shrunk run, all together.
const SIZE_MAX: u64 = 15;

#[test]
fn an_acknowledgement_before_the_sync_is_found_and_explained() {
    follow("AcknowledgesBeforeSync", "with a sync pending");
}

#[test]
fn a_hard_state_that_is_not_written_is_found_and_explained() {
    follow("SkipsHardState", "does not write this state");
}

#[test]
fn a_local_read_is_found_and_explained() {
    follow("ReadsLocally", "without waiting for a message from any other node");
}

#[test]
fn a_hunt_finds_nothing_without_a_bug() {
    let hunt = squall(&["hunt", "cluster.ron", "--set", "model.RaftKv.bug=None", "--runs", "96"]);
    assert_eq!(hunt["failures"], json!([]));
}

/// `cause` is a phrase that must be among the causes that `diagnose` names.
fn follow(bug: &str, cause: &str) {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(bug);
    let _ = fs::remove_dir_all(&folder);
    let out = folder.to_str().expect("a path in UTF-8");
    let setting = format!("model.RaftKv.bug={bug}");
    // A hunt keeps what `--set` gives, so the capsule has the default tick.
    let tick = "model.RaftKv.tick=15ms";
    squall(&[
        "hunt",
        "cluster.ron",
        "--set",
        &setting,
        "--set",
        tick,
        "--first",
        "--runs=2000",
        "--out",
        out,
    ]);
    let found = fs::read_dir(&folder).into_iter().flatten().flatten().map(|file| file.path());
    let found = found.filter(|path| path.extension().is_some_and(|end| end == "capsule")).min();
    let found = found.expect("the hunt finds a failure");

    let small = format!("{out}/small.capsule");
    let shrunk = squall(&["shrink", found.to_str().expect("a path in UTF-8"), "--out", &small]);
    let count = |key| shrunk["after"][key].as_u64().expect("a count");
    assert!(count("faults") + count("lost_messages") + count("operations") <= SIZE_MAX, "{shrunk:#}");

    let causes = squall(&["diagnose", &small])["causes"].to_string();
    assert!(causes.contains(cause), "\"{cause}\" is not in {causes}");

    // A panic may need no operation at all, which leaves `Linearizable` nothing to judge.
    let fixed = squall(&["run", &small, "--set", "model.RaftKv.bug=None"]);
    assert!(matches!(fixed["verdict"].as_str(), Some("pass" | "unknown")), "{fixed:#}");

    // The test that `shrink --test` prints must fail while the bug is there, even if the timing changes.
    let capsule = fs::read_to_string(&small).expect("shrink writes a capsule");
    let with_bug = format!("bug: {bug}");
    assert!(capsule.contains(&with_bug), "{capsule}");
    assert_run_fails(&capsule);
    assert_run_fails(&capsule.replace(&with_bug, &format!("{with_bug}, tick: \"14.9ms\"")));
}

fn assert_run_fails(capsule: &str) {
    let failure = panic::catch_unwind(|| check_capsule::<RaftKv>(capsule)).expect_err("the test must fail");
    let message = failure.downcast::<String>().expect("a message");
    // An invalid capsule also fails the test, but has no failing seed.
    assert!(message.contains("\n\nseed "), "{message}");
}

/// Runs a command of this crate's binary, and returns its JSON.
fn squall(arguments: &[&str]) -> Value {
    let command = Command::new(env!("CARGO_BIN_EXE_raft-kv")).args(arguments).arg("--json").output();
    let output = command.expect("the binary starts");
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("{arguments:?}: {}", String::from_utf8_lossy(&output.stderr)))
}
