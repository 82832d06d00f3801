//! Tests how the command line and `squall::testing` report panics and nondeterminism in an external model.
//!
//! The command line tests need a binary that includes the model. This binary acts as `squall` when `SQUALL_OUTSIDE` is
//! set, so it uses no test harness.

mod faulty;
#[path = "../common/served.rs"]
mod served;

use std::panic::catch_unwind;
use std::path::PathBuf;
use std::process::{Command, ExitCode};

use serde_json::Value;
use squall::testing::{check, check_capsule};

use self::faulty::Faulty;
use self::served::Served;

const AS_SQUALL: &str = "SQUALL_OUTSIDE";

macro_rules! named {
    ($($test:ident),+ $(,)?) => { [$((stringify!($test), $test as fn())),+] };
}

fn main() -> ExitCode {
    if std::env::var_os(AS_SQUALL).is_some() {
        squall::add!(Faulty);
        return squall::command_line();
    }
    let filter = std::env::args().skip(1).find(|word| !word.starts_with('-')).unwrap_or_default();
    let tests = named![
        a_panic_is_a_failure_of_a_hunt_and_its_capsule_works_everywhere,
        every_way_of_hunting_reports_panics,
        panics_are_grouped_by_source_line,
        shards_report_what_one_hunt_does,
        a_kept_panic_fails_until_it_is_fixed,
        tests_group_and_keep_panics,
        runs_without_a_verdict_are_counted,
        every_campaign_names_the_handler_that_is_not_deterministic,
        each_usual_cause_is_noticed,
        a_finding_that_does_not_repeat_is_nondeterminism,
        a_capsule_from_another_process_must_repeat,
        the_served_page_reruns_the_model_and_shows_its_panic,
        the_model_is_in_the_schema_and_reads_from_yaml,
    ];
    for (name, test) in tests.into_iter().filter(|(name, _)| name.contains(&filter)) {
        test();
        println!("test {name} ... ok");
    }
    ExitCode::SUCCESS
}

/// A new folder with the scenario `faulty.ron`.
struct Project(PathBuf);

const RESTART_ALL: &str = r#"faults=[(when: At("1s"), target: All, fault: Restart)]"#;

impl Project {
    fn new(mistake: &str) -> Project {
        let project = Project(PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("outside"));
        let _ = std::fs::remove_dir_all(&project.0);
        std::fs::create_dir_all(&project.0).expect("a folder");
        project.write(mistake, "");
        project
    }

    fn write(&self, mistake: &str, faults: &str) {
        let check = if mistake == "StaticAfterRestart" { "Linearizable" } else { "Invariants" };
        let text = format!(
            r#"(
                about: "A faulty model",
                model: Faulty(mistake: {mistake}),
                cluster: (nodes: 4),
                network: (link: (latency: Fixed("1ms"))),
                clients: [(count: 1, load: Closed(think: Fixed("50ms")), workload: (operations: [(Read, 1)], keys: 1),
                    retry: (timeout: "100ms", attempts: 1))],
                faults: [{faults}],
                run: (duration: "2s"),
                checks: [{check}, Available("1%")],
            )"#
        );
        std::fs::write(self.0.join("faulty.ron"), text).expect("a file");
    }

    /// Runs a command that must exit with `code`; returns standard output and standard error.
    #[track_caller]
    fn squall(&self, code: i32, arguments: &[&str]) -> (String, String) {
        let mut command = Command::new(std::env::current_exe().expect("this program"));
        let output =
            command.args(arguments).env(AS_SQUALL, "1").current_dir(&self.0).output().expect("it runs");
        let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).expect("text"));
        assert_eq!(output.status.code(), Some(code), "{arguments:?}\n{out}\n{err}");
        (out, err)
    }

    #[track_caller]
    fn json(&self, code: i32, arguments: &[&str]) -> Value {
        serde_json::from_str(&self.squall(code, &[arguments, &["--json"]].concat()).0).expect("a document")
    }

    /// Runs `testing::check`, which must fail, and returns its panic message.
    fn test_failure(&self, seeds: u64) -> String {
        let path = self.0.join("faulty.ron").display().to_string();
        failure(|| drop(check::<Faulty>(&path, &[], seeds)))
    }
}

fn failure(test: impl FnOnce() + std::panic::UnwindSafe) -> String {
    let panic = scenarios::runner::panics::quietly(|| catch_unwind(test)).expect_err("the test fails");
    panic.downcast_ref::<String>().expect("a message").clone()
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "no {part:?} in:\n{text}"));
}

