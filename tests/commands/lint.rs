//! Tests of `squall lint`, and of the layout of `--help`.

use crate::common::{code, err, folder, json, out, squall};

/// This run would never end.
const ENDLESS: &str =
    "(model: Raft(), cluster: (nodes: 3), run: (duration: \"100000h\"), checks: [Invariants])";

fn file(test: &str, name: &str, text: &str) -> String {
    let path = folder(&format!("lint/{test}/{name}")).join(name);
    std::fs::write(&path, text).expect("a file");
    path.display().to_string()
}

#[test]
fn lint_reports_every_file_and_runs_none() {
    let (good, bad) =
        (file("all", "good.ron", ENDLESS), file("all", "bad.ron", &ENDLESS.replace("nodes", "ndoes")));
    let valid = squall(&["lint", &good]);
    assert_eq!(
        (code(&valid), out(&valid)),
        (0, format!("{good}: valid; Raft on 3 nodes, 0 faults, 1 check\n"))
    );

    let both = squall(&["lint", &bad, &good, "--json"]);
    let document = json(&both);
    assert_eq!(code(&both), 2);
    assert_eq!(
        [&document["valid"], &document["files"][0]["valid"], &document["files"][1]["valid"]],
        [false, false, true]
    );
    assert!(err(&both).contains("bad.ron:1:") && err(&both).contains("nodes"), "{}", err(&both));
    assert_eq!(code(&squall(&["lint", &good, "--set", "cluster.nodes=0"])), 2);
}

#[test]
fn check_points_to_lint_for_a_scenario() {
    let converted = out(&squall(&["show", "raft/healthy", "--format", "json"]));
    for scenario in
        [file("check", "my.ron", "(model"), file("check", "my.json", &converted), "raft/healthy".into()]
    {
        let output = squall(&["check", &scenario]);
        assert!(code(&output) == 2 && err(&output).contains("`squall lint "), "{}", err(&output));
    }
    assert!(!err(&squall(&["check", &file("check", "history.edn", "{:type")])).contains("squall lint"));
}

#[test]
fn help_groups_the_commands_by_job() {
    let help = out(&squall(&["--help"]));
    let order = [
        "Learn",
        "\n  play ",
        "Find bugs",
        "\n  hunt ",
        "Compare\n",
        "\n  sweep ",
        "Look things up",
        "\n  list ",
    ];
    assert!(order.map(|part| help.find(part).expect(part)).is_sorted(), "{help}");
}

#[cfg(feature = "programs")]
#[test]
fn an_option_is_shown_only_where_it_applies_and_accepted_everywhere() {
    for command in ["run", "lint"] {
        assert!(out(&squall(&[command, "--help"])).contains("--allow-programs"));
    }
    for arguments in [&["--help"][..], &["list", "--help"]] {
        assert!(!out(&squall(arguments)).contains("--allow-programs"));
    }
    assert_eq!(code(&squall(&["--allow-programs", "list", "models", "--bin", "node"])), 0);
}
