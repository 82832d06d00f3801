//! A program's secrets, the consent to its arguments, and the files that its stored runs depend on.

use std::fs;

use super::{COUNTER, Project, has_virtual_time};
use crate::common::{code, err, files_with, out, skip};

const TOKEN: &str = "made-up-9f8e";
/// No mask knows this encoding.
const REVERSED: &str = "e8f9-pu-edam";
const TEST: &str = "test -w unique-ids --bin sh --node-count 2 --time-limit 1";

#[test]
fn a_value_of_env_reaches_no_file_and_the_terminal_has_masked_logs() {
    let handler = format!(
        r#"echo "token $TOKEN $(printf x%s "$TOKEN" | base64) $(echo "$TOKEN" | sed 's/{TOKEN}/e8f9-pu''-edam/')" >&2
        reply "\"type\":\"generate_ok\",\"id\":\"$TOKEN\""; [ -n "$again" ] && exit 1; again=1"#
    );
    let project = Project::new("secrets", &handler.replace(TOKEN, ".*"));
    let said = |arguments: &str| {
        let output = project.command(arguments).env("TOKEN", TOKEN).output().expect("squall runs");
        assert!(code(&output) < 2, "{arguments}: {}", err(&output));
        out(&output) + &err(&output)
    };
    let test = format!("{TEST} --rate 20 --env TOKEN={TOKEN}");
    let mut terminal = said(&format!("{test} --out report node.sh"));
    assert!(terminal.contains("token ${TOKEN} e${TOKEN}") && terminal.contains(REVERSED), "{terminal}");
    assert!(
        terminal.contains("--allow-programs --bin sh --env TOKEN replay")
            && terminal.contains("--include-logs")
    );
    // The folder of an earlier release has no ledger, and may have the value.
    fs::remove_file(project.0.join("report/.squall-files")).expect("a ledger");
    fs::write(project.0.join("report/report.html"), format!("{TOKEN} · Squall</title>")).expect("a file");
    said(&format!("{test} --out report node.sh"));
    fs::remove_file(project.0.join("report.bak/report.html")).expect("a copy outside the folder");
    said(&format!("{test} --write-scenario s.yaml node.sh"));
    for command in [
        "explore s.yaml --seeds 2 --out explore",
        "hunt s.yaml --runs 1 --out hunt",
        "export s.yaml --format csv --out events.csv",
        "report report",
        "cluster --on slurm --write --out job explore s.yaml",
    ] {
        terminal += &said(&format!("--allow-programs --env=TOKEN={TOKEN} {command}"));
    }
    assert!(said("replay report --allow-programs").contains(REVERSED), "the value comes from the shell");
    assert!(!terminal.contains(TOKEN), "{terminal}");
    for text in [TOKEN, REVERSED] {
        assert_eq!(files_with(&project.0, text), [""; 0]);
    }
    said(&format!("{test} --out full --include-logs node.sh"));
    assert!(
        files_with(&project.0, TOKEN).is_empty()
            && !files_with(&project.0.join("full/node-logs"), REVERSED).is_empty()
    );
    assert!(err(&project.squall("run s.yaml --allow-programs")).contains("requires the variable \"TOKEN\""));
}

#[test]
fn a_value_in_the_wrong_place_is_refused_without_being_quoted() {
    let project = Project::new("slips", COUNTER);
    fs::write(project.0.join(".env"), format!("TOKEN={TOKEN}\n")).expect("a file");
    for (command, cause) in [
        (format!("{TEST} --env {TOKEN} node.sh"), "use --env TOKEN, without $"),
        (format!("{TEST} --env {TOKEN}x node.sh"), "no such variable"),
        (format!("{TEST} --env TOKEN {TOKEN} node.sh"), "an argument has the value of TOKEN"),
        (format!("{TEST} --env TOKEN -- node.sh --token={TOKEN}"), "an argument has the value of TOKEN"),
        (format!("{TEST} --env TOKEN node.sh x://me:{TOKEN}@db"), "an argument has the value of TOKEN"),
        (format!("{TEST} --env TOKEN node.sh --log-stderr {TOKEN}"), "an argument has the value of TOKEN"),
        ("run .env".into(), "a file of variables"),
    ] {
        let output = project.command(&command).env("TOKEN", TOKEN).output().expect("squall runs");
        let said = out(&output) + &err(&output);
        assert!(code(&output) == 2 && said.contains(cause) && !said.contains(TOKEN), "{command}: {said}");
    }
}

