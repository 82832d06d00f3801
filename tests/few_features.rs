//! Tests a binary with one family of models:
//! `cargo test --no-default-features --features cli,consensus --test few_features`.

use std::process::{Command, Output};

use serde_json::Value;

fn squall(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_squall")).args(arguments).output().expect("squall runs")
}

#[test]
fn a_model_of_the_family_has_its_golden_fingerprint() {
    let output = squall(&["run", "raft/leader-crash", "--seed", "1", "--json"]);
    let run: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let golden = include_str!("golden/raft/leader-crash.txt").split(' ').nth(1);
    assert_eq!((run["fingerprint"].as_str(), output.status.code()), (golden, Some(0)));
}

#[test]
fn a_model_of_another_family_names_its_feature() {
    let output = squall(&["run", "quorum/strict"]);
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(2) && message.contains("add the feature `stores`"), "{message}");
}
