//! With `SQUALL_PROGRESS=json`, long work reports its progress as JSON lines on standard error.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use models::interface::IS_RELEASE_BUILD;
use serde_json::Value;

use crate::common::{DEV_BUILD_HINT, err, squall};

/// Returns the updates of a command, and its standard output.
fn updates(command: &str) -> (Vec<Value>, Vec<u8>) {
    let mut squall = Command::new(env!("CARGO_BIN_EXE_squall"));
    let output = squall.args(command.split(' ')).env("SQUALL_PROGRESS", "json").output().expect("it runs");
    let parse = |line| serde_json::from_str::<Value>(line).expect("JSON")["progress"].clone();
    let text = err(&output);
    let updates: Vec<Value> = text.lines().filter(|line| line.starts_with('{')).map(parse).collect();
    assert!(!updates.is_empty() && updates.iter().all(|update| update["text"].is_string()), "{text}");
    assert!(updates.is_sorted_by_key(|update| update["done"].as_u64()), "{text}");
    (updates, output.stdout)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn campaigns_and_hunts_count_their_runs_to_the_end() {
    for (command, runs) in [
        ("explore solo/restart --seeds 3", 3),
        ("compare solo/restart --vary run.duration=2s,3s --seeds 2", 4),
        ("hunt quorum/r1w1-stale --set run.duration=1s --runs 5", 48),
    ] {
        let (updates, result) = updates(command);
        let last = updates.last().expect("an update");
        assert!(last["done"] == runs && last["total"] == runs && last["unit"] == "runs", "{command}: {last}");
        let plain = squall(&command.split(' ').collect::<Vec<_>>());
        assert_eq!(plain.stdout, result, "{command}");
        assert!(!err(&plain).contains("progress"), "{}", err(&plain));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn other_work_has_its_own_unit_or_no_total() {
    assert_eq!(updates("shrink quorum/lost-updates").0[0]["unit"], "steps");
    assert!(updates("hunt quorum/r1w1-stale --set run.duration=1s --max-time 0s").0[0]["total"].is_null());
    let (run, _) = updates("run raft/healthy --set run.duration=100h --max-time 3s");
    assert!(run[0]["unit"] == "simulated ms" && run[0]["total"].as_u64() >= Some(360_000_000), "{}", run[0]);
}

/// The test ends the hunt as soon as it has read the hint. `--max-time` only ends a hunt that prints none.
#[test]
fn only_a_dev_build_prints_its_hint_between_the_updates() {
    let mut squall = Command::new(env!("CARGO_BIN_EXE_squall"));
    squall.args("hunt raft/healthy --set run.duration=1s --runs 100000000 --jobs 1 --max-time".split(' '));
    squall.arg(if IS_RELEASE_BUILD { "6s" } else { "120s" }).env("SQUALL_PROGRESS", "json");
    let mut child = squall.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("it starts");
    let mut lines = BufReader::new(child.stderr.take().expect("a pipe")).lines().map_while(Result::ok);
    let hint = lines.find(|line| line.starts_with(DEV_BUILD_HINT));
    child.kill().and_then(|()| child.wait()).expect("it ends");
    assert_eq!(hint.is_none(), IS_RELEASE_BUILD);
    assert!(hint.is_none_or(|hint| hint.ends_with("then use `squall`")));
}
