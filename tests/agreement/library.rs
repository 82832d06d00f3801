//! `squall::sim` gives the results of the command line.

use serde_json::Value;
use squall::sim::Sim;

use crate::common::{code, json, squall};

#[track_caller]
fn assert_agrees(document: &str, is_expected: bool, command: &str, options: &[&str]) {
    let output = squall(&[&[command, "solo/restart", "--set=checks=[]", "--json"], options].concat());
    assert_eq!(serde_json::from_str::<Value>(document).unwrap(), json(&output));
    assert_eq!(is_expected, code(&output) == 0);
}

#[test]
fn runs_and_studies_have_the_documents_of_their_commands() {
    let sim = Sim::open("solo/restart").set("checks=[]");
    let run = sim.run(3).unwrap();
    assert_agrees(&run.to_json(), run.as_expected(), "run", &["--seed=3"]);
    let explored = sim.clone().seeds(2).explore().unwrap();
    assert_agrees(&explored.to_json(), explored.as_expected(), "explore", &["--seeds=2"]);
    let options = ["--vary=loss=0%,50%", "--gate=availability>=-1%", "--seeds=2"];
    let compared = sim.compare(options).unwrap();
    assert_agrees(&compared.to_json(), compared.as_expected(), "compare", &options);
    assert_eq!(compared.candidates(), ["loss=0%", "loss=50%"]);
    assert_eq!(compared.mean("loss=0%", "availability"), Some(1.0));
    let options = ["--vary=loss=50%,0%", "--maximize=availability", "--seeds=2"];
    let swept = sim.sweep(options).unwrap();
    assert_agrees(&swept.to_json(), swept.as_expected(), "sweep", &options);
    assert_eq!(swept.best(), Some("loss=0%"));
    for caveats in [run.caveats(), explored.caveats()] {
        assert!(caveats.concat().contains("no checks"), "{caveats:?}");
    }
    assert!(compared.caveats().is_empty() && swept.caveats().is_empty());
}

#[test]
fn a_comparison_takes_more_scenarios_overrides_and_limits() {
    let options = ["raft/healthy", "--set=loss=1%", "--max-events=9000000", "--seeds=1", "--all"];
    let compared = Sim::open("solo/restart").set("checks=[]").compare(options).unwrap();
    assert_agrees(&compared.to_json(), compared.as_expected(), "compare", &options);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_text_has_a_capacity_and_bad_days() {
    let sim = Sim::from_text(
        "{model: {Service: {services: {api: {workers: 2, steps: [Work: 100ms]}}}}, load: {api: 9/s}, run: {duration: 30s, drain: 30s}}",
    );
    let found = sim.capacity(["--healthy", "--seeds=1"]).unwrap();
    assert_eq!(found.days(), ["healthy"]);
    assert!(found.per_second("healthy").is_some_and(|rate| (18.5..=20.0).contains(&rate)), "{found:?}");
    let found = sim.seeds(8).compare(["--change=services.api.steps=[Work(50ms)]", "--bad-days"]).unwrap();
    assert_eq!(found.recommended(), ["after"], "{:?}", found.conclusions());
}

#[test]
fn bad_input_is_an_error() {
    let sim = Sim::open("solo/restart");
    for (error, words) in [
        (Sim::open("solo/restar").run(1).unwrap_err(), "solo/restart"),
        (sim.clone().set("loss=2").explore().unwrap_err(), "^"),
        (sim.clone().seeds(0).explore().unwrap_err(), "at least one seed"),
        (sim.compare(["--varry=loss=0,1"]).unwrap_err(), "--vary"),
        (sim.capacity(["--out=report"]).unwrap_err(), "requires the command line"),
        (sim.clone().seeds(2).capacity(["--seeds=3"]).unwrap_err(), "remove one"),
        (sim.clone().seeds(0).compare(["--vary=loss=0,1"]).unwrap_err(), "at least one seed"),
    ] {
        assert!(error.to_string().contains(words), "{error}");
    }
}

#[test]
fn a_scenario_in_code_takes_any_setting_as_text() {
    let mut scenario =
        squall::Scenario::parse(scenarios::format::library::text("solo/restart").unwrap(), "test").unwrap();
    scenario.set("backoff=Exponential(base: 1ms, cap: 1s, factor: 1.5)").unwrap();
    assert!(scenario.set("factor=0").is_err());
    scenario.set("clients[0].retry.attempts=77").unwrap();
    let text = scenario.to_text();
    assert!(text.contains("attempts: 77") && text.contains("factor: Some(1.5)"), "{text}");
}
