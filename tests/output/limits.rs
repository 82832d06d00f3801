//! Tests of run limits, input size validation, and output of user text to a terminal, a shell or a closed pipe.

use std::process::Command;

use crate::common::{code, err, folder, out, squall};

fn json(arguments: &[&str]) -> (serde_json::Value, i32) {
    let output = squall(arguments);
    (serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", err(&output))), code(&output))
}

/// Returns the message that names the limit a run reached.
fn limit(run: &serde_json::Value) -> String {
    let checks = run["checks"].as_array().expect("checks");
    let limit = checks.iter().find(|check| check["name"] == "limit").expect("a limit was reached");
    limit["detail"].as_str().expect("a detail").to_string()
}

#[test]
fn a_run_at_its_limit_is_unknown_and_names_the_option() {
    let (run, code) = json(&["run", "raft/healthy", "--max-events", "5000", "--json"]);
    assert_eq!((&run["verdict"], &run["as_expected"], code), (&"unknown".into(), &false.into(), 1));
    let message = limit(&run);
    assert!(message.contains("5000 events") && message.contains("--max-events"), "{message}");
    let (memory, _) = json(&["run", "raft/healthy", "--max-memory", "1KB", "--json"]);
    assert!(limit(&memory).contains("--max-memory"), "{memory}");
}

#[test]
fn a_limit_that_is_not_reached_changes_nothing_but_the_hash() {
    let (plain, _) = json(&["run", "raft/healthy", "--json"]);
    let (limited, _) = json(&["run", "raft/healthy", "--max-events", "900000000", "--json"]);
    for field in ["fingerprint", "events", "verdict", "metrics", "checks"] {
        assert_eq!(plain[field], limited[field], "{field}");
    }
}

#[test]
fn an_exploration_lists_the_seeds_at_their_limit_and_goes_on() {
    let events = |seed: &str| {
        json(&["run", "solo/restart", "--seed", seed, "--json"]).0["events"].as_u64().expect("a number")
    };
    let (one, two) = (events("1"), events("2"));
    assert_ne!(one, two, "this test needs two seeds of different length");
    let max = one.max(two).to_string();
    let output = squall(&["explore", "solo/restart", "--seeds", "2", "--max-events", &max]);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let longer = if one > two { 1 } else { 2 };
    assert!(text.contains("2 runs, 0 failed"), "{text}");
    assert!(text.contains(&format!("seed {longer}: UNKNOWN, stopped at")), "{text}");
    assert!(!text.contains(&format!("seed {}: UNKNOWN", 3 - longer)), "{text}");
}

#[test]
fn studies_of_worlds_that_a_limit_ended_name_it() {
    let short = ["--set", "run.duration=300ms", "--seeds", "2", "--max-events", "200"];
    let vary =
        ["compare", "solo/restart", "--vary", "clients[0].count=3,5", "--metric", "availability_after"];
    let compared = squall(&[&vary[..], &short].concat());
    let message = err(&compared);
    assert!(
        code(&compared) == 1 && message.contains("4 runs cut short") && message.contains("--max-events"),
        "{message}"
    );
    let search = ["metastable", "raft/retry-storm", "--max-events", "20000", "--seeds", "1"];
    let found = squall(&search);
    assert!(code(&found) == 2 && err(&found).contains("at the limit of 20000 events"), "{}", err(&found));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_fault_that_triggers_itself_at_one_instant_ends() {
    let faults = "faults=[(when:On(event:Boots,times:4000000000),target:Cause,fault:Restart)]";
    let text = out(&squall(&["run", "raft/healthy", "--set", faults]));
    assert!(text.contains("simulated time does not advance"), "{text}");
}

/// Covers maximum values of numeric types, and clusters too large for any machine.
#[test]
fn figures_at_their_limits_are_no_fault_of_the_program() {
    for (scenario, set, expected) in [
        ("detector/phi-accrual", "model.Detectors.detector.Phi.first=106000d", None),
        ("quorum/strict", "clients[0].mix.value_bytes=4294967295", None),
        ("quorum/local-quorum-three-regions", "model.Quorum.per_region=4294967295", Some("is not n")),
        ("service/metastable-cured", "model.Service.users.nodes=4294967295", Some("user nodes")),
        (
            "service/hedging-tail",
            "model.Service.services.leaf.instances=4294967295",
            Some("at most 20000000 nodes"),
        ),
        ("service/metastable-cured", "model.Service.services.db.workers=4294967295", None),
        ("raft/minority-partition", "cluster.nodes=1000000", Some("run.limits.memory")),
        ("crdt/text", "cluster.nodes=1000000", Some("run.limits.memory")),
    ] {
        let output = squall(&["run", scenario, "--set", set, "--max-events", "100000"]);
        let code = code(&output);
        assert!(
            if expected.is_some() { code == 2 } else { code < 2 },
            "{scenario} {set}: {code} {}",
            err(&output)
        );
        assert!(err(&output).contains(expected.unwrap_or("")), "{scenario} {set}: {}", err(&output));
    }
}

/// Closing standard output changes neither the output files nor the exit code of a violation.
#[test]
fn a_reader_that_has_gone_changes_nothing() {
    let out = folder("gone");
    let script = "\"$0\" run solo/restart --set 'checks=[Metric(\"operations\",0,1)]' --set cluster.nodes=1 --out \"$1\" | true; \
                  exit ${PIPESTATUS[0]}";
    let run = |script: &str| {
        let mut command = Command::new("bash");
        let arguments = ["-c", script, env!("CARGO_BIN_EXE_squall"), out.to_str().expect("UTF-8")];
        code(&command.args(arguments).output().expect("bash runs"))
    };
    assert_eq!(run(script), 1);
    assert!(out.join("report.html").exists() && out.join("history.edn").exists());
    let replay = "\"$0\" replay solo/restart --set 'checks=[Metric(\"operations\",0,1)]' | head -1; exit ${PIPESTATUS[0]}";
    assert_eq!(run(replay), 1);
}

#[test]
fn names_command_neither_a_terminal_nor_a_shell() {
    let dir = folder("names");
    let text = String::from_utf8(squall(&["show", "solo/restart"]).stdout).expect("text");
    let about = text.find("description:").expect("a field");
    let quote = about + text[about..].find('"').expect("a text") + 1;
    let file = dir.join("-a \u{1b}[31m'b.ron");
    std::fs::write(&file, format!("{}\u{1b}]0;title\u{7}{}", &text[..quote], &text[quote..]))
        .expect("a file");
    let run = |arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
        command.current_dir(&dir).args(arguments).output().expect("squall runs")
    };
    let name = "./-a \u{1b}[31m'b.ron";
    let output = run(&["run", name]);
    let printed = String::from_utf8(output.stdout.clone()).expect("text");
    assert!(code(&output) < 2, "{}", err(&output));
    assert!(!printed.contains('\u{1b}') && !err(&output).contains('\u{1b}'), "{printed}");
    assert!(printed.contains("␛]0;title␇"), "{printed}");
    // The printed command must rerun the same file.
    let again =
        printed.lines().find_map(|line| line.strip_prefix("again        squall ")).expect("a command");
    let mut command = Command::new("bash");
    let script = format!("\"$0\" {again}");
    let output = command.current_dir(&dir).args(["-c", &script, env!("CARGO_BIN_EXE_squall")]).output();
    assert_eq!(String::from_utf8_lossy(&output.expect("bash runs").stdout), printed);
}
