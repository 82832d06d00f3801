//! Tests with output folders written by a different build of Squall.

use std::path::Path;

use crate::common::{code, err, folder, out, squall};

/// Rewrites the files in `dir` with a different build ID and a different availability value.
fn relabel(dir: &Path) {
    let version = format!("{}+", env!("CARGO_PKG_VERSION"));
    for entry in std::fs::read_dir(dir).expect("a folder") {
        let path = entry.expect("an entry").path();
        let Ok(text) = std::fs::read_to_string(&path) else { continue };
        let text = text.replace(&version, &format!("{version}0"));
        std::fs::write(&path, text.replace("\"availability\":1.0", "\"availability\":0.5")).expect("written");
    }
}

#[test]
fn a_corrected_metric_is_no_nondeterminism() {
    let dir = folder("remeasured").join("out");
    let path = dir.to_str().expect("text");
    assert_eq!(code(&squall(&["explore", "solo/restart", "--seeds", "2", "--out", path])), 0);
    relabel(&dir);
    let output = squall(&["replay", path]);
    assert_eq!(code(&output), 0, "{}", out(&output));
    assert!(err(&output).contains("availability was 0.5, is 1.0"), "{}", err(&output));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn hunts_of_another_build_merge() {
    let root = folder("other-hunts");
    let parts = ["0/2", "1/2"].map(|shard| {
        let dir = root.join(&shard[..1]);
        let path = dir.to_str().expect("text").to_string();
        let short = "run.duration=2s";
        squall(&[
            "hunt",
            "quorum/r1w1-stale",
            "--set",
            short,
            "--runs",
            "16",
            "--shard",
            shard,
            "--out",
            &path,
        ]);
        relabel(&dir);
        path
    });
    let output = squall(&["merge", &parts[0], &parts[1]]);
    assert_eq!(code(&output), 1, "{}", err(&output));
    assert!(err(&output).contains("found these failures"), "{}", err(&output));
}
