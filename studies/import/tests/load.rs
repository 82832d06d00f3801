//! Tests that the load follows bursts, and not chance.

use import::Imported;
use serde_json::Value;

use crate::common::{Traces, exponential, has_note, scenario, service};

/// Imports Poisson arrivals over `seconds`, at the rate that `rate` gives for each time.
fn arrivals(seconds: f64, seed: u64, rate: impl Fn(f64) -> f64) -> Imported {
    let (mut traces, mut now) = (Traces::default(), 0.0);
    while now < seconds {
        traces.root("api", (1e3 * now, 1e3 * now + 1.0));
        now += exponential(1.0 / rate(now), traces.spans.len(), seed);
    }
    traces.import()
}

fn peak(imported: &Imported) -> f64 {
    let load = &scenario(imported)["load"]["api"];
    let points = load["pattern"]["Curve"]["points"].as_array().unwrap_or_else(|| panic!("{load}"));
    points.iter().filter_map(|point| point[1].as_f64()).fold(0.0, f64::max)
}

#[test]
fn a_short_burst_keeps_its_height() {
    for (start, length, height) in [(200.0, 10.0, 50.0), (0.0, 5.0, 50.0), (333.0, 3.0, 100.0)] {
        let imported =
            arrivals(500.0, 1, |now| if (start..start + length).contains(&now) { height } else { 2.0 });
        assert!((peak(&imported) / height - 1.0).abs() < 0.25, "{height}: {}", peak(&imported));
        assert!(has_note(&imported, "the curve follows that burst"), "{:?}", imported.notes);
        // The run must not warn that it exceeds the recorded load.
        let recorded = service(&imported, "api")["capacity"]["Unknown"]["recorded_load"].clone();
        let recorded: f64 = recorded.as_str().unwrap().trim_end_matches("/s").parse().unwrap();
        assert!((peak(&imported) - 1.2 * recorded) * length < 50.0, "{recorded}");
    }
}

#[test]
fn a_burst_that_the_run_shortens_is_named() {
    let imported = arrivals(1_800.0, 1, |now| if (900.0..906.0).contains(&now) { 50.0 } else { 0.5 });
    assert!(has_note(&imported, "the run is shorter than the recording"), "{:?}", imported.notes);
}

#[test]
fn a_steady_load_has_no_burst() {
    for (seed, rate) in (1..=6).zip([0.5, 2.0, 10.0].into_iter().cycle()) {
        let load = &scenario(&arrivals(200.0, seed, |_| rate))["load"]["api"];
        assert!(matches!(load, Value::String(_)), "{seed}: {load}");
    }
}
