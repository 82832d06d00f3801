//! The starter node, and the suite of the Gossip Glomers challenges.

use std::fs;
use std::io::Write;
use std::process::Command;

use super::{Project, has_virtual_time};
use crate::common::{code, err, json, out, skip};

#[test]
fn a_suite_may_come_through_a_pipe() {
    let (reader, mut writer) = std::io::pipe().expect("a pipe");
    writer.write_all(br#"(tests: [(name: "echo", points: 2, options: "-w echo")])"#).expect("room");
    drop(writer);
    let mut command =
        Project::with_script("pipe", "").command("test --suite /dev/stdin --bin node.sh --json");
    assert_eq!(json(&command.stdin(reader).output().expect("squall runs"))["max_score"], 2.0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_new_node_solves_the_first_challenge_and_no_other() {
    if Command::new("python3").arg("--version").output().is_err() {
        return skip::without("python3", "Python is not installed");
    }
    let project = Project::with_script("course", "");
    assert!(out(&project.squall("new --node python mine")).contains("--suite gossip-glomers"));
    assert!(err(&project.squall("new --node go mine")).contains("this folder has files"));
    if !has_virtual_time() {
        return;
    }
    fs::copy(project.0.join("mine/echo.py"), project.0.join("mine/broadcast_3a.py")).expect("a file");
    let output = project.squall("test --suite gossip-glomers --bin mine --seeds 1 --json");
    let grades = json(&output);
    assert_eq!(
        (code(&output), grades["score"].as_f64(), grades["max_score"].as_f64()),
        (1, Some(1.0), Some(14.0))
    );
    for (index, expected) in
        [(0, "Everything looks good"), (2, "no method on_topology"), (3, "no executable file")]
    {
        assert!(
            grades["tests"][index]["output"].to_string().contains(expected),
            "{}",
            grades["tests"][index]
        );
    }
    // With one program, the options of every test are validated.
    let output = project.squall("test --suite gossip-glomers --bin mine/echo.py --only 1 --nemesis kill");
    assert!(code(&output) == 0 && err(&output).contains("no effect: --nemesis\n"), "{}", err(&output));
    assert!(
        err(&project.squall("test --suite gossip-glomers --bin mine --only 7")).contains("6c Read committed")
    );
}

#[test]
fn a_suite_adds_its_options_clients_and_faults_to_a_test() {
    let project = Project::new("suite-fields", "reply '\"type\":\"error\",\"code\":11'");
    let suite = |options: &str| {
        let clients = "[{count: 7, load: {Open: {rate: 1/s}}, workload: {operations: {Insert: 1}, keys: 0}}]";
        let faults = "[{when: {At: 1s}, fault: Pause}]";
        let test = format!(
            "{{name: a, points: 1, options: -w g-set, brief: true, clients: {clients}, faults: {faults}}}"
        );
        fs::write(project.0.join("suite.yaml"), format!("options: {options}\ntests: [{test}]"))
            .expect("a file");
        project.squall("test --suite suite.yaml --bin sh node.sh")
    };
    assert!(err(&suite("--time-limit 2 -- -v")).contains("move it into the tests"));
    if !has_virtual_time() {
        return;
    }
    assert_eq!(code(&suite("-w echo --node-count 2 --time-limit 2")), 1);
    let stored =
        fs::read_dir(project.0.join("store")).expect("a folder").flatten().next().expect("a scenario");
    let scenario = fs::read_to_string(stored.path()).expect("a file");
    for part in ["GSet", "nodes: 2", "count: 7", "Pause", "(Read, 1"] {
        assert!(scenario.contains(part), "{part}: {scenario}");
    }
}
