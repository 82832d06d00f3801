//! `squall run`, the public `commands::run` and `squall::testing` give one verdict, with the same checks, caveats and
//! metrics.

use std::ops::RangeBounds;
use std::panic::catch_unwind;
use std::process::Command;
use std::sync::LazyLock;

use models::consensus::raft::Raft;
use scenarios::format::schema::{self, CheckSpec};
use scenarios::resolve;
use scenarios::runner::RunOptions;
use scenarios::runner::panics::quietly;
use serde_json::{Value, json};
use sim_core::Describe as _;
use squall::sim::Exploration;
use squall::testing::{check, check_scenario};

use crate::common::{code, err, json, out, squall};
use crate::tidy::root;

const SMALL: &str = "solo/restart";
const IDLE_FAULT: &str = r#"faults+=(when: On(event: Mark("hedged")), fault: Pause)"#;
const LIGHT: &str = r#"clients[0].load=Closed(think: Fixed("300ms"))"#;
const RARE_FAULT: &str = r#"faults+=(when: At("1s"), fault: Pause, probability: "2%")"#;
const DOUBTFUL: [&str; 3] = [LIGHT, RARE_FAULT, "checks+=Invariants"];
/// A dev build compares only runs with fewer events.
const SHORT_EVENTS: u64 = 1000;

/// Returns the scenarios of the library.
pub(super) fn library() -> &'static [(&'static str, schema::Scenario)] {
    static LIBRARY: LazyLock<Vec<(&str, schema::Scenario)>> = LazyLock::new(|| {
        let load = |name| (name, resolve::load(name, &[]).expect("a library scenario").scenario);
        scenarios::format::library::names().into_iter().map(load).collect()
    });
    &LIBRARY
}

fn command_line(command: &[&str], name: &str, set: &[&str]) -> (i32, Value) {
    let flags = set.iter().flat_map(|setting| ["--set", setting]);
    let output = squall(&Vec::from_iter(command.iter().copied().chain([name, "--json"]).chain(flags)));
    assert!(code(&output) < 2, "{name} {set:?}: {}", err(&output));
    (code(&output), json(&output))
}

/// Passes a value through text, as the command line does.
fn printed(value: &Value) -> Value {
    serde_json::from_str(&value.to_string()).expect("JSON")
}

/// Compares all ways to run a scenario with seed 1. Returns the document of the run, and whether a test of it passes.
fn assert_agree(name: &str, set: &[&str]) -> (Value, bool) {
    let (_, expected) = command_line(&["run", "--seed", "1"], name, set);
    let overrides = Vec::from_iter(set.iter().map(ToString::to_string));
    let loaded = scenarios::resolve::load(name, &overrides).expect("a valid scenario");
    let outcome = scenarios::runner::run(&loaded, 1, &RunOptions::default());
    for (key, value) in printed(&outcome.to_json()).as_object().expect("an object") {
        assert_eq!(*value, expected[key], "{name} {set:?}: {key}");
    }
    let caveats = expected["caveats"].as_array().expect("a list").iter().map(|caveat| &caveat["detail"]);
    let own = Vec::from_iter(outcome.caveats.iter().map(ToString::to_string));
    assert_eq!(Vec::from_iter(caveats), Vec::from_iter(&own), "{name} {set:?}");

    let (exit_code, explored) = command_line(&["explore", "--seeds", "1"], name, set);
    // A scenario in code has no overrides, which relax the expectation.
    let mut in_code = loaded.scenario.clone();
    in_code.expect = loaded.expects();
    let in_code = squall::Scenario::parse(&in_code.to_text(), name).expect("a valid scenario");
    let tests = quietly(|| {
        [
            catch_unwind(|| check::<Raft>(name, set, 1)),
            catch_unwind(|| check_scenario::<Raft>(name, &in_code, 1)),
        ]
    });
    for test in tests {
        assert_eq!(test.is_ok(), exit_code == 0, "{name} {set:?}: {explored}");
        test.iter().for_each(|found| assert_same_runs(found, &explored));
    }
    (expected, exit_code == 0)
}

fn assert_same_runs(found: &Exploration, expected: &Value) {
    let found: Value = serde_json::from_str(&found.to_json()).expect("JSON");
    for key in ["fingerprint", "runs", "failed", "unknown", "marks", "metrics"] {
        assert_eq!(found.get(key).expect(key), &expected[key], "{key}");
    }
    // The command that replays a failure has the overrides, which a scenario in code lacks.
    let failures = |document: &Value| -> Vec<Value> {
        let failures = document["failures"].as_array().expect("a list").iter();
        failures.map(|failure| json!([failure["seed"], failure["check"], failure["detail"]])).collect()
    };
    assert_eq!(failures(&found), failures(expected));
}

/// Returns the number of events of a library scenario's first seed.
fn events(name: &str) -> u64 {
    let golden = std::fs::read_to_string(root().join(format!("tests/golden/{name}.txt"))).expect("a file");
    golden.split(' ').nth(2).and_then(|events| events.parse().ok()).expect("a number")
}

