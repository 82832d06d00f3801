//! Tests the rates of files that cover different periods.

use std::ops::Range;

use import::Imported;
use serde_json::json;

use crate::common::{Traces, has_note, import, summary};

/// Imports a file of 200 traces for each service, route and period in seconds.
fn exports(files: &[(&str, &str, Range<f64>)]) -> Imported {
    let mut traces = Traces::default();
    let texts = Vec::from_iter(files.iter().map(|(service, route, period)| {
        traces.spans.clear();
        for index in 0..200 {
            let at = 1e3 * (period.start + (period.end - period.start) * f64::from(index) / 200.0);
            traces.root(service, (at, at + 1.0));
        }
        traces.spans.iter_mut().for_each(|span| span["name"] = json!(route));
        traces.text()
    }));
    import(&Vec::from_iter(texts.iter().map(String::as_str))).unwrap()
}

fn rate(imported: &Imported) -> u32 {
    summary(imported, "web").rate.unwrap().round() as u32
}

#[test]
fn a_service_or_route_has_the_rate_of_its_own_files() {
    for (other, expected) in [("admin", 50), ("web", 51)] {
        let imported = exports(&[("web", "home", 196.0..200.0), (other, "pay", 0.0..200.0)]);
        assert_eq!(rate(&imported), expected);
        assert!(has_note(&imported, "own period"));
    }
}

#[test]
fn the_parts_of_a_rotation_are_one_period() {
    let imported = exports(&[("web", "home", 0.0..4.0), ("web", "pay", 4.0..40.0)]);
    assert_eq!(rate(&imported), 10);
    assert!(!has_note(&imported, "files"));
}

#[test]
fn a_route_in_files_of_different_periods_is_named() {
    let imported = exports(&[("web", "home", 196.0..200.0), ("web", "home", 0.0..200.0)]);
    assert!(has_note(&imported, "different periods"));
}

#[test]
fn a_callees_longer_file_is_no_load_from_outside() {
    let mut traces = Traces::default();
    for index in 0..500 {
        let at = 100.0 * f64::from(index);
        let web = traces.root("web", (at, at + 5.0));
        traces.call(&web, "api", (at, at + 5.0));
    }
    let (web, api): (Vec<_>, Vec<_>) =
        traces.spans.iter().partition(|span| span["localEndpoint"]["serviceName"] == "web");
    let imported = import(&[&json!(web[..200]).to_string(), &json!(api).to_string()]).unwrap();
    assert!((8..=10).contains(&rate(&imported)) && has_note(&imported, "outside the period"));
}
