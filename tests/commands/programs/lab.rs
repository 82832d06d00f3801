//! The lab on Raft. `cargo xtask nodes --only lab` has all planted mistakes.

use std::fs;
use std::process::Command;

use serde_json::Value;

use super::{Project, has_virtual_time};
use crate::common::{code, err, json, out, skip};

const PROGRAMS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/programs");
const STAGES: [(&str, &str); 4] = [
    ("Election", include_str!("../../../book/src/lab/election.md")),
    ("Replication", include_str!("../../../book/src/lab/replication.md")),
    ("Persistence", include_str!("../../../book/src/lab/persistence.md")),
    ("Linearizable reads", include_str!("../../../book/src/lab/reads.md")),
];
const OVERVIEW: &str = include_str!("../../../book/src/lab.md");

fn has_python() -> bool {
    let is_installed = Command::new("python3").arg("--version").output().is_ok();
    if !is_installed {
        skip::without("python3", "Python is not installed");
    }
    is_installed && has_virtual_time()
}

/// Grades a program of `programs/` with one seed. `rest` has further options, and the program's arguments.
fn grade(project: &Project, program: &str, rest: &str) -> Value {
    let mut command = project.command(&format!("test --suite raft-lab --seeds 1 --json {rest} --bin"));
    json(&command.arg(format!("{PROGRAMS}/{program}")).output().expect("squall runs"))
}

#[test]
fn the_pages_have_the_tests_and_the_points_of_the_suite() {
    let project = Project::with_script("lab-pages", "");
    let grades = json(&project.squall("test --suite raft-lab --bin missing --json"));
    assert_eq!((grades["score"].as_f64(), grades["max_score"].as_f64()), (Some(0.0), Some(100.0)));
    let points = |item: &Value| item["max_score"].as_f64().expect("points");
    for (index, (stage, page)) in STAGES.into_iter().enumerate() {
        let tests = grades["tests"].as_array().expect("tests").iter().filter(|test| test["stage"] == stage);
        let expected =
            tests.map(|test| format!("| {} | {}", test["name"].as_str().expect("a name"), points(test)));
        let rows = page.lines().filter(|line| line.starts_with(&format!("| {}", index + 1)));
        let rows = rows.map(|row| row.rsplit_once(" | ").expect("three columns").0);
        assert_eq!(Vec::from_iter(rows), Vec::from_iter(expected));
        let row = OVERVIEW.lines().find(|line| line.contains(&format!(". [{stage}]"))).expect("a row");
        assert!(row.ends_with(&format!("| {} |", points(&grades["stages"][index]))), "{row}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_skeleton_fails_as_the_page_says_and_its_command_opens_that_moment() {
    if !has_python() {
        return;
    }
    let outer = Project::with_script("lab-skeleton", "");
    assert!(
        out(&outer.squall("new mine --lab python")).contains("--suite raft-lab --bin ./raft.py --only 1")
    );
    let project = Project(outer.0.join("mine"));
    let output = project.squall("test --suite raft-lab --bin ./raft.py --only 1a --junit points.xml");
    let (_, quoted) = OVERVIEW.split_once("```text\n").expect("an example");
    let (quoted, _) = quoted.split_once("```").expect("its end");
    assert!(code(&output) == 1 && out(&output).starts_with(quoted), "{}{}", out(&output), err(&output));
    let junit = fs::read_to_string(project.0.join("points.xml")).expect("a file");
    for part in [r#"<testsuite name="Election" tests="1" failures="1">"#, r#"name="max_score" value="4""#] {
        assert!(junit.contains(part), "{junit}");
    }
    let (_, play) = quoted.trim_end().rsplit_once("squall ").expect("a command");
    let opened = project.squall(&format!("{play} --no-open --out my#page"));
    let (_, time) = play.rsplit_once(' ').expect("a time");
    assert!(out(&opened).ends_with(&format!("/my%23page/report.html#t={time}\n")), "{}", out(&opened));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_mistake_loses_points_by_the_name_of_its_rule() {
    if !has_python() {
        return;
    }
    let project = Project::with_script("lab-mistakes", "");
    let solution = |rest: &str| grade(&project, "nodes/python/raft.py", rest);
    let correct = solution("--only 1c,2e,3b,4d");
    assert_eq!(correct["score"], correct["max_score"], "{correct}");
    assert!(!correct.to_string().contains("caveat"), "{correct}");
    for (rest, rule) in [
        ("--only 1c counts-votes-twice", "election safety"),
        ("--only 2e figure-8 no-no-op", "commit rule"),
        ("--only 3b forgets-vote", "persistence rule"),
        ("--only 4d reads-too-early no-no-op", "stale read"),
        ("--only 1c counts-votes-twice silent", "election safety"),
    ] {
        let grades = solution(rest);
        assert_eq!(
            (grades["score"].as_f64(), &grades["tests"][0]["failure"]["rule"]),
            (Some(0.0), &rule.into())
        );
    }
    let silent = solution("--only 1c silent");
    assert!(silent["score"] == 0.0 && silent.to_string().contains("those rules are untested"), "{silent}");
    let proxy = grade(&project, "starter/python/proxy_store.py", "--only 2a");
    assert_eq!(proxy["tests"][0]["failure"]["rule"], "bad message", "{proxy}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_report_earns_nothing() {
    if !has_virtual_time() {
        return;
    }
    let refusal = r#"reply '"type":"error","code":11'"#;
    let report = r#"echo '@squall {"role": "leader", "term": 1}' >&2"#;
    let claim = r#"reply '"type":"leader_ok","term":1'"#;
    for (name, of_n0, rule) in
        [("report", format!("{report}; {refusal}"), "no leader"), ("claim", claim.into(), "majority rule")]
    {
        let handler = format!(r#"field dest; if [ "$value" = '"n0"' ]; then {of_n0}; else {refusal}; fi"#);
        let project = Project::new(&format!("lab-{name}"), &handler);
        let grades = json(&project.squall("test --suite raft-lab --only 1a --json --bin sh node.sh"));
        assert_eq!(grades["tests"][0]["failure"]["rule"], rule, "{grades}");
    }
}