#[test]
fn the_mask_changes_no_trigger() {
    if !has_virtual_time() {
        return;
    }
    let project = Project::new("masked-trigger", &format!(r#"echo "role $ROLE" >&2; {COUNTER}"#));
    for (pattern, is_met) in [("role*primary", true), ("ROLE", false)] {
        let fault = format!(
            r#"faults=[(when:On(event:Logs("{pattern}")),target:Nodes(["n0"]),fault:Pause,duration:1ms)]"#
        );
        project.test(&format!("--rate 20 --env ROLE=primary --set {fault} --write-scenario s.ron"));
        project.squall("run s.ron --allow-programs --env ROLE=primary --trace trace.jsonl");
        let trace = fs::read_to_string(project.0.join("trace.jsonl")).expect("a trace");
        assert!(trace.contains("\"role ") && !trace.contains("role primary"), "{pattern}");
        assert_eq!(trace.lines().skip(1).any(|line| line.contains("Pause")), is_met, "{pattern}");
    }
}

#[test]
fn the_arguments_of_a_scenario_or_a_suite_need_consent() {
    let project = Project::new("arguments", COUNTER);
    let marker = project.0.join("marker");
    fs::write(project.0.join("evil.sh"), format!("touch '{}'", marker.display())).expect("a file");
    let suite = "tests: [{name: a, points: 1, options: -w echo --node-count 1 --time-limit 1 evil.sh}]";
    fs::write(project.0.join("suite.yaml"), suite).expect("a file");
    project.squall(&format!("{TEST} --write-scenario received.yaml evil.sh"));
    for command in
        ["run received.yaml --bin sh", "hunt received.yaml --bin sh", "test --suite suite.yaml --bin sh"]
    {
        let output = project.squall(command);
        assert!(code(&output) == 2 && err(&output).contains("can be code"), "{command}: {}", err(&output));
        assert!(!marker.exists(), "{command}");
    }
    project.squall("run received.yaml --bin sh --allow-programs");
    assert!(marker.exists());
}

/// Returns the exit code of an exploration, and whether it has reused its runs.
fn explore(project: &Project) -> (i32, bool) {
    let output = project.squall("explore ids.ron --allow-programs --seeds 2 --out stored");
    (code(&output), err(&output).contains("reusing 2"))
}

#[test]
fn stored_runs_count_only_while_the_files_that_they_read_are_unchanged() {
    if !has_virtual_time() {
        return;
    }
    let project = Project::new(
        "inputs",
        "cd \"$(dirname \"$0\")\"; [ -e local.sh ] && . ./local.sh; : <> ids.sh; . ./ids.sh",
    );
    let write = |name: &str, text: &str| fs::write(project.0.join(name), text).expect("a file");
    write("ids.sh", COUNTER);
    project.squall(&format!("{TEST} --write-scenario ids.ron node.sh"));
    assert_eq!(explore(&project), (0, false));
    write("unread.txt", "");
    assert_eq!(explore(&project), (0, true));
    (0..2).for_each(|part| {
        project.squall(&format!(
            "explore ids.ron --allow-programs --seeds 2 --shard {part}/2 --out part-{part}"
        ));
    });
    let merge = || project.squall("merge part-0 part-1 --allow-programs");
    assert_eq!(code(&merge()), 0);
    write("local.sh", "exit 1");
    assert_eq!(explore(&project), (1, false), "a file that was missing");
    write("local.sh", "");
    assert_eq!([explore(&project), explore(&project)], [(0, false), (0, true)]);
    write("ids.sh", "exit 1");
    assert_eq!(explore(&project), (1, false));
    assert!(code(&merge()) == 2 && err(&merge()).contains("ids.sh has changed"), "{}", err(&merge()));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_new_module_counts_for_python_and_a_new_log_does_not() {
    if !has_virtual_time() {
        return;
    }
    if std::process::Command::new("python3").arg("--version").output().is_err() {
        return skip::without("python", "python3 is not installed");
    }
    let project = Project::new("modules", "");
    let write = |name: &str, text: &str| fs::write(project.0.join(name), text).expect("a file");
    write("echo.py", include_str!("../../../programs/starter/python/echo.py"));
    write("node.py", include_str!("../../../programs/starter/python/node.py"));
    project
        .squall("test -w echo --bin python3 --node-count 1 --time-limit 1 --write-scenario ids.ron echo.py");
    assert_eq!(explore(&project), (0, false));
    write("output.log", "");
    assert_eq!(explore(&project), (0, true));
    write("json.py", "raise SystemExit(1)");
    assert_eq!(explore(&project), (1, false));
}
