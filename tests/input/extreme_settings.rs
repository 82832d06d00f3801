//! Tests every numeric setting of every model at its minimum and its maximum. Each run must end with a result, an error
//! message or a reported limit.
//!
//! The settings are taken from the models' types, so the tests also cover settings that no library scenario sets,
//! optional settings, and enum variants that no scenario uses. In contrast, `odd_values` samples only the fields that
//! appear in a scenario's text.

use std::collections::{BTreeMap, BTreeSet};

use scenarios::format::library;
use scenarios::format::schema::Scenario;
use scenarios::resolve::load;
use serde_json::Value;
use sim_core::Describe;
use sim_core::types::describe::{Member, Shape};

use super::odd_values::{Case, check};

/// Returns an ordinary value and the extreme values of the primitive type `name`.
fn values(name: &str) -> (&'static str, &'static [&'static str]) {
    match name {
        "u8" => ("1", &["0", "255"]),
        "u16" => ("1", &["0", "65535"]),
        "u32" => ("1", &["0", "4294967295"]),
        "u64" | "usize" => ("1", &["0", "18446744073709551615"]),
        "i32" => ("1", &["-2147483648", "0", "2147483647"]),
        "i64" => ("1", &["-9223372036854775808", "0", "9223372036854775807"]),
        "f64" | "Number" => ("1.0", &["0.0", "1.7e308"]),
        "SimDuration" | "Time" | "Distribution" => ("\"1s\"", &["\"0s\"", "\"106000d\""]),
        "Ratio" => ("0.5", &["0", "1"]),
        "Utilization" => ("0.5", &["0", "1e300"]),
        "Bytes" => ("\"1kB\"", &["\"0B\"", "\"9e18B\""]),
        "Rate" => ("\"10/s\"", &["\"0.000000001/s\"", "\"1e18/s\""]),
        "Bandwidth" => ("\"1MB/s\"", &["\"1B/s\"", "\"9e18B/s\""]),
        "Amount" => ("1", &["0", "4294967295", "\"100%\""]),
        "bool" => ("true", &[]),
        "String" => ("\"n0\"", &[]),
        other => panic!("add the extremes of the type {other}"),
    }
}

fn is_leaf(shape: Shape) -> bool {
    matches!(shape, Shape::Plain(..)) || shape.to_string() == "Distribution"
}

/// A setting with an extreme value: a label of the form `Type.field=value`, and the RON text of the enclosing value
/// with that setting in it.
type Variation = (String, String);

/// Returns the RON text of an ordinary value of `shape`, and its variations with extreme values. `owner` names the
/// field that has this type.
fn texts(shape: Shape, owner: &str, outer: &mut Vec<&'static str>) -> (String, Vec<Variation>) {
    let wrap = |all: Vec<Variation>, before: &str, after: &str| -> Vec<Variation> {
        all.into_iter().map(|(setting, text)| (setting, format!("{before}{text}{after}"))).collect()
    };
    match shape {
        _ if is_leaf(shape) => {
            let (ordinary, extremes) = values(&shape.to_string());
            (
                ordinary.into(),
                extremes.iter().map(|text| (format!("{owner}={text}"), (*text).into())).collect(),
            )
        }
        Shape::Optional(inner) => ("None".into(), wrap(texts(*inner, owner, outer).1, "Some(", ")")),
        Shape::List(item) => ("[]".into(), wrap(texts(*item, owner, outer).1, "[", "]")),
        Shape::Map([key, value]) => {
            let before = format!("{{{}: ", texts(*key, owner, outer).0);
            ("{}".into(), wrap(texts(*value, owner, outer).1, &before, "}"))
        }
        Shape::Tuple(parts) => {
            let part = |(index, shape): (usize, &Shape)| {
                (String::new(), false, texts(*shape, &item(owner, index), outer))
            };
            bracketed(&parts.iter().enumerate().map(part).collect::<Vec<_>>())
        }
        Shape::Fields(members) => fields(members, owner, outer),
        Shape::Named(describe) if !outer.contains(&describe().name) => {
            let description = describe();
            outer.push(description.name);
            let found = if description.is_enum {
                let variant = |member: &Member| {
                    let (ordinary, all) = texts(member.shape, &field(description.name, member), outer);
                    let is_bracketed = matches!(member.shape, Shape::Tuple(_) | Shape::Fields(_));
                    let (open, close) = if is_bracketed { ("", "") } else { ("(", ")") };
                    let before = format!("{}{open}", member.name);
                    (format!("{before}{ordinary}{close}").replace("()", ""), wrap(all, &before, close))
                };
                let (ordinary, all): (Vec<_>, Vec<_>) = description.members.iter().map(variant).unzip();
                (ordinary[0].clone(), all.concat())
            } else {
                fields(&description.members, description.name, outer)
            };
            outer.pop();
            found
        }
        _ => ("()".into(), Vec::new()),
    }
}

fn field(owner: &str, member: &Member) -> String {
    format!("{owner}.{}", member.name)
}

fn item(owner: &str, index: usize) -> String {
    format!("{owner}[{index}]")
}

fn fields(members: &[Member], owner: &str, outer: &mut Vec<&'static str>) -> (String, Vec<Variation>) {
    let part = |member: &Member| {
        (
            format!("{}: ", member.name),
            member.is_optional(),
            texts(member.shape, &field(owner, member), outer),
        )
    };
    bracketed(&members.iter().map(part).collect::<Vec<_>>())
}

/// A field of a struct or tuple: its label, whether it is optional, and its ordinary and extreme texts.
type Part = (String, bool, (String, Vec<Variation>));

/// Returns the RON text of a struct or tuple with ordinary values in its required fields, plus one variation of that
/// text for each extreme value of each field.
fn bracketed(parts: &[Part]) -> (String, Vec<Variation>) {
    let with = |varied: Option<(usize, &str)>| {
        let text = |(index, (label, is_optional, (ordinary, _))): (usize, &Part)| match varied {
            Some((position, text)) if position == index => Some(format!("{label}{text}")),
            _ => (!is_optional).then(|| format!("{label}{ordinary}")),
        };
        format!("({})", parts.iter().enumerate().filter_map(text).collect::<Vec<_>>().join(", "))
    };
    let mut all = Vec::new();
    for (index, (_, _, (_, variations))) in parts.iter().enumerate() {
        all.extend(variations.iter().map(|(setting, text)| (setting.clone(), with(Some((index, text))))));
    }
    (with(None), all)
}

/// Collects one test case per model setting and extreme value. It prefers a scenario that already has the setting
/// (`true` in `found`), because there the other settings fit and the run really uses the value.
#[derive(Default)]
struct Cases {
    found: BTreeMap<(&'static str, String), (bool, Case)>,
    /// The fields that have cases already: (model, field, whether it was present).
    visited: BTreeSet<(&'static str, String, bool)>,
    model: &'static str,
    scenario: &'static str,
}

impl Cases {
    fn add(&mut self, path: &str, shape: Shape, owner: &str, is_present: bool) {
        if !self.visited.insert((self.model, owner.into(), is_present)) {
            return;
        }
        for (setting, text) in texts(shape, owner, &mut Vec::new()).1 {
            let case = (is_present, (self.scenario, format!("{path}={text}")));
            let known = self.found.entry((self.model, setting)).or_insert_with(|| case.clone());
            if is_present && !known.0 {
                *known = case;
            }
        }
    }

    /// Visits a value of the scenario, given as JSON, together with its type.
    fn walk(&mut self, path: &str, shape: Shape, owner: &str, value: &Value) {
        match (shape, value) {
            (_, Value::Null) => self.add(path, shape, owner, false),
            _ if is_leaf(shape) => self.add(path, shape, owner, true),
            (Shape::Optional(inner), _) => self.walk(path, *inner, owner, value),
            (Shape::List(child), Value::Array(items)) if !items.is_empty() => {
                items
                    .iter()
                    .enumerate()
                    .for_each(|(index, value)| self.walk(&item(path, index), *child, owner, value));
            }
            (Shape::Tuple(parts), Value::Array(items)) => {
                for (index, (child, value)) in parts.iter().zip(items).enumerate() {
                    self.walk(&item(path, index), *child, &item(owner, index), value);
                }
            }
            (Shape::Map([_, child]), Value::Object(entries)) if !entries.is_empty() => {
                entries
                    .iter()
                    .for_each(|(key, value)| self.walk(&format!("{path}[\"{key}\"]"), *child, owner, value));
            }
            (Shape::Fields(_) | Shape::Named(_), Value::Object(entries)) => {
                let description = shape.description();
                let is_enum = description.as_ref().is_some_and(|child| child.is_enum);
                let name = description.map_or(owner, |child| child.name);
                let entry = |member: &Member| {
                    entries.iter().find(|(key, _)| member.is_named(key)).map(|(_, value)| value)
                };
                for member in shape.members().iter().filter(|child| !is_enum || entry(child).is_some()) {
                    let value = entry(member).unwrap_or(&Value::Null);
                    self.walk(&field(path, member), member.shape, &field(name, member), value);
                }
                if is_enum {
                    self.add(path, shape, owner, false);
                }
            }
            _ => self.add(path, shape, owner, false),
        }
    }
}

fn cases() -> Vec<Case> {
    let mut scenarios: Vec<(&str, Scenario)> =
        library::names().into_iter().map(|name| (name, load(name, &[]).expect(name).scenario)).collect();
    scenarios.sort_by_key(|(_, scenario)| scenario.cluster.nodes);
    let models = Scenario::SHAPE.member("model").expect("a field").shape;
    let mut cases = Cases::default();
    for (name, scenario) in &scenarios {
        (cases.scenario, cases.model) = (name, scenario.model.name());
        let shape = models.member(cases.model).expect("a model").shape;
        let value = serde_json::to_value(&scenario.model).expect("settings are plain data");
        cases.walk(&format!("model.{}", cases.model), shape, cases.model, &value[cases.model]);
    }
    // If no scenario uses a model, substitute it into `solo/restart`.
    for model in models
        .members()
        .iter()
        .filter(|member| scenarios.iter().all(|(_, it)| it.model.name() != member.name))
    {
        for (setting, text) in texts(model.shape, model.name, &mut Vec::new()).1 {
            let case = ("solo/restart", format!("model={}{text}", model.name));
            cases.found.insert((model.name, setting), (false, case));
        }
    }
    cases.found.into_values().map(|(_, case)| case).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn too_many_sentinels_are_refused_with_the_range() {
    let set = "model.Replication.sentinels=4294967295";
    assert!(cases().iter().any(|(_, other)| other == set));
    let error = load("replication/switchover", &[set.into(), "cluster.nodes=4".into()])
        .expect_err("refused")
        .to_string();
    assert!(error.contains("0 to 2, the nodes besides a primary and a replica"), "{error}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn no_extreme_setting_of_a_sample_panics() {
    // Integer counts are the most likely settings to overflow, so besides every tenth case, sample every case with
    // `u32::MAX`.
    let is_sampled = |(index, (_, set)): &(usize, Case)| index % 10 == 0 || set.contains("4294967295");
    let sample: Vec<Case> =
        cases().into_iter().enumerate().filter(is_sampled).map(|(_, case)| case).collect();
    check(&sample, "--max-events 5000");
}

#[test]
#[ignore = "several minutes"]
fn no_extreme_setting_panics_in_a_long_run() {
    check(&cases(), "--max-events 300000");
}