/// Returns the `file:line` in `faulty.rs` that contains `code`.
fn line_of(code: &str) -> String {
    let index = include_str!("faulty.rs").lines().position(|line| line.contains(code)).expect("a line");
    format!("tests/outside/faulty.rs:{}", index + 1)
}

/// Returns the source locations of a hunt's failures, which must all be panics.
fn panics(hunt: &Value) -> Vec<String> {
    let failures = hunt["failures"].as_array().expect("a list");
    assert!(failures.iter().all(|failure| failure["check"] == "panic"), "{hunt}");
    let mut lines: Vec<String> =
        failures.iter().map(|failure| failure["anomaly"].as_str().expect("a line").into()).collect();
    lines.sort();
    lines
}

const HUNT: [&str; 4] = ["hunt", "faulty.ron", "--runs", "48"];

fn a_panic_is_a_failure_of_a_hunt_and_its_capsule_works_everywhere() {
    let (project, line) = (Project::new("Restart"), line_of("is broken"));
    let found = project.json(1, &[&HUNT[..], &["--out", "found"]].concat());
    assert_eq!(panics(&found), [line.as_str()], "different messages, one line");
    let capsule = found["failures"][0]["file"].as_str().expect("a file");
    assert_has(&project.squall(1, &["run", capsule, "--out", "run"]).0, &[&line, "is broken"]);
    assert_has(&project.squall(1, &["replay", capsule]).1, &[&line, "matches the stored one"]);
    assert_has(&project.squall(0, &["replay", capsule, "--why"]).0, &["boot"]);
    project.squall(0, &["run", capsule, "--set", "model.Faulty.mistake=Sound"]);

    let small = project.json(0, &["shrink", capsule, "--out", "small.capsule"]);
    assert_eq!(small["check"], "panic");
    assert_eq!(["nodes", "operations", "faults"].map(|part| &small["after"][part]), [1, 0, 1], "{small}");
    let story = project.squall(0, &["diagnose", "small.capsule", "--all"]).0;
    assert_has(&story, &[&format!("panic: {line}: "), "n0 restarts", "n0 panics: ", ": needed"]);

    let story = project.json(0, &["diagnose", "faulty.ron", "--set", "model.Faulty.mistake=Boot"]);
    assert_has(&story["causes"].to_string(), &["Without an injected fault, n0 panics: no boot"]);

    let text = small["capsule"].as_str().expect("a capsule");
    assert_has(&failure(|| check_capsule::<Faulty>(text)), &[&line, "is broken"]);
    check_capsule::<Faulty>(&text.replace("mistake: Restart", "mistake: Sound"));
    let error = &project.json(3, &["run", "faulty.ron", "--set", RESTART_ALL])["error"];
    assert_has(error["message"].as_str().expect("a message"), &["panic: ", "is broken"]);
    // These commands also accept a plain scenario instead of a capsule.
    for command in ["shrink", "diagnose"] {
        assert_eq!(project.json(0, &[command, "faulty.ron", "--set", RESTART_ALL])["check"], "panic");
    }
}

fn every_way_of_hunting_reports_panics() {
    let hunt = |mistake, way: &[&str]| {
        panics(&Project::new(mistake).json(1, &[&["hunt", "faulty.ron"], way].concat()))
    };
    for by in ["seeds", "order", "chaos", "guided"] {
        assert_eq!(hunt("Boot", &["--by", by, "--runs", "48"]), [line_of("no boot")], "{by}");
    }
    assert_eq!(hunt("Boot", &["--exhaustive", "1"]), [line_of("no boot")]);
    assert_eq!(
        hunt("Restart", &["--exhaustive", "1", "--set", "run.duration=200ms"]),
        [line_of("is broken")]
    );
    assert!(panics(&Project::new("Sound").json(0, &HUNT)).is_empty());
}

fn panics_are_grouped_by_source_line() {
    let project = Project::new("TwoLines");
    let found = project.json(1, &[&HUNT[..], &["--out", "found"]].concat());
    assert_eq!(panics(&found), [line_of("an even node"), line_of("an odd node")]);
    // Shrinking must preserve the panic's location, even though shrinking to a single node would move the panic to the
    // other line.
    for failure in found["failures"].as_array().expect("a list") {
        let small = project.squall(0, &["shrink", failure["file"].as_str().expect("a file")]).0;
        assert_has(&small, &[&format!("panic: {}: ", failure["anomaly"].as_str().expect("a line"))]);
    }
}

