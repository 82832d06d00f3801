//! The settings of a service graph as a tree, with the effect of each override, for the player's editor.

use serde::Serialize;

use crate::format::schema::load::has_entry_points;
use crate::format::short_forms::{self, Word, call_words, common};
use crate::format::validated::ValidScenario;
use crate::syntax::{Document, Item, Step, path_text};
use crate::teaching::edits::split_override;

const MODEL: &str = "model";

/// The model's part of a scenario. It has only the values that an override can address, and no defaults.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Outline {
    /// The value of `model`, after all overrides.
    model: Item,
    /// The overrides that set one value below `model`, in order. Those in a short form only affect `model`.
    overrides: Vec<Override>,
    /// Every call in the model, in the order of the text.
    calls: Vec<OutlinedCall>,
}

/// A call, in the words of a short file.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct OutlinedCall {
    path: Vec<Step>,
    /// The callee, with its route if the call names one.
    to: String,
    /// The words that an override can set, with their values. A value that nothing states is empty.
    words: Vec<(&'static str, String)>,
}

/// An override and its effect.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Override {
    line: String,
    /// The path in full, with standard names. For `+=`, it ends with the index of the new item.
    path: Vec<Step>,
    /// The text that sets the same value after `path=`.
    text: String,
    /// The value before the override. `None` if the override adds it. For a call's word, `old` and `new` are the policies.
    old: Option<Item>,
    new: Item,
}

impl Outline {
    /// Returns `None` unless the model has entry points, as a service graph does.
    pub(super) fn of(loaded: &ValidScenario) -> Option<Outline> {
        if !has_entry_points(loaded.scenario.model.name()) {
            return None;
        }
        let mut document = short_forms::parse(&loaded.text, &loaded.name).ok()?;
        short_forms::add_implied(&mut document).ok()?;
        let overrides = loaded.overrides.iter().filter_map(|line| apply(&mut document, line)).collect();
        Some(Outline { model: document.locate(MODEL)?.item(), overrides, calls: calls(&document) })
    }
}

fn calls(document: &Document) -> Vec<OutlinedCall> {
    let all = short_forms::calls(document.root()).into_iter().filter_map(|call| {
        let words =
            Word::OF_CALLS.into_iter().filter_map(|word| Some((word.name(), common::text_of(&call, word)?)));
        let path = document.locate(&path_text(&call.path))?.path;
        Some(OutlinedCall { path, to: call.to.last()?.clone(), words: words.collect() })
    });
    all.collect()
}

/// Applies and describes an override of the `word` of the call at `path`.
fn apply_word(document: &mut Document, line: &str, path: &[Step], word: Word) -> Option<Override> {
    let mut path = document.locate(&path_text(path))?.path;
    let policies = format!("{}.policies", path_text(&path));
    let old = document.locate(&policies).map(|location| location.item());
    short_forms::apply(document, line).ok()?;
    path.push(Step::Name(word.name().into()));
    let (text, new) = (split_override(line).1.into(), document.locate(&policies)?.item());
    Some(Override { line: line.into(), path, text, old, new })
}

/// Applies an override, and describes it if it sets one value of the model.
fn apply(document: &mut Document, line: &str) -> Option<Override> {
    if let Some((call, word)) = call_words::addressed(document, line) {
        return apply_word(document, line, &call.path, word);
    }
    if !short_forms::sets(line, MODEL) {
        // `api.workers=8` and `api->db=[…]` change the model too. A line that fails here is about another field.
        let _ = short_forms::apply(document, line);
        return None;
    }
    let (path, text) = split_override(line);
    let list = path.strip_suffix('+');
    let length = |document: &Document| Some(document.locate(list?)?.len());
    let index = length(document).unwrap_or(0);
    let path = list.map_or_else(|| path.to_string(), |list| format!("{list}[{index}]"));
    let old = document.locate(&path).map(|location| location.item());
    short_forms::apply(document, line).ok()?;
    // `+=[…]` appends the items of a list.
    if list.is_some() && text.starts_with('[') {
        return None;
    }
    let location = document.locate(&path)?;
    Some(Override { line: line.into(), text: text.into(), old, new: location.item(), path: location.path })
}