/// For each check, compares the shortest library scenario that has it, if its number of events is among `lengths`.
fn assert_checks_agree(lengths: impl RangeBounds<u64>) {
    let members = CheckSpec::SHAPE.description().expect("an enum").members;
    for member in members.iter() {
        let is_member = |check: &CheckSpec| {
            let value = json!(check);
            value == member.name || value.get(member.name).is_some()
        };
        let users = library().iter().filter(|(_, scenario)| scenario.all_checks().any(is_member));
        match users.map(|(name, _)| (events(name), *name)).min() {
            Some((events, name)) if lengths.contains(&events) => drop(assert_agree(name, &[])),
            // A check without settings needs no example in the library.
            None if lengths.contains(&0) => {
                drop(assert_agree(SMALL, &[LIGHT, &format!("checks=[{}]", member.name)]))
            }
            _ => {}
        }
    }
}

#[test]
fn the_checks_of_short_runs_agree() {
    assert_checks_agree(..SHORT_EVENTS);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_checks_of_long_runs_agree() {
    assert_checks_agree(SHORT_EVENTS..);
}

#[test]
fn every_kind_of_result_agrees() {
    let expects_failure = r#"expect=Violates(check: "metric availability", share: ("100%", "100%"))"#;
    let impossible = r#"checks=[Metric("availability", 0, 0.01)]"#;
    let slow = r#"network.link.latency=Fixed("1h")"#;
    // The overrides, the verdict, whether a test passes, and the kind of a caveat.
    let cases: [(&[&str], &str, bool, Option<&str>); 10] = [
        (&[], "pass", true, None),
        (&[impossible], "fail", false, None),
        (&[impossible, expects_failure], "fail", true, None),
        (&[r#"checks=[Metric("availability", 0.01, 1)]"#, expects_failure], "pass", false, None),
        (&[r#"checks=[Sometimes("hedged")]"#], "unknown", false, None),
        (&["run.limits.events=20"], "unknown", false, Some("limit")),
        (&[IDLE_FAULT], "unknown", false, Some("fault_never_injected")),
        (&[RARE_FAULT], "pass", true, Some("fault_never_injected")),
        (&["checks=[]", "clients[0].retry.timeout=1d", slow], "unknown", true, Some("no_check")),
        (&["model=Raft(heartbeat: 1s)"], "pass", true, Some("setting")),
    ];
    for (set, verdict, passes, caveat) in cases {
        let (run, has_passed) = assert_agree(SMALL, &[&[LIGHT], set].concat());
        assert_eq!((&run["verdict"], has_passed), (&json!(verdict), passes), "{set:?}");
        let mut kinds = run["caveats"].as_array().expect("a list").iter().map(|caveat| &caveat["kind"]);
        assert!(caveat.is_none_or(|caveat| kinds.any(|kind| kind == caveat)), "{set:?}: {}", run["caveats"]);
    }
}

#[test]
fn the_bounds_of_an_overloaded_run_agree() {
    let (run, _) = assert_agree("service/m-m-1", &["load.front=300/s", "run.duration=3s"]);
    assert!(run["bounds"]["availability"]["max"].is_number(), "{}", run["bounds"]);
}

#[test]
fn a_test_without_seeds_fails() {
    let panic = quietly(|| catch_unwind(|| check::<Raft>(SMALL, &[], 0))).expect_err("a failure");
    assert_eq!(panic.downcast_ref(), Some(&"a test requires at least one seed"));
}

#[test]
fn a_failing_test_has_its_caveats() {
    let set = [LIGHT, IDLE_FAULT, r#"checks=[Metric("availability", 0, 0.01)]"#];
    let panic = quietly(|| catch_unwind(|| check::<Raft>(SMALL, &set, 2))).expect_err("a failure");
    let report = panic.downcast_ref::<String>().expect("a message");
    assert_eq!(report.matches("never injected").count(), 1, "{report}");
}

#[test]
#[ignore = "a_passing_test_shows_each_caveat_once runs it"]
fn with_and_without_caveats() {
    check::<Raft>(SMALL, &[LIGHT], 3);
    check::<Raft>(SMALL, &DOUBTFUL, 3);
}

/// The test harness hides what a passing test prints with `eprintln!`.
#[test]
fn a_passing_test_shows_each_caveat_once() {
    let mut harness = Command::new(std::env::current_exe().expect("this program"));
    let output = harness.args(["--ignored", "with_and_without_caveats"]).output().expect("it starts");
    assert_eq!(code(&output), 0, "{output:?}");
    let shown = err(&output);
    let caveats = shown.lines().filter_map(|line| line.strip_prefix("caveat in ")?.split_once(": "));
    let caveats = Vec::from_iter(caveats.map(|(_, sentence)| sentence));
    assert!(
        matches!(caveats[..], [check] if check.starts_with("invariants: unknown in 3 of 3 runs")),
        "{shown}"
    );
    let flags = DOUBTFUL.into_iter().flat_map(|setting| ["--set", setting]);
    let text = squall(&Vec::from_iter(["explore", SMALL, "--seeds", "3"].into_iter().chain(flags)));
    let words = Vec::from_iter(out(&text).split_whitespace().map(String::from)).join(" ");
    assert!(caveats.iter().all(|caveat| words.contains(caveat)), "{shown}\n{words}");
}
