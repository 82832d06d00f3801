//! Tests that an error ends with a command that works, and that `run` prints one screen of words that can be typed.

use std::path::Path;
use std::process::{Command, Output};

use crate::common::{code, err, folder, out};

fn squall(folder: &Path, words: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_squall")).args(words).current_dir(folder).output().unwrap()
}

#[test]
fn all_mistakes_of_a_command_come_at_once_with_a_command_that_works() {
    let dir = folder("language/mistakes");
    let wrong = [
        "sweep",
        "zba",
        "--vary",
        "nodse=3,5",
        "--fault",
        "crsh leadr at 5",
        "--metric",
        "availabilty",
        "--seeds",
        "1",
    ];
    let said = err(&squall(&dir, &wrong));
    for mistake in ["\"zba\"", "`nodse`", "`crsh`", "`leadr`", "after `at`", "\"availabilty\""] {
        assert!(said.contains(mistake), "{mistake}: {said}");
    }
    let right =
        "squall sweep zab --vary nodes=3,5 --fault 'crash leader at 5s' --metric availability --seeds 1";
    assert_eq!(said.lines().last().map(str::trim), Some(right), "{said}");
}

#[test]
fn a_value_identifies_its_setting_and_a_bare_number_gets_its_unit() {
    let dir = folder("language/values");
    for (words, right) in [
        (["run", "rumor", "--set", "mode=Pull"], "squall run rumor --set exchange=Pull"),
        (["run", "zab", "--set", "loss=5"], "squall run zab --set loss=5%"),
        (["run", "zab/leader-dies", "--seed", "2"], "squall run zab/leader-crash --seed 2"),
        (["run", "zab", "--nodes", "5"], "squall run zab --set nodes=5"),
        (["run", "zab", "--seeds", "5"], "squall explore zab --seeds 5"),
        (["run", "zab", "--metric", "downtme"], "squall run zab --metric downtime"),
        (["run", "zab", "--set", "colour=red"], "squall explain path --of zab"),
    ] {
        let said = err(&squall(&dir, &words));
        assert_eq!(said.lines().last().map(str::trim), Some(right), "{said}");
    }
}

#[test]
fn a_run_shows_what_it_is_asked_for_even_if_that_is_zero_or_unknown() {
    let words = ["run", "swim", "--metric", "false_positives,detection_time", "--require", "messages < 1"];
    let output = squall(&folder("language/asked"), &words);
    let shown = |name: &str| {
        out(&output).lines().find_map(|line| Some(line.trim().strip_prefix(name)?.trim().to_string()))
    };
    assert_eq!(shown("false_positives").as_deref(), Some("0"));
    assert!(shown("detection_ms").unwrap().starts_with("unknown") && code(&output) == 1);
}

#[test]
fn a_curve_has_the_typed_values_and_runs_of_one_length() {
    let dir = folder("language/axis");
    let curve = |options: &[&str]| {
        let words =
            [&["sweep", "solo", "--metric", "operations", "--seeds", "1", "--json"], options].concat();
        serde_json::from_str::<serde_json::Value>(&out(&squall(&dir, &words))).unwrap()["curves"][0]
            .to_string()
    };
    let of_load = curve(&["--vary", "load=100,200"]);
    assert!(of_load.contains(r#""setting":"load""#) && !of_load.contains("rate"), "{of_load}");
    let of_fault = curve(&["--fault", "delay 1ms at 1s", "--vary", "fault.for=1s,40s"]);
    assert!(of_fault.contains("at every point"), "{of_fault}");
}

#[test]
fn json_has_fields_where_yaml_has_lines() {
    let dir = folder("language/json");
    let text = "model: zab\nfaults: [surge 2x, crash leader at 5s]\nchecks: [availability >= 95%]\n";
    std::fs::write(dir.join("a.yaml"), text).unwrap();
    let shown = out(&squall(&dir, &["show", "a.yaml", "--json"]));
    let file: serde_json::Value = serde_json::from_str(&shown).unwrap();
    assert_eq!(file["faults"][1]["when"]["At"], "5s", "{shown}");
    assert_eq!(file["checks"][0]["Available"], "95%", "{shown}");
    std::fs::write(dir.join("a.json"), shown).unwrap();
    let hash = |name| {
        serde_json::from_str::<serde_json::Value>(&out(&squall(&dir, &["run", name, "--json"]))).unwrap()["fingerprint"].clone()
    };
    assert_eq!(hash("a.yaml"), hash("a.json"));
}

#[test]
fn all_mistakes_of_a_file_come_at_once() {
    let dir = folder("language/file");
    let text = "model: zab\nnodes: 3\nhartbeat: 20ms\ncolour: red\nlatency: fast\nfaults: [crash leadr]\n";
    std::fs::write(dir.join("a.yaml"), text).unwrap();
    let said = err(&squall(&dir, &["run", "a.yaml"]));
    for line in 3..=6 {
        assert_eq!(said.matches(&format!("a.yaml:{line}:")).count(), 1, "{said}");
    }
}

#[test]
fn a_file_of_overrides_never_changes_its_meaning() {
    let dir = folder("language/stored");
    std::fs::write(dir.join("old.txt"), "# Ours\nnodes=7\n").unwrap();
    let refused = squall(&dir, &["lint", "pbft/one-liar", "--set", "@old.txt"]);
    assert!(code(&refused) == 2 && err(&refused).contains("only cluster.nodes"), "{}", err(&refused));
    assert_eq!(code(&squall(&dir, &["lint", "zab", "--set", "@old.txt"])), 0);
}

#[test]
fn a_run_fits_one_screen_and_its_faults_can_be_typed() {
    let dir = folder("language/screen");
    let printed = out(&squall(&dir, &["run", "raft/local-reads"]));
    assert!(printed.lines().count() <= 40 && printed.contains("add --all"), "{printed}");
    let fault = printed.lines().skip_while(|line| *line != "faults").nth(1).unwrap().trim();
    assert_eq!(fault, "partition n4 at 4s for 4s");
    let again = out(&squall(&dir, &["run", "raft/local-reads", "--set", "faults=[]", "--fault", fault]));
    assert!(again.contains(fault) && again.contains("c3 read 896 from x0"), "{again}");
}

#[test]
fn models_that_are_compared_get_the_same_work() {
    let words = ["compare", "zab", "raft", "--metric", "throughput", "--seeds", "2", "--set", "duration=3s"];
    let said = err(&squall(&folder("language/work"), &words));
    assert!(said.contains("same work: --set clients=10 --set load=40/s"), "{said}");
}
