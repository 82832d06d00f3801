//! Tests of the advice of `compare`, `sweep` and `capacity`, on changes and limits that a total or a short run hides.

mod bad_days;
mod gates;
mod long_runs;
mod service;
mod unknown;

use serde_json::Value;

use super::import::workbench::Workbench;
use crate::common::{code, json};

/// Writes a graph whose users call `web` with a timeout of 5 s, as `model.yaml`.
fn graph(name: &str, services: &str, load: &str) -> Workbench {
    let bench = Workbench::new(&format!("decisions-{name}"));
    let users = "{calls: [{to: web, policies: [{Timeout: 5s}]}]}";
    let model = format!("model: {{Service: {{users: {users}, services: {{{services}}}}}}}");
    bench.write("model.yaml", format!("{model}\nload: {{{load}}}\nrun: {{duration: 30s, drain: 10s}}\n"));
    bench
}

/// Writes a graph whose `web` falls back if `api`, with these fields, is slow.
fn with_fallback(name: &str, fields: &str) -> Workbench {
    let web = "web: {workers: 99, steps: [{Call: {to: api, policies: [Fallback, {Timeout: 300ms}]}}]}";
    graph(name, &format!("{web}, api: {{{fields}, steps: [{{Work: 40ms}}]}}"), "web: 40/s")
}

/// Returns the exit code and the document of a comparison, which also writes `page.md`.
fn compare(bench: &Workbench, more: &[&str]) -> (i32, Value) {
    let output = bench
        .squall(&[&["compare", "model.yaml", "--seeds=8", "--markdown=page.md", "--json"], more].concat());
    (code(&output), json(&output))
}

#[track_caller]
fn assert_says(found: &Value, words: &str) {
    assert!(found["conclusions"].to_string().contains(words), "{words}: {:#}", found["conclusions"]);
}

#[track_caller]
fn assert_heading(bench: &Workbench, start: &str) {
    let page = bench.read("page.md").replace('\\', "");
    assert!(page.starts_with(&format!("## {start}")), "{page}");
}

#[track_caller]
fn assert_within(value: &Value, range: std::ops::RangeInclusive<f64>) {
    assert!(value.as_f64().is_some_and(|value| range.contains(&value)), "{value} is outside {range:?}");
}
