//! Tests that each scenario of the library repeats.

use scenarios::resolve::load;
use scenarios::runner::determinism::check;

use super::sample;

/// Checks the start of each library run event by event. The golden fingerprint tests cover whole runs.
fn check_library(events: u64) {
    for name in sample::names() {
        let loaded = load(name, &[format!("run.limits.events={events}")]).expect(name);
        if let Err(difference) = check(&loaded, loaded.seed()) {
            panic!("{name}: {difference}");
        }
    }
}

#[test]
fn the_library_is_deterministic() {
    check_library(10_000);
}

#[test]
#[ignore = "ten times as many events"]
fn the_library_stays_deterministic() {
    check_library(100_000);
}
