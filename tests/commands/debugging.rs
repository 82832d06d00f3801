//! End-to-end tests of shrinking and explaining a failing seed on the command line.

use std::process::Command;

use crate::common::{code, err, folder, out, squall};

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_shrunk_run_is_a_scenario_for_every_command() {
    let dir = folder("shrunk");
    let file = dir.join("small.capsule").display().to_string();
    let shrunk = squall(&["shrink", "raft/local-reads", "-o", &file]);
    assert_eq!(code(&shrunk), 0, "{}", err(&shrunk));
    let text = String::from_utf8_lossy(&shrunk.stdout).into_owned();
    for part in ["linearizable: ", "before", "after", "operations", "squall replay "] {
        assert!(text.contains(part), "{part}: {text}");
    }
    for command in [
        vec!["run", &file],
        vec!["replay", &file],
        vec!["explore", &file, "--seeds", "3"],
        vec!["diagnose", &file],
        vec!["run", &file, "--set", "cluster.nodes=4"],
    ] {
        // A nearby run that still fails is saved in the current folder.
        let output = Command::new(env!("CARGO_BIN_EXE_squall"))
            .args(&command)
            .current_dir(&dir)
            .output()
            .expect("squall runs");
        assert!(code(&output) < 2, "{command:?}: {}", err(&output));
    }
    let replayed = squall(&["replay", &file]);
    assert!(err(&replayed).contains("matches the stored one"), "{}", err(&replayed));
}

#[test]
fn a_change_that_no_longer_applies_says_so() {
    let change = "changes=[Drop(from: \"n0\", to: \"n1\", kind: \"append\", number: 900000)]";
    let run = squall(&["run", "raft/healthy", "--set", change, "--set", "run.duration=1s"]);
    let expected = "interventions[0] did not apply: n0 sent n1 fewer than 900000 \"append\" messages";
    assert!(err(&run).contains(expected), "{}", err(&run));
    let wrong = squall(&["run", "raft/healthy", "--set", &change.replace("append", "apend")]);
    assert_eq!(code(&wrong), 2);
    assert!(err(&wrong).contains("did you mean") || err(&wrong).contains("append"), "{}", err(&wrong));
}

#[test]
fn a_run_without_a_failure_has_nothing_to_shrink() {
    for command in ["shrink", "diagnose"] {
        let output = squall(&[command, "solo/restart"]);
        assert_eq!(code(&output), 2);
        assert!(err(&output).contains("no check fails with seed 1"), "{}", err(&output));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_capsule_replaces_no_other_file() {
    let dir = folder("kept-by-hand");
    let file = dir.join("mine.ron");
    std::fs::write(&file, "// mine").expect("a file");
    let output = squall(&["shrink", "raft/local-reads", "-o", &file.display().to_string()]);
    assert_eq!(code(&output), 2);
    assert!(err(&output).contains("did not write this file"), "{}", err(&output));
    assert_eq!(std::fs::read_to_string(&file).expect("it is there"), "// mine");
    let nowhere = dir.join("nowhere").join("x.capsule").display().to_string();
    assert!(err(&squall(&["shrink", "raft/local-reads", "-o", &nowhere])).contains("no such folder"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_nearest_run_that_passes_is_shown_unless_only_a_timer_differs() {
    const HEADING: &str = "nearest run that passes";
    assert!(out(&squall(&["diagnose", "raft/forgotten-vote", "--all"])).contains(HEADING));

    // The first election timeout alone decides this check.
    let settings = [
        "clients=[]",
        "run=(duration:1s)",
        "demonstrates=[]",
        r#"checks=[Metric("leader_first_ms",165,1000)]"#,
    ];
    let mut command = vec!["diagnose", "raft/healthy", "--all"];
    command.extend(settings.iter().flat_map(|setting| ["--set", setting]));
    let text = out(&squall(&command));
    assert!(text.contains("decided at the start by node n4") && !text.contains(HEADING), "{text}");
    command.push("--json");
    assert!(out(&squall(&command)).contains("Reseed"), "the document keeps that run");
}

#[test]
fn diagnose_describes_the_fault_errors_as_errors() {
    let path = crate::common::folder("diagnose-errors").join("errors.ron");
    let ron = r#"(model: Service(services: {"api": (workers: 4, steps: [Work("1ms")])}), load: {"api": "50/s"},
        faults: [(when: At("1s"), target: All, fault: Errors("50%"), duration: "2s")],
        run: (duration: "4s"), checks: [Available("99%")])"#;
    std::fs::write(&path, ron).unwrap();
    let story = out(&squall(&["diagnose", path.to_str().unwrap()]));
    let story = story.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        story.contains("api0 returns errors for 50% of requests") && !story.contains("slows down"),
        "{story}"
    );
}
