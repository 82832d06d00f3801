//! Tests that every name of a metric or a mark that the library's runs print can be typed.

use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};

use super::sample;

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_printed_name_resolves_to_itself() {
    let mut complaints = Vec::new();
    for name in sample::names() {
        let loaded = load(name, &[]).unwrap_or_else(|error| panic!("{error}"));
        if loaded.scenario.cluster.nodes > 1000 {
            continue;
        }
        let outcome = run(&loaded, loaded.seed(), &RunOptions { unchecked: true });
        let words = loaded.scenario.metric_words();
        let marks = outcome.record.marks.keys().map(|mark| format!("mark_{mark}"));
        for printed in outcome.metrics.keys().cloned().chain(marks) {
            let found = words.resolve(&printed);
            if found.as_ref() != Ok(&printed) {
                complaints.push(format!("{name}: {printed}: {found:?}"));
            }
        }
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}