fn shards_report_what_one_hunt_does() {
    let project = Project::new("Restart");
    for (shard, out) in [("0/2", "a"), ("1/2", "b")] {
        project.squall(0, &["hunt", "faulty.ron", "--runs", "96", "--shard", shard, "--out", out]);
    }
    let merged = project.json(1, &["merge", "a", "b", "--out", "all"]);
    assert_eq!(panics(&merged), [line_of("is broken")]);
    project.squall(1, &["replay", merged["failures"][0]["file"].as_str().expect("a file")]);
    let parts = ["1", "49"].map(|seed| project.json(1, &[&HUNT[..], &["--seed", seed]].concat()));
    for path in ["/failures/0/runs", "/changed/faults", "/changed/network.link.latency"] {
        let count = |hunt: &Value| hunt.pointer(path).and_then(Value::as_u64).expect(path);
        assert_eq!(count(&merged), count(&parts[0]) + count(&parts[1]), "{path}");
    }
}

fn a_kept_panic_fails_until_it_is_fixed() {
    let (project, line) = (Project::new("Restart"), line_of("is broken"));
    let first = project.squall(1, &HUNT).0;
    assert_has(&first, &["48 runs, 1 kind of failure", "1 new failure kept", "added to faults: "]);
    assert_has(&first, &["changed settings: ", "random faults may break them: available"]);
    let (out, err) = project.squall(1, &[&HUNT[..], &["--seed", "100"]].concat());
    assert_has(&out, &["0 new failures kept, 1 earlier"]);
    assert_has(&err, &[&format!("faulty.capsules:1: panic: {line}")]);
    assert_has(&project.test_failure(1), &["a kept run still fails", &line]);
    project.write("Sound", "");
    assert_has(&project.squall(0, &HUNT).1, &["kept runs that pass"]);
}

