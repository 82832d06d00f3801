//! The command line of an async test.

use squall_tokio::sim::Test;

/// Reads the arguments `hunt|run BUG RUNS [OVERRIDE...]`, and runs the test with that bug. The bug `none` is the fixed twin.
pub fn main(test_with: impl FnOnce(&'static str) -> Test) {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [mode, bug, runs, overrides @ ..] = args.as_slice() else {
        eprintln!("usage: hunt|run BUG RUNS [OVERRIDE...]");
        std::process::exit(2);
    };
    let test = test_with(bug.clone().leak()).seeds(runs.parse().expect("a number of runs"));
    let test = overrides.iter().fold(test, |test, line| test.set(line));
    if mode == "hunt" { test.hunt() } else { test.run() }
}
