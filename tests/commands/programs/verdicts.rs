//! Correct programs pass, and wrong ones fail with their evidence. `cargo xtask nodes --only score` has more bugs.

use std::fs;

use super::{COUNTER, INIT, Project, check, has_virtual_time};
use crate::common::{code, err, json, out};

const ECHO: &str = r#"field echo; reply "\"type\":\"echo_ok\",\"echo\":$value""#;

#[test]
fn no_gossip_precedes_a_topology() {
    // n1 starts late, also after a kill, and ends if its second line is not `topology`.
    let script = r#"read -r line; case $line in *'"dest":"n1"'*) sleep 0.4;; esac; reply '"type":"init_ok"'
        read -r line; case $line in *topology*) reply '"type":"topology_ok"';; *) exit 1;; esac
        while sleep 0.2; do echo "{\"src\":$me,\"dest\":\"n1\",\"body\":{}}"; done"#;
    let kill = r#"--set faults=[(when:At(1s),target:Nodes(["n1"]),fault:Crash(KeepAll),duration:1s)]"#;
    let test = format!(
        "test -w broadcast --bin sh --node-count 2 --rate 0 --time-limit 3 --set run.drain=0s {kill} node.sh"
    );
    if has_virtual_time() {
        let output = Project::with_script("barrier", script).squall(&test);
        assert_eq!(code(&output), 0, "{}{}", out(&output), err(&output));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_slow_start_costs_no_request() {
    let project =
        Project::with_script("slow", &format!("sleep 8; {INIT}\nwhile read -r line; do {COUNTER}; done"));
    for seeds in ["--seed 1", "--seeds 2"].iter().filter(|_| has_virtual_time()) {
        let output = project.test(&format!("--availability total --rate 20 {seeds}"));
        assert!(code(&output) == 0 && err(&output).contains("took 8.0 s to start"), "{}", out(&output));
    }
}

#[test]
fn a_missed_echo_fails_with_its_evidence() {
    for (mistake, evidence) in [
        (format!(r#"line='"msg_id":77,'$line; {ECHO}"#), r#""in_reply_to":77"#),
        (r"printf 'Traceback (most recent call last):\nKeyError\n' >&2".into(), "KeyError"),
        ("echo lost it >&2".into(), "lost it"),
        (r#"reply '"type":"error","code":13,"text":"oops"'"#.into(), "oops"),
    ]
    .iter()
    .filter(|_| has_virtual_time())
    {
        let project =
            Project::new("missed", &format!("n=$((n + 1)); if [ $n = 2 ]; then {mistake}; else {ECHO}; fi"));
        let output = project.squall("test -w echo --bin sh --node-count 1 --time-limit 7 --json node.sh");
        let document = json(&output);
        assert_eq!(check(&document, "answered")["verdict"], "fail");
        let lines = document["evidence"][0]["lines"].as_array().expect("evidence");
        assert!(
            lines.iter().any(|line| line.as_str().is_some_and(|line| line.contains(evidence))),
            "{lines:?}"
        );
    }
}

#[test]
fn a_node_that_only_has_errors_after_its_first_answer_fails() {
    let handler = format!(r#"if [ "$n" ]; then reply '"type":"error","code":13'; else {COUNTER}; fi"#);
    for (seconds, expected) in
        [(2, "caveat: errors: "), (9, "answered    FAIL")].iter().filter(|_| has_virtual_time())
    {
        let text = out(&Project::new("errors", &handler).test(&format!("--time-limit {seconds}")));
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_fault_excuses_a_missed_echo() {
    let test = "test -w echo --bin sh --node-count 2 --time-limit 20 --rate 2 --seeds 4 --nemesis-interval 2 --nemesis";
    for nemesis in ["kill", "pause", "loss", "partition,one-way"].iter().filter(|_| has_virtual_time()) {
        let output = Project::new("excused", ECHO).squall(&format!("{test} {nemesis} node.sh"));
        assert_eq!(code(&output), 0, "{nemesis}: {}", out(&output));
    }
}

#[test]
fn a_failure_after_a_refused_call_is_unknown() {
    for (then, verdict) in [(COUNTER, "pass"), ("exit 1", "unknown"), ("echo WARNING: DATA RACE >&2", "fail")]
        .iter()
        .filter(|_| has_virtual_time())
    {
        let document = json(&Project::new("refused", &format!("ionice >&2; {then}")).test("--json"));
        assert!(document["verdict"] == *verdict && document.to_string().contains("ioprio_get"), "{document}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_run_depends_on_env_and_not_on_the_shell() {
    if !has_virtual_time() {
        return;
    }
    let project =
        Project::new("shell", r#"reply "\"type\":\"generate_ok\",\"id\":\"$(env | cksum) $(date +%N)\"""#);
    let test = "test -w unique-ids --bin sh --node-count 1 --time-limit 1 --json node.sh";
    let fingerprint = |options: &str, path: &str| {
        let mut command = project.command(&format!("{test}{options}"));
        command.envs(["PATH", "HOME", "PYENV_ROOT", "OTHER"].map(|name| (name, path)));
        json(&command.output().expect("squall runs"))["fingerprint"].clone()
    };
    let plain = fingerprint("", "/usr/bin:/bin");
    assert_eq!(plain, fingerprint("", "/no/such/folder:/bin:/usr/bin"));
    assert_ne!(plain, fingerprint(" --env OTHER", "/usr/bin:/bin"));

    project.test("--env A=1 --write-scenario env.ron");
    assert!(err(&project.squall("run env.ron --bin sh --allow-programs")).contains("requires the variable"));
    assert!(
        out(&project.squall("run env.ron --bin sh --allow-programs --env A=1")).contains("--env A=1 replay")
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_kept_failure_whose_run_differs_is_searched_nearby() {
    if !has_virtual_time() {
        return;
    }
    let project = Project::new("nearby", r#"echo hello >&2; reply '"type":"generate_ok","id":7'"#);
    assert_eq!(code(&project.test("--out kept")), 1);
    let log = fs::read_to_string(project.0.join("kept/node-logs/n1.log")).expect("a log");
    assert!(log.contains(" hello\n") && project.0.join("kept/report.html").exists(), "{log}");

    // The bug now depends on the process id, and so on the seed.
    let script = fs::read_to_string(project.0.join("node.sh")).expect("a file");
    let rarer = format!("[ $(($$ % 11)) = 0 ] || {{ {COUNTER}; continue; }}");
    fs::write(project.0.join("node.sh"), script.replace("echo hello >&2", &rarer)).expect("a file");
    let message = err(&project.squall("replay kept --bin sh --allow-programs"));
    let (_, command) = message.split_once("replay it with: squall ").expect(&message);
    assert!(message.contains("differs from the stored one"), "{message}");
    assert_eq!(code(&project.squall(command.lines().next().unwrap_or_default())), 1);
}

#[test]
fn a_message_to_itself_takes_the_latency() {
    if !has_virtual_time() {
        return;
    }
    let later =
        r#"request=$line; echo "{\"src\":$me,\"dest\":$me,\"body\":{}}"; read -r line; line=$request"#;
    let project = Project::new("loopback", &format!("{later}; {COUNTER}"));
    let run = json(&project.test("--latency 100 --nemesis partition --json"));
    // The node gathers each of the two messages for 0.5 ms.
    assert_eq!(run["metrics"]["latency_ms_max"], 101.0, "{run}");
}

#[test]
fn a_nemesis_goes_by_its_own_name() {
    let project = Project::new("nemesis-names", COUNTER);
    let shown = out(&project.test(
        "--nemesis partition,one-way,kill,pause,clock,loss,duplicate --nemesis-interval 900 --seeds 2",
    ));
    assert!(shown.contains("never injected") && !shown.contains("faults["), "{shown}");
}

#[test]
fn a_kill_needs_a_request_after_the_restart() {
    for (down, expected) in [("100ms", 0), ("9s", 1)].into_iter().filter(|_| has_virtual_time()) {
        let kill = format!("--set faults=[(when:At(1s),target:All,fault:Crash(KeepAll),duration:{down})]");
        let test = format!("test -w echo --bin sh --node-count 1 --time-limit 3 {kill} node.sh");
        let output = Project::new("late-restart", ECHO).squall(&test);
        assert_eq!(code(&output), expected, "{}", out(&output));
        assert_eq!(out(&output).contains("no operation came after the restart"), expected == 1);
    }
}
