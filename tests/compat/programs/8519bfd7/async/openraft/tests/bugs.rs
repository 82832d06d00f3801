//! Follows each deliberate bug from `cluster.ron` through `hunt`, `shrink` and `diagnose`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

const FAULTS: &str = r#"faults=[
    (when: Randomly(rate: "1/s"), target: One, fault: Crash(Torn), duration: "200ms"),
    (when: Randomly(rate: "1/s"), target: Role("leader"), fault: Partition(shape: Isolate), duration: "500ms"),
]"#;

#[test]
fn a_flush_callback_before_the_sync_is_found_and_explained() {
    follow("FlushesEarly", "sync");
}

#[test]
fn a_local_read_is_found_and_explained() {
    follow("ReadsLocally", "although it acknowledged that write itself");
}

#[test]
fn a_panic_is_found_and_explained() {
    follow("Unwraps", "panics: this node is the leader");
}

#[test]
fn a_hunt_finds_nothing_without_a_bug() {
    let hunt = squall(&["hunt", &scenario("sound"), "--runs", "64"]);
    assert_eq!(hunt["failures"], json!([]));
}

#[test]
fn seeds_are_equal_twice_with_one_job_and_with_two() {
    assert_equal_runs(24);
}

#[test]
#[ignore = "takes minutes: cargo test -- --ignored"]
fn a_thousand_seeds_are_equal_twice_with_one_job_and_with_two() {
    assert_equal_runs(1000);
}

fn assert_equal_runs(seeds: usize) {
    let tables = [1, 1, 2, 2].map(|jobs| {
        let out = folder(&format!("seeds-{seeds}"));
        let (out, seeds, jobs) = (out.to_str().expect("UTF-8"), seeds.to_string(), jobs.to_string());
        let found = squall(&[
            "explore",
            "cluster.ron",
            "--set",
            FAULTS,
            "--seeds",
            &seeds,
            "--jobs",
            &jobs,
            "--out",
            out,
        ]);
        assert_eq!(found["failures"], json!([]));
        fs::read_to_string(Path::new(out).join("runs.csv")).expect("a table of runs")
    });
    assert!(tables[0].lines().count() > seeds && tables[0].contains("fingerprint"));
    assert!(tables.iter().all(|table| *table == tables[0]));
}

/// `cause` is a phrase that `diagnose` must print.
fn follow(bug: &str, cause: &str) {
    let scenario = scenario(bug);
    let out = Path::new(&scenario).with_file_name("found");
    let (out, setting) = (out.to_str().expect("UTF-8"), format!("model.OpenraftKv.bug={bug}"));
    squall(&["hunt", &scenario, "--set", &setting, "--first", "--runs=1000", "--out", out]);
    let files = fs::read_dir(out).into_iter().flatten().flatten().map(|file| file.path());
    let found = files.filter(|path| path.extension().is_some_and(|end| end == "capsule")).min();

    let small = format!("{out}/small.capsule");
    let shrunk = squall(&[
        "shrink",
        found.expect("the hunt finds a failure").to_str().expect("UTF-8"),
        "--out",
        &small,
    ]);
    let count = |key| shrunk["after"][key].as_u64().expect("a count");
    assert!(count("faults") + count("lost_messages") + count("operations") <= 15, "{shrunk:#}");

    let diagnosis = squall(&["diagnose", &small]);
    assert_ne!(diagnosis["causes"], json!([]));
    let diagnosis = format!("{} {}", diagnosis["causes"], diagnosis["story"]);
    assert!(diagnosis.contains(cause), "\"{cause}\" is not in {diagnosis}");
    let fixed = squall(&["run", &small, "--set", "model.OpenraftKv.bug=None"]);
    assert_ne!(fixed["verdict"], "fail", "{fixed:#}");
}

fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).expect("a folder");
    folder
}

/// Returns a copy of the scenario, because a hunt keeps its failures beside it.
fn scenario(name: &str) -> String {
    let copy = folder(name).join("cluster.ron");
    fs::copy("cluster.ron", &copy).expect("a file");
    copy.display().to_string()
}

/// Runs a command of this crate's binary, and returns its JSON.
fn squall(arguments: &[&str]) -> Value {
    let output = Command::new(env!("CARGO_BIN_EXE_openraft-kv")).args(arguments).arg("--json").output();
    let output = output.expect("the binary starts");
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("{arguments:?}: {}", String::from_utf8_lossy(&output.stderr)))
}
