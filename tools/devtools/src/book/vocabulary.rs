//! Generates the book's vocabulary page, which lists every name used in scenario files, results and charts.
//!
//! The page is derived entirely from the code.

use std::collections::BTreeSet;

use scenarios::catalog::{self, GLOSSARY, Item, Kind};
use scenarios::format::presets::PRESETS;
use scenarios::format::schema::FILE_SHAPE;
use serde_json::Value;
use sim_core::Describe as _;
use sim_core::faults::Fault;
use studies::advise::Requirements;
use studies::compare::file::SHAPE as COMPARISON_SHAPE;

use super::fields::{cell, table};

/// Names of the JSON objects whose keys are not fixed fields, but names of metrics, marks, candidates or checks.
const KEYED: [&str; 6] = ["metrics", "marks", "candidates", "differences", "sensitivity", "shares"];

/// Renders the vocabulary page.
pub fn vocabulary() -> String {
    let mut page = String::from(
        "# Vocabulary\n\nEvery name that scenario files, results and pictures use. `squall explain NAME` says more of each.\n",
    );
    let mut section = |title: &str, head: [&str; 2], rows: Vec<Item>| {
        page += &format!("\n## {title}\n\n| {} | {} |\n|---|---|\n", head[0], head[1]);
        for Item { name, about } in rows {
            page += &format!("| `{name}` | {} |\n", about.replace('|', "\\|"));
        }
    };
    let concept = |(name, about): &(&str, &str)| Item { name: name.to_string(), about: about.to_string() };
    section("Concepts", ["word", "meaning"], GLOSSARY.iter().map(concept).collect());
    section("Models", ["model", "system"], catalog::list(Kind::Models));
    section("Checks", ["check", "property"], catalog::list(Kind::Checks));
    section("Metrics", ["metric", "content"], catalog::list(Kind::Metrics));
    let faults = catalog::list(Kind::Faults);
    let engine = faults.into_iter().filter(|item| Fault::SHAPE.member(&item.name).is_some());
    page += "\n## Faults\n\n| fault | effect | also in | test |\n|---|---|---|---|\n";
    for Item { name, about } in engine {
        let is_this = |alias: &str| Fault::SHAPE.member(alias).is_some_and(|fault| fault.name == name);
        let (_, others, test) = super::fault_origins::ORIGINS
            .iter()
            .find(|(alias, ..)| is_this(alias))
            .copied()
            .unwrap_or_default();
        page += &format!("| `{name}` | {about} | {others} | `{test}` |\n");
    }
    page += "\n## Fault plans\n\n| name | what happens |\n|---|---|\n";
    for plan in PRESETS {
        page += &format!("| `{}` | {} |\n", plan.name, plan.about);
    }
    page += "\n## Words of the models\n\nFaults, `stop` and checks can name these: `Role(\"leader\")`, `Reaches(\"leader elected\")`.\n\n\
             | model | roles | marks | kinds of messages |\n|---|---|---|---|\n";
    for (model, words) in catalog::words() {
        let list = |words: &[&str]| quoted(words.iter().map(|word| word.to_string()).collect());
        page += &format!(
            "| `{model}` | {} | {} | {} |\n",
            list(words.roles),
            list(words.marks),
            list(words.messages)
        );
    }
    page + &types()
}

fn quoted(words: BTreeSet<String>) -> String {
    words.iter().map(|word| format!("`{word}`")).collect::<Vec<_>>().join(", ")
}

/// Renders the section on the types used in input files, listing each type once.
fn types() -> String {
    let mut text = String::from(
        "\n## Fields\n\nA scenario's file holds a `Scenario`, a comparison's a `ComparisonFile`, and that of `squall advise` \
         `Requirements`. Each type is followed by those in it.\n",
    );
    for item in catalog::types_in(&[FILE_SHAPE, COMPARISON_SHAPE, Requirements::SHAPE]) {
        text += &format!(
            "\n### {}{}\n\n{}\n\n{}",
            item.name,
            catalog::model_suffix(&item),
            cell(&item.documentation()),
            table(&item)
        );
    }
    text
}

/// Renders the section on JSON keys from a sample output of each command.
pub fn json_keys(documents: &[(String, String)]) -> String {
    let mut text = String::from(
        "\n## JSON keys\n\nThe keys that `--json` prints for an example of each command. `[]` is an item of a list, and `NAME` is \
         the name of a metric, a mark, a candidate or a check.\n\n| command | keys |\n|---|---|\n",
    );
    for (command, document) in documents {
        let mut keys = BTreeSet::new();
        keys_of(&serde_json::from_str(document).unwrap_or_default(), "", &mut keys);
        text += &format!("| `{command}` | {} |\n", quoted(keys));
    }
    text
}

fn keys_of(value: &Value, path: &str, keys: &mut BTreeSet<String>) {
    match value {
        Value::Array(items) if items.iter().any(Value::is_object) => {
            items.iter().for_each(|item| keys_of(item, &format!("{path}[]"), keys));
        }
        Value::Object(members) if !members.is_empty() => {
            let is_keyed = KEYED.iter().any(|name| path.rsplit('.').next() == Some(name));
            for (key, member) in members {
                let key = if is_keyed { "NAME" } else { key };
                keys_of(member, format!("{path}.{key}").trim_start_matches('.'), keys);
            }
        }
        _ => keys.extend([path.to_string()]),
    }
}

/// Renders the section on commands and options from the output of `squall list options --json`.
pub fn commands(listed: &str) -> String {
    let listed: serde_json::Value = serde_json::from_str(listed).unwrap_or_default();
    let mut page = String::from("\n## Commands and options\n\n| command or option | effect |\n|---|---|\n");
    for item in listed["items"].as_array().into_iter().flatten() {
        let text = |key: &str| item[key].as_str().unwrap_or_default().replace('|', "\\|");
        page += &format!("| `{}` | {} |\n", text("name"), text("about"));
    }
    page
}
