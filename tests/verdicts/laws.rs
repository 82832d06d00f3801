//! Laws that hold for every service graph, tested on random ones.

use std::fs;

use proptest::prelude::{ProptestConfig, Strategy, prop};
use proptest::strategy::ValueTree;
use proptest::test_runner::{RngSeed, TestRunner};
use proptest::{prop_assert_eq, prop_assert_ne, proptest};
use rayon::iter::{IntoParallelIterator, ParallelIterator};
use serde_json::{Value, json};

use super::{command, said};
use crate::common::{code, folder};

fn config(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 20,
        ..ProptestConfig::default()
    }
}

/// Runs a command on a scenario, and returns its JSON document.
fn on(name: &str, scenario: &Value, arguments: &str) -> Value {
    let file = folder(&format!("laws/{name}")).join("scenario.json");
    fs::write(&file, scenario.to_string()).expect("a file");
    let output = command(arguments).arg(file).arg("--json").output().expect("squall runs");
    assert!(code(&output) < 2, "{scenario}\n{}", said(&output));
    crate::common::json(&output)
}

fn work(mean_ms: u32, is_random: bool) -> Value {
    let mean = format!("{mean_ms}ms");
    if is_random { json!({"Work": {"Exponential": {"mean": mean}}}) } else { json!({"Work": mean}) }
}

/// Returns a graph whose service `back` is the entry point, is called by it, or consumes its messages.
fn graph(shape: usize, back: &Value, rate: f64) -> Value {
    let front = |step: Value| json!({"workers": 100_000, "steps": [step]});
    let (model, entry) = match shape {
        0 => (json!({"services": {"back": back}}), "back"),
        1 => (json!({"services": {"api": front(json!({"Call": {"to": "back"}})), "back": back}}), "api"),
        _ => {
            let topics =
                json!({"tasks": {"subscriptions": [{"deliver": {"to": "back"}, "concurrency": 12}]}});
            (
                json!({"services": {"api": front(json!({"Publish": {"to": "tasks"}})), "back": back}, "topics": topics}),
                "api",
            )
        }
    };
    json!({"model": {"Service": model}, "load": {entry: format!("{rate:.1}/s")}, "run": {"duration": "20s"}})
}

/// A part that nobody calls: its section, and its definition.
fn unused_part() -> impl Strategy<Value = (&'static str, Value)> {
    prop::sample::select(vec![
        ("services", json!({"instances": 3, "workers": 1, "steps": [{"Work": "1ms"}]})),
        ("proxies", json!({"Nginx": {"upstream": "back"}})),
        ("stores", json!({"nodes": 3, "model": {"Raft": {}}})),
        ("stores", json!({"nodes": 2, "model": {"Patroni": {}}})),
    ])
}

proptest! {
    #![proptest_config(config(18))]

    /// The small candidate gets up to four times the work that it can do, and is always the cheaper one.
    #[test]
    #[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
    fn a_candidate_that_leaves_work_undone_never_wins(
        shape in 0..3_usize,
        mean_ms in 10..60_u32,
        is_random: bool,
        overload in 1.4..4.0_f64,
        goal in prop::sample::select(vec!["cost", "latency_ms_p50", "latency_ms_p99", "messages"]),
    ) {
        let back = json!({"workers": 1, "steps": [work(mean_ms, is_random)]});
        let mut scenario = graph(shape, &back, overload * 1_000.0 / f64::from(mean_ms));
        scenario["model"]["Service"]["prices"] = json!({"back": {"instance_hour": 1}});
        let vary = "--seeds 4 --vary model.Service.services.back.instances=1,12";
        let compared = on("undone", &scenario, &format!("compare {vary} --metric {goal}"));
        prop_assert_ne!(&compared["metrics"][goal]["best"], "instances=1");
        let swept = on("undone", &scenario, &format!("sweep {vary} --minimize {goal}"));
        prop_assert_eq!(&swept["best"], "instances=12", "{}", swept["conclusions"]);
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
    fn an_unused_part_changes_no_latency_or_availability(
        shape in 0..2_usize,
        mean_ms in 5..40_u32,
        is_random: bool,
        fault in prop::sample::select(vec![json!("Restart"), json!("Pause"), json!({"Crash": "KeepAll"})]),
        (section, part) in unused_part(),
        seed in 1..1_000_u32,
    ) {
        let back = json!({"instances": 2, "workers": 4, "steps": [work(mean_ms, is_random)]});
        let mut scenario = graph(shape, &back, 30.0);
        scenario["faults"] = json!([{"when": {"At": "5s"}, "target": {"Nodes": ["back0"]}, "fault": fault, "duration": "4s"}]);
        let measure = |scenario: &Value| {
            let run = on("unused", scenario, &format!("run --seed {seed}"));
            ["availability", "latency_ms_p50", "latency_ms_p99", "latency_ms_max"].map(|name| super::metric(&run, name))
        };
        let without = measure(&scenario);
        scenario["model"]["Service"][section]["unused"] = part;
        prop_assert_eq!(measure(&scenario), without);
    }
}

/// Returns a scenario in which a share of the attempts fails, and its availability.
fn failing(shape: u32, percent: u32) -> (Value, f64) {
    let (text, share) = (format!("{percent}%"), f64::from(percent) / 100.0);
    let step = match shape {
        0 => json!({"Flag": {"shares": [["0s", text]], "on": [{"Fail": "100%"}], "off": []}}),
        _ => json!({"Fail": text}),
    };
    let mut scenario = graph(1, &json!({"workers": 8, "steps": [step]}), 5.0);
    let call = |policies: Value| json!({"Call": {"to": "back", "policies": policies}});
    let (steps, availability) = match shape {
        0 | 1 => (json!([call(json!([]))]), 1.0 - share),
        2 => (json!([call(json!([])), call(json!([]))]), (1.0 - share) * (1.0 - share)),
        _ => (json!([call(json!([{"Retry": {"attempts": 2}}]))]), 1.0 - share * share),
    };
    scenario["model"]["Service"]["services"]["api"]["steps"] = steps;
    (scenario, availability)
}

/// Of 300 intervals, 285 should cover, with a standard deviation of 3.8.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn intervals_cover_a_closed_formula_in_95_of_100_campaigns() {
    let runner = &mut TestRunner::new(config(1));
    let mut draw = || (0..4_u32, 25..60_u32).new_tree(runner).expect("a value").current();
    let campaigns: Vec<_> = (0..300_u64).map(|number| (number, draw())).collect();
    let covers = |(number, (shape, percent)): &(u64, (u32, u32))| {
        let (scenario, truth) = failing(*shape, *percent);
        let explore = format!("explore --jobs 1 --seeds {}..{}", 6 * number + 1, 6 * number + 7);
        let found = on(&format!("coverage/{number}"), &scenario, &explore);
        let [mean, error] =
            ["mean", "ci95"].map(|key| found["metrics"]["availability"][key].as_f64().expect(key));
        (mean - truth).abs() <= error
    };
    let covered = campaigns.into_par_iter().filter(covers).count();
    assert!((274..=296).contains(&covered), "{covered} of 300");
}