fn tests_group_and_keep_panics() {
    let project = Project::new("TwoLines");
    project.write("TwoLines", r#"(when: At("1s"), target: One, fault: Restart)"#);
    let [even, odd] = ["an even node", "an odd node"].map(|code| format!("panic at {}: in ", line_of(code)));
    assert_has(
        &project.test_failure(20),
        &["20 of 20 runs panicked", &even, &odd, "capsules:1", "capsules:2"],
    );
}

fn runs_without_a_verdict_are_counted() {
    let project = Project::new("Livelock");
    let found = project.json(1, &HUNT);
    assert!(found["unjudged"]["limit"]["runs"].as_u64().is_some_and(|runs| runs > 0), "{found}");
    // A hunt in which every run hits a limit has no verdict.
    let cut = ["--by", "seeds", "--set", "run.limits.events=20"];
    assert_has(
        &project.squall(1, &[&HUNT[..], &cut].concat()).0,
        &["no verdict in 48 runs: stopped at a limit"],
    );
    // With three nodes, the scenario's own fault has no target.
    let fault = ["--set", r#"faults=[(when: At("1s"), target: Nodes(["n3"]), fault: Pause)]"#];
    let text = Project::new("Sound").squall(0, &[&HUNT[..], &["--by", "chaos"], &fault].concat()).0;
    assert_has(&text, &["the changes made the scenario invalid", "n3"]);
}

const REPORT: [&str; 8] = [
    "nondeterminism",
    "`on_request` of n",
    "first run: ",
    "HashMap",
    "wall clock",
    "thread_rng",
    "statics",
    "addresses",
];

fn every_campaign_names_the_handler_that_is_not_deterministic() {
    let project = Project::new("HashOrder");
    let pause = r#"faults=[(when: At("1s"), target: One, fault: Pause, lasts: Fixed("100ms"))]"#;
    let commands: [&[&str]; 10] = [
        &HUNT,
        &["hunt", "faulty.ron", "--exhaustive", "1"],
        &["hunt", "faulty.ron", "--runs", "48", "--shard", "0/2", "--out", "shard"],
        &["shrink", "faulty.ron"],
        &["diagnose", "faulty.ron"],
        &["run", "faulty.ron", "--check-determinism"],
        &["explore", "faulty.ron", "--seeds", "2"],
        &["compare", "faulty.ron", "--vary", "model.Faulty.mistake=Sound,HashOrder", "--seeds", "2"],
        &["sweep", "faulty.ron", "--vary", "cluster.nodes=4,5", "--metric", "messages", "--seeds", "2"],
        &[
            "metastable",
            "faulty.ron",
            "--set",
            pause,
            "--set",
            "run.settle=1s",
            "--set",
            "run.quiet_period=1s",
        ],
    ];
    commands.into_iter().for_each(|command| assert_has(&project.squall(3, command).1, &REPORT));
    assert_has(&project.test_failure(2), &REPORT);
}

fn each_usual_cause_is_noticed() {
    for mistake in ["WallClock", "Address", "ThreadLocal"] {
        let report = Project::new(mistake).squall(3, &HUNT).1;
        assert_has(&report, &REPORT);
        assert_has(&report, &["input:      read", "second run: send ", "(effect 1 of 4)"]);
    }
}

fn a_finding_that_does_not_repeat_is_nondeterminism() {
    let project = Project::new("StaticAfterRestart");
    let hunt = [&HUNT[..], &["--out", "found"]].concat();
    assert_has(&project.squall(3, &hunt).1, &[&REPORT[..], &["second run: reply "]].concat());
    assert!(!project.0.join("faulty.capsules").exists(), "a run that does not repeat is no regression test");
    project.squall(3, &[&HUNT[..], &["--shard", "0/1", "--out", "shard"]].concat());
    // Seed 2 has no restart, so the bug only shows up when a failing run is repeated.
    let seldom = r#"faults=[(when: Every(gap: Exponential(mean: "20s")), target: All, fault: Restart)]"#;
    project.squall(1, &["explore", "faulty.ron", "--set", seldom, "--seeds", "2..3"]);
    assert_has(
        &project.squall(3, &["explore", "faulty.ron", "--set", seldom, "--seeds", "2..100"]).1,
        &REPORT,
    );

    assert_has(project.json(3, &HUNT)["error"]["text"].as_str().expect("a report"), &REPORT);

    let project = Project::new("PanicOnce");
    assert_has(
        &project.squall(3, &HUNT).1,
        &["\"panic\" failed in the first run, but not in the second", "statics"],
    );
    let report = project.squall(3, &["shrink", "faulty.ron", "--set", RESTART_ALL]).1;
    assert_has(&report, &["`boot` of n0", "first run:  panic at ", "second run: no effects"]);
}

fn a_capsule_from_another_process_must_repeat() {
    let project = Project::new("OneProcess");
    let found = project.json(1, &[&HUNT[..], &["--out", "found"]].concat());
    let capsule = found["failures"][0]["file"].as_str().expect("a file");
    for command in ["shrink", "diagnose"] {
        assert_has(&project.squall(3, &[command, capsule]).1, &["nondeterminism", "between processes"]);
        // With another seed, the run simply passes.
        project.squall(2, &[command, capsule, "--seed", "4711"]);
    }
}

fn the_served_page_reruns_the_model_and_shows_its_panic() {
    let project = Project::new("Restart");
    let mut command = Command::new(std::env::current_exe().expect("this program"));
    let served =
        Served::start(command.args(["play", "faulty.ron"]).env(AS_SQUALL, "1").current_dir(&project.0));
    assert_has(&served.page(), &["id=\"source\"", "data-server"]);
    let text = std::fs::read_to_string(project.0.join("faulty.ron")).expect("the scenario");
    let judge = |set: &[&str]| {
        served.ask(&serde_json::json!({ "judge": { "name": "faulty.ron", "text": text, "set": set } }))
    };
    let reply = judge(&[RESTART_ALL]);
    assert_has(
        reply["panic"].as_str().expect("a panic"),
        &["tests/outside/faulty.rs", "recovery of n0 is broken"],
    );
    assert_eq!(judge(&[])["fingerprint"], project.json(0, &["run", "faulty.ron"])["fingerprint"]);
}

fn the_model_is_in_the_schema_and_reads_from_yaml() {
    let project = Project::new("Sound");
    let schema: Value = serde_json::from_str(&project.squall(0, &["schema"]).0).expect("a schema");
    assert_eq!(schema["definitions"]["Faulty"]["properties"]["mistake"]["description"], "The bug to enable.");
    let (yaml, _) = project.squall(0, &["show", "faulty.ron", "--format", "yaml"]);
    std::fs::write(project.0.join("faulty.yaml"), yaml).expect("a file");
    let [from_ron, from_yaml] = ["faulty.ron", "faulty.yaml"].map(|file| project.json(0, &["run", file]));
    assert!(from_ron["fingerprint"].is_string() && from_ron["fingerprint"] == from_yaml["fingerprint"]);
}
