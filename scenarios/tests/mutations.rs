//! Fuzzes scenario text. Parsing must return a scenario or an error with a position, and never panic. Printed scenarios
//! must parse back unchanged.

use proptest::prelude::{Strategy, any, prop_oneof};
use proptest::proptest;
use scenarios::format::error::ScenarioError;
use scenarios::format::library;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;

/// A text mutation. Positions are fractions of the text's length.
#[derive(Clone, Debug)]
enum Change {
    Remove(f64, usize),
    Insert(f64, String),
    Copy(f64, f64, usize),
}

/// Generates tokens that are significant in RON.
fn piece() -> impl Strategy<Value = String> {
    let pieces = [
        "(",
        ")",
        "[",
        "]",
        "{",
        "}",
        "\"",
        "'",
        ",",
        ":",
        "//",
        "/*",
        "*/",
        "r#\"",
        "\\",
        "-",
        "1e999",
        "NaN",
        "inf",
        "0x",
        "18446744073709551616",
        "-1",
        "0",
        "None",
        "Some(",
        "true",
        "%",
        "5ms",
        "é",
        "\u{0}",
        "\n",
        "_",
        "#![",
        "Fixed(",
        "\\u{110000}",
        "...",
        "/s",
        "µs",
    ];
    (0..pieces.len()).prop_map(move |i| pieces[i].to_string())
}

fn change() -> impl Strategy<Value = Change> {
    prop_oneof![
        (0.0..1.0, 1_usize..30).prop_map(|(at, length)| Change::Remove(at, length)),
        (0.0..1.0, piece()).prop_map(|(at, piece)| Change::Insert(at, piece)),
        (0.0..1.0, 0.0..1.0, 1_usize..60).prop_map(|(from, to, length)| Change::Copy(from, to, length)),
    ]
}

fn apply(text: &str, change: &Change) -> String {
    let chars: Vec<char> = text.chars().collect();
    let index_at = |share: f64| (share * chars.len() as f64) as usize;
    let text = |chars: &[char]| chars.iter().collect::<String>();
    match change {
        Change::Remove(at, length) => {
            let (from, to) = (index_at(*at), (index_at(*at) + length).min(chars.len()));
            text(&chars[..from]) + &text(&chars[to..])
        }
        Change::Insert(at, piece) => text(&chars[..index_at(*at)]) + piece + &text(&chars[index_at(*at)..]),
        Change::Copy(from, to, length) => {
            let end = (index_at(*from) + length).min(chars.len());
            text(&chars[..index_at(*to)])
                + &text(&chars[index_at(*from)..end])
                + &text(&chars[index_at(*to)..])
        }
    }
}

/// Parses `text`, and asserts that any error has a position and a message.
fn read(text: &str, overrides: &[String]) -> Option<ValidScenario> {
    match ValidScenario::parse("mutant.ron", text, overrides) {
        Ok(loaded) => Some(loaded),
        Err(ScenarioError::Invalid(wrong)) => {
            assert!(wrong.line >= 1 && wrong.column >= 1 && wrong.width >= 1 && !wrong.message.is_empty());
            assert!(wrong.to_string().contains('^'));
            None
        }
        Err(other) => panic!("{other}"),
    }
}

proptest! {
    #![proptest_config(proptest::test_runner::Config { cases: 400, failure_persistence: None, ..Default::default() })]

    #[test]
    fn a_spoiled_text_never_panics(which in any::<usize>(), changes in proptest::collection::vec(change(), 1..6)) {
        let names = library::names();
        let text = library::text(names[which % names.len()]).expect("a text");
        let spoiled = changes.iter().fold(text.to_string(), |text, change| apply(&text, change));
        // Huge clusters are valid, so only parse the scenario and do not run it.
        let _ = read(&spoiled, &[]);
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
    fn a_spoiled_override_never_panics(
        path in "(cluster|faults|clients|model|network|run|checks|expect)(\\.[a-z]{1,8}|\\[[0-9]\\]|\\.|\\[){0,3}",
        value in "[ -~]{0,20}",
    ) {
        let text = library::text("solo/restart").expect("a text");
        let _ = read(text, &[format!("{path}={value}")]);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn what_is_written_out_reads_back_the_same() {
    for name in library::names() {
        let loaded = load(name, &[]).expect(name);
        let text = loaded.scenario.to_text();
        let again = ValidScenario::parse(name, &text, &[]).unwrap_or_else(|error| panic!("{name}:\n{error}"));
        assert_eq!(again.scenario, loaded.scenario, "{name}");
        assert_eq!(again.hash, loaded.hash, "{name}");
    }
}

#[test]
fn library_files_are_plain_ron() {
    for name in library::names() {
        let text = library::text(name).expect(name);
        if let Err(error) = ron::from_str::<ron::Value>(text) {
            panic!("{name} is not plain RON: {error}");
        }
    }
}

#[test]
fn nesting_without_end_is_refused() {
    for open in ["(", "[", "{", "Some(", "a(b:"] {
        assert!(read(&open.repeat(100_000), &[]).is_none());
    }
}
