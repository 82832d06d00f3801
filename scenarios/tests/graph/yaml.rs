//! Runs a graph that a test states in YAML.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};

pub fn outcome(text: &str, set: &[&str]) -> Outcome {
    let set: Vec<String> = set.iter().map(|setting| setting.to_string()).collect();
    let loaded =
        ValidScenario::parse("test.yaml", text, &set).unwrap_or_else(|error| panic!("{error}\n{text}"));
    run(&loaded, 1, &RunOptions::default())
}

pub fn error(text: &str, set: &[&str]) -> String {
    let set: Vec<String> = set.iter().map(|setting| setting.to_string()).collect();
    ValidScenario::parse("test.yaml", text, &set).expect_err("an invalid scenario").to_string()
}

pub fn marks(outcome: &Outcome, name: &str) -> f64 {
    outcome.record.marks.get(name).copied().unwrap_or(0) as f64
}

#[track_caller]
pub fn assert_near(found: f64, expected: f64, tolerance: f64) {
    assert!((found - expected).abs() <= tolerance, "{found} is not {expected} ± {tolerance}");
}
