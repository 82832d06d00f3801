//! End-to-end tests of ending `squall hunt` early, and of hunting again in the same folder.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Output;

use crate::common::{code, err, folder, json, out, squall};

const HUNT: [&str; 4] = ["hunt", "quorum/r1w1-stale", "--set", "run.duration=1s"];

fn hunt(dir: &Path, options: &str) -> Output {
    let dir = dir.display().to_string();
    squall(&[&HUNT[..], &["--out", &dir], &options.split(' ').collect::<Vec<_>>()].concat())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_hunt_without_runs_says_why() {
    let dir = folder("hunt-no-runs");
    assert_eq!(
        out(&hunt(&dir, "--max-time 0s")),
        "quorum/r1w1-stale: no new runs, because the time of --max-time ran out first\n"
    );
    let without_runs = out(&hunt(&dir, "--runs 0"));
    assert!(without_runs.starts_with("quorum/r1w1-stale: no new runs, because --runs is 0\nno verdict: "));
    assert_eq!(json(&hunt(&dir, "--max-time 0s --json"))["stopped"], true);
    assert_eq!(json(&hunt(&dir, "--max-time 1h --runs 1 --json"))["stopped"], false);
}

/// The first round of either search takes many times the limit.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_hunt_that_the_time_limit_ends_in_its_first_round_has_no_verdict() {
    for search in
        ["raft/healthy --set run.duration=30s", "raft/healthy --set run.duration=500ms --exhaustive 1"]
    {
        let command = format!("hunt {search} --keep-settings --jobs 1 --max-time 500ms --json");
        let found = json(&squall(&Vec::from_iter(command.split(' '))));
        assert_eq!(
            (found["stopped"].as_bool(), found["verdict"].as_str()),
            (Some(true), Some("unknown")),
            "{search}"
        );
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn added_faults_are_no_changed_settings() {
    let summary = |name: &str, flags: &str| out(&hunt(&folder(name), flags));
    assert!(summary("hunt-own-settings", "--runs 48").contains("changed settings: "));
    let kept = summary("hunt-kept-settings", "--runs 48 --keep-settings");
    assert!(kept.contains("added to faults") && !kept.contains("changed settings: "), "{kept}");
}

#[cfg(unix)]
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_signal_ends_with_the_arguments_that_repeat_the_hunt() {
    use std::io::{BufRead, BufReader};
    use std::process::{Command, Stdio};

    let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
    command.args(HUNT).args(["--runs", "100000000"]).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("squall starts");
    let mut lines = BufReader::new(child.stderr.take().expect("a pipe")).lines().map_while(Result::ok);
    assert!(lines.any(|line| line.contains("first in run")));
    let sent = Command::new("sh").arg("-c").arg(format!("kill -s INT {}", child.id())).status();
    assert!(sent.is_ok_and(|status| status.success()));
    assert!(lines.any(|line| line.contains("stopped early")));
    let stopped = out(&child.wait_with_output().expect("it ends"));
    let (summary, again) = stopped.split_once("again: ").expect("the arguments");
    assert_eq!(out(&squall(&[&HUNT[..], &again.split_whitespace().collect::<Vec<_>>()].concat())), summary);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_longer_hunt_leaves_the_capsules_of_a_shorter_one() {
    let dir = folder("hunt-again");
    let files = || -> BTreeMap<PathBuf, Vec<u8>> {
        let paths = std::fs::read_dir(&dir).expect("a folder").map(|entry| entry.expect("a file").path());
        let capsules = paths.filter(|path| path.extension().is_some_and(|ending| ending == "capsule"));
        capsules.map(|path| (path.clone(), std::fs::read(path).expect("a file"))).collect()
    };
    hunt(&dir, "--runs 48");
    let first = files();
    hunt(&dir, "--runs 192");
    let both = files();
    assert!(both.len() > first.len(), "the longer hunt finds a shorter run");
    assert!(first.iter().all(|(path, text)| both.get(path) == Some(text)));
    hunt(&dir, "--runs 192");
    assert_eq!(files(), both);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn shards_with_other_options_are_refused() {
    let root = folder("hunt-other-options");
    let [a, b, c] = ["a", "b", "c"].map(|name| root.join(name));
    let merge = |a: &Path, b: &Path| squall(&["merge", &a.display().to_string(), &b.display().to_string()]);
    hunt(&a, "--runs 2 --shard 0/2 --by chaos");
    hunt(&b, "--runs 2 --shard 1/2 --by chaos");
    hunt(&c, "--runs 2 --shard 1/2 --by chaos --keep-settings");
    assert!(out(&merge(&a, &b)).contains("96 runs"));
    for refused in [merge(&a, &c), hunt(&a, "--runs 2 --shard 0/2 --by chaos --keep-settings")] {
        let flags = "`--by chaos` and `--by chaos --keep-settings`";
        assert!(code(&refused) == 2 && err(&refused).contains(flags), "{}", err(&refused));
    }
    let again = hunt(&a, "--runs 2 --shard 0/2 --by chaos");
    assert!(code(&again) == 0 && err(&again).contains("reusing the hunt of 48 runs"), "{}", err(&again));
}
