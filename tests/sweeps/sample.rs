//! Chooses the scenarios of a sweep by their cost.

use std::path::Path;

use scenarios::format::library;

/// The number of events up to which a run is short. A run with five times as many is long.
const EVENTS_MAX: u64 = if cfg!(debug_assertions) { 10_000 } else { u64::MAX };

/// Returns the number of events in the scenario's run with seed 1, from its golden file.
pub fn events(name: &str) -> u64 {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/golden/{name}.txt"));
    let golden = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    golden.split_whitespace().nth(2).and_then(|events| events.parse().ok()).expect("a number of events")
}

/// Returns all scenarios of the library in a release build. A debug build takes those with short runs, and the cheapest
/// scenario of each folder unless that one is long too.
pub fn names() -> Vec<&'static str> {
    let all = Vec::from_iter(library::names().into_iter().map(|name| (events(name), name)));
    let is_cheapest = |scenario: &(u64, &str)| {
        let folder = Path::new(scenario.1).parent();
        all.iter().filter(|(_, other)| Path::new(other).parent() == folder).min() == Some(scenario)
    };
    let is_taken = |scenario: &&(u64, &str)| {
        scenario.0 <= EVENTS_MAX || scenario.0 / 5 <= EVENTS_MAX && is_cheapest(scenario)
    };
    all.iter().filter(is_taken).map(|(_, name)| *name).collect()
}

#[test]
fn a_release_build_takes_every_scenario_and_a_debug_build_a_quarter_or_more() {
    let (taken, all) = (names().len(), library::names().len());
    assert!(if cfg!(debug_assertions) { 4 * taken >= all } else { taken == all }, "{taken} of {all}");
}
