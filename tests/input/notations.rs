//! The commands read YAML and JSON, from files and from standard input.

use std::io::Write as _;
use std::process::{Command, Output, Stdio};

use super::saved_files::variants;
use crate::common::{code, err, folder, json, out, squall};

fn piped(input: &[u8], arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
    let command = command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("squall starts");
    // A command that refuses standard input may exit before the write.
    if let Err(error) = child.stdin.take().expect("a pipe").write_all(input) {
        assert_eq!(error.kind(), std::io::ErrorKind::BrokenPipe, "{error}");
    }
    child.wait_with_output().expect("squall ends")
}

#[test]
fn a_scenario_gives_one_run_however_it_was_saved() {
    let run = ["run", "-", "--set", "run.duration=200ms", "--json"];
    let shown = |format| out(&squall(&["show", "solo/restart", "--format", format]));
    let expected = json(&piped(shown("ron").as_bytes(), &run));
    assert!(expected["fingerprint"].is_string(), "{expected}");
    let json_with_tabs = shown("json").replace("\n  ", "\n\t");
    let indented_more = shown("yaml").replace("\n  ", "\n      ").replace('\n', " \n");
    for text in [shown("yaml"), shown("json"), json_with_tabs, indented_more] {
        for (name, bytes) in variants(&text) {
            let found = piped(&bytes, &run);
            assert_eq!(json(&found)["fingerprint"], expected["fingerprint"], "{name}: {}", err(&found));
        }
    }
}

#[test]
fn campaigns_read_standard_input_once() {
    let scenario = out(&squall(&["show", "solo/restart", "--format", "yaml"]));
    let short = ["--set", "run.duration=200ms", "--seeds", "2", "--json"];
    let varied = piped(
        scenario.as_bytes(),
        &[&["compare", "-", "--vary", "network.link.latency=1ms,2ms"], &short[..]].concat(),
    );
    assert!(json(&varied)["candidates"].as_array().is_some_and(|all| all.len() == 2), "{}", err(&varied));
    let comparison = "description: mine\ncandidates:\n  - scenario: solo/restart\nvary: ['network.link.latency=1ms,2ms']\n";
    let compared = piped(comparison.as_bytes(), &[&["compare", "-"], &short[..]].concat());
    assert!(json(&compared)["candidates"].as_array().is_some_and(|all| all.len() == 2), "{}", err(&compared));
    let needs = out(&piped(&squall(&["advise"]).stdout, &["show", "-", "--format", "yaml"]));
    let wrong = piped(needs.replace("\ndowntime:", "\ndowntmie:").as_bytes(), &["advise", "-"]);
    assert!(code(&wrong) == 2 && err(&wrong).contains("did you mean `downtime`?"), "{}", err(&wrong));
    let sent = piped(scenario.as_bytes(), &["cluster", "--write", "--on", "slurm", "explore", "-"]);
    assert!(code(&sent) == 2 && err(&sent).contains("standard input"), "{}", err(&sent));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_new_file_points_to_its_schema_and_keeps_the_files_of_others() {
    let dir = folder("new-notations");
    let new = |name: &str| squall(&["new", &dir.join(name).display().to_string()]);
    let read = |name: &str| std::fs::read_to_string(dir.join(name)).expect(name);
    for name in ["a.yaml", "b.yml", "c.json"] {
        assert_eq!(code(&new(name)), 0);
        assert!(read(name).lines().take(2).any(|line| line.contains("./squall-scenario.schema.json")));
        assert_eq!(code(&squall(&["show", &dir.join(name).display().to_string()])), 0);
    }
    assert_eq!(read("squall-scenario.schema.json"), out(&squall(&["schema"])));
    std::fs::write(dir.join("squall-scenario.schema.json"), "mine").expect("a file");
    assert_eq!((code(&new("d.yaml")), read("squall-scenario.schema.json").as_str()), (2, "mine"));
}
