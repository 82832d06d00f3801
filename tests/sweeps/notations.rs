//! Tests that the library converts to YAML and JSON without loss.

use scenarios::format::rewrite::{Notation, rewrite};
use scenarios::format::schema::FILE_SHAPE;
use scenarios::format::validated::ValidScenario;

use super::sample;

fn converted(text: &str, notation: Notation) -> String {
    rewrite(text, "-", FILE_SHAPE, notation, Some("schema.json"))
        .unwrap_or_else(|reason| panic!("{reason}\n{text}"))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_library_scenario_is_the_same_in_each_notation() {
    for name in sample::names() {
        let original = scenarios::resolve::load(name, &[]).expect(name);
        for notation in [Notation::Yaml, Notation::Json] {
            let text = converted(&original.text, notation);
            let loaded =
                ValidScenario::parse("-", &text, &[]).unwrap_or_else(|reason| panic!("{name}: {reason}"));
            assert!(loaded.scenario == original.scenario && loaded.hash == original.hash, "{name}\n{text}");
            assert_eq!(loaded.opening(), original.opening(), "{name}");
            // The RON that pages and stored runs get has lost nothing, such as captions.
            assert_eq!(converted(&loaded.text, notation), text, "{name}");
            assert!(!text.contains(": [[") && !text.contains("- [["), "{name}\n{text}");
        }
    }
}
