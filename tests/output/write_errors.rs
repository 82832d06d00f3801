//! A command that cannot write its files prints its result, then the error, and exits with 2.

use crate::common::{code, err, folder, out, squall};

/// Runs `command` with and without `option`, which is given an unwritable path below a regular file.
fn check(command: &str, option: &str) {
    let arguments: Vec<&str> = command.split(' ').collect();
    let file = folder(&format!("unwritten-{}{option}", arguments[0])).join("in-the-way");
    std::fs::write(&file, "mine").expect("a file");
    let path = file.join("below").display().to_string();
    let (plain, blocked) = (squall(&arguments), squall(&[&arguments[..], &[option, &path]].concat()));
    assert!(!out(&plain).is_empty(), "{command}: {}", err(&plain));
    assert_eq!((code(&blocked), out(&blocked)), (2, out(&plain)), "{command}: {}", err(&blocked));
    assert!(
        err(&blocked).lines().last().is_some_and(|line| line.contains("in-the-way")),
        "{}",
        err(&blocked)
    );
    assert_eq!(std::fs::read_to_string(&file).expect("the file"), "mine");
}

#[test]
fn runs_and_campaigns_print_their_results() {
    let compare = "compare solo/restart --vary run.duration=2s,3s --seeds 2 --metric availability";
    check("run solo/restart", "--out");
    check("run solo/restart", "--trace");
    check("explore solo/restart --seeds 2", "--out");
    check(compare, "--out");
    check("sweep solo/restart --vary run.duration=2s,3s --seeds 2 --maximize availability", "--out");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn hunt_and_shrink_print_their_results() {
    check("hunt raft/local-reads --runs 5 --json", "--out");
    // The number of runs that `shrink` tries varies with several threads.
    check("shrink raft/local-reads --json --jobs 1", "-o");
}

#[test]
fn check_prints_its_verdict() {
    check("check book/src/histories/inversion.edn --model register", "--out");
}

#[test]
fn export_prints_its_document() {
    check("export solo/restart --to mermaid", "--out");
}