#[cfg(all(test, feature = "services"))]
mod tests {
    use serde_json::{Value, json};

    use super::Outline;
    use crate::format::validated::ValidScenario;

    const TEXT: &str = r#"(
        model: Service(services: {
            // Brackets in a comment or a string do not count: ) ]
            "api": (workers: 4, queue_capacity: Some(9), steps: [Work(5ms), Call((to: "db", policies: [Timeout("1s")]))]),
            "db": (workers: 1, steps: [Work(LogNormal(median: "2ms", sigma: 0.5))]),
        }),
        load: {"api": "10/s"},
        run: (duration: "1s"),
    )"#;

    fn outline(overrides: &[&str]) -> Value {
        let overrides: Vec<String> = overrides.iter().map(|line| line.to_string()).collect();
        let loaded = ValidScenario::parse("a.ron", TEXT, &overrides).unwrap_or_else(|why| panic!("{why}"));
        json!(Outline::of(&loaded))
    }

    /// Returns the scalar at a path, as the page finds it.
    fn scalar(mut item: &Value, path: Value) -> &str {
        for step in path.as_array().expect("a path") {
            let mut parts = item["parts"].as_array().expect("parts").iter();
            item = &parts.find(|part| part[0] == *step).unwrap_or_else(|| panic!("no {step} in {item}"))[1];
        }
        item["scalar"].as_str().expect("a scalar")
    }

    #[test]
    fn the_tree_has_the_implied_calls_and_all_overrides() {
        let model = &outline(&["db.workers=2", "api->db=[Timeout(3s)]", "run.duration=2s"])["model"];
        for (path, expected) in [
            (json!(["Service", "users", "calls", 0, "to"]), "api"),
            (json!(["Service", "services", "api", "queue_capacity"]), "9"),
            (json!(["Service", "services", "api", "steps", 0, "Work"]), "5ms"),
            (json!(["Service", "services", "api", "steps", 1, "Call", "policies", 0, "Timeout"]), "3s"),
            (json!(["Service", "services", "db", "workers"]), "2"),
            (json!(["Service", "services", "db", "steps", 0, "Work", "LogNormal", "median"]), "2ms"),
        ] {
            assert_eq!(scalar(model, path.clone()), expected, "{path}");
        }
    }

    #[test]
    fn a_call_has_the_words_of_a_short_file() {
        let outline = outline(&["api.steps[1].retries=2"]);
        let mut calls = outline["calls"].as_array().expect("calls").iter();
        let call = calls.find(|call| call["to"] == "db").expect("a call to db");
        assert_eq!(call["path"], json!(["model", "Service", "services", "api", "steps", 1, "Call"]));
        assert_eq!(
            call["words"],
            json!([["retries", "2"], ["timeout", "1s"], ["backoff", ""], ["circuit_breaker", "false"]])
        );
        assert_eq!(outline["overrides"][0]["path"][7], "retries");
    }

    #[test]
    fn an_override_has_its_full_path_and_the_value_that_it_replaces() {
        let lines = ["model.services.api.steps[1].to=\"db\"", "seed=3", "model.services.db.steps+=Work(1ms)"];
        let overrides = &outline(&lines)["overrides"];
        assert_eq!(
            overrides[0]["path"],
            json!(["model", "Service", "services", "api", "steps", 1, "Call", "to"])
        );
        assert_eq!(overrides[0]["old"]["scalar"], "db");
        assert_eq!(overrides[1]["path"], json!(["model", "Service", "services", "db", "steps", 1]));
        assert_eq!(overrides[1]["old"], Value::Null);
        assert_eq!(scalar(&overrides[1]["new"], json!(["Work"])), "1ms");
    }
}
