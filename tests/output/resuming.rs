//! Studies that choose their scenarios as they go keep every finished run, and resume from any part of them.

use crate::common::{code, err, folder, out, squall};

/// Returns the number of runs that a study stores.
fn resumes(command: &str, log: &str) -> usize {
    let dir = folder(&format!("resuming-{log}"));
    let (path, log) = (dir.display().to_string(), dir.join(log));
    let arguments = Vec::from_iter(command.split(' ').chain(["--json"]));
    let stored = || squall(&[&arguments[..], &["--out", &path]].concat());
    let first = stored();
    assert!(code(&first) < 2 && out(&first) == out(&squall(&arguments)), "{}", err(&first));
    let whole = std::fs::read_to_string(&log).expect("a log");
    let half: String = whole.split_inclusive('\n').step_by(2).collect();
    std::fs::write(&log, &half).expect("a log");
    let resumed = stored();
    assert!(
        err(&resumed).contains(&format!("reusing {} finished", half.lines().count())),
        "{}",
        err(&resumed)
    );
    assert_eq!((out(&resumed), std::fs::read_to_string(&log).expect("a log")), (out(&first), whole.clone()));
    // A stored result that is used shows in the answer.
    std::fs::write(&log, whole.replace("\"availability\":1.0", "\"availability\":0.5")).expect("a log");
    assert_ne!(out(&stored()), out(&first));
    whole.lines().count()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn bad_days_resume() {
    let command =
        "compare service/m-m-1 --set run.duration=30s --change network.link.latency=2ms --bad-days --seeds 6";
    assert!(resumes(command, "worlds.jsonl") > 3 * 12, "the runs as written are 12");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn capacity_resumes() {
    let command = "capacity service/m-m-1 --healthy --seeds 2 --require latency_ms_p99<=2s";
    assert!(resumes(command, "capacity.jsonl") > 10);
}
