//! Lists the field paths of a scenario that `--set` and `--vary` accept, with type, value, default and description.
//!
//! Paths come from the fully serialized scenario, so each is a valid override path. Types and descriptions come from
//! the schema. An enum variant that the scenario does not use has no paths until an override selects it
//! (`clients[0].retry.backoff=Exponential(…)`).

use sim_core::types::describe::{Description, Member, Shape};
use sim_core::{Describe as _, Distribution};

use crate::catalog::first_sentence;
use crate::format::error::ScenarioError;
use crate::format::schema::{FILE_SHAPE, Scenario};
use crate::format::short_forms::{self, ShortField};
use crate::format::validated::ValidScenario;
use crate::syntax::write::tree;
use crate::syntax::{Document, Kind, Name, Node, distributions, keyed, nearest, without_aliases};

/// A field of a scenario.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct FieldPath {
    /// Path of the field, as `--set` takes it.
    pub path: String,
    /// Description of the field's type, including its unit.
    #[serde(rename = "type")]
    pub of: String,
    /// The variants of the field's type, or the two truth values.
    #[serde(skip)]
    pub choices: Vec<&'static str>,
    /// The field's value in this scenario.
    pub value: String,
    /// The field's default value, or `None` if it is required.
    pub default: Option<String>,
    /// First sentence of the field's documentation.
    pub about: String,
}

/// Values longer than this many characters are truncated for display.
const VALUE_MAX: usize = 60;

/// Returns a scenario's fields whose paths start with `prefix`, in file order. Computes defaults only if `defaults` is
/// set, because that reparses the scenario once per field.
///
/// # Errors
/// Does not fail in practice, since a loaded scenario always reparses.
pub fn of_scenario(
    loaded: &ValidScenario,
    prefix: &str,
    defaults: bool,
) -> Result<Vec<FieldPath>, ScenarioError> {
    let text = loaded.scenario.to_text();
    let document = Document::parse(&text, &loaded.name, Scenario::SHAPE, &[])?;
    let mut walk = Walk::over(&text);
    walk.field(document.root(), "", Scenario::SHAPE, "", None);
    let mut found: Vec<(FieldPath, Option<ByteRange>)> = walk.found;
    let clients = found.iter().position(|(field, _)| field.path == "clients").unwrap_or(0);
    found.splice(clients..clients, short_fields(loaded).into_iter().map(|field| (field, None)));
    let standard = standard(prefix);
    found.retain(|(field, _)| field.path.starts_with(prefix) || field.path.starts_with(&standard));
    // A topology replaces the link, so an override of it is an error.
    found.retain(|(field, _)| {
        loaded.scenario.network.topology.is_none() || !field.path.starts_with("network.link")
    });
    if defaults {
        for (field, range) in found.iter_mut().filter(|(_, range)| range.is_some()) {
            field.default = range.and_then(|range| default(&text, range, &field.path));
        }
    }
    Ok(found.into_iter().map(|(field, _)| field).collect::<Vec<_>>())
}

/// The paths of a scenario that need more than a [`FieldPath`].
#[derive(Default)]
pub struct Outline {
    /// The fields that hold a distribution.
    pub durations: Vec<(String, Distribution)>,
    /// The groups of fields, and the fields that the scenario's text omits even with its defaults.
    pub(crate) unlisted: Vec<String>,
}

pub fn outline(scenario: &Scenario) -> Outline {
    let text = scenario.to_text();
    let mut walk = Walk::over(&text);
    if let Some(root) = tree(&text) {
        walk.field(&root, "", Scenario::SHAPE, "", None);
    }
    walk.outline
}

/// Returns the fields that exist only in a scenario's short form, with their defaults.
fn short_fields(loaded: &ValidScenario) -> Vec<FieldPath> {
    let walked = |text: &str, path: &str, shape, about| {
        let mut walk = Walk::over(text);
        tree(text).inspect(|root| walk.field(root, path, shape, about, None));
        walk.found.into_iter().map(|(field, _)| field).collect::<Vec<_>>()
    };
    let mut found = Vec::new();
    for ShortField { path, shape, about, text, default } in short_forms::fields(loaded) {
        let defaults = walked(&default, &path, shape, about);
        found.extend(walked(&text, &path, shape, about).into_iter().map(|field| {
            let default = defaults.iter().find(|default| default.path == field.path);
            FieldPath { default: default.map(|default| default.value.clone()), ..field }
        }));
    }
    found
}

/// Returns the fields that any scenario may have, from the schema alone. Covers every model, and enum variants one
/// level deep. Index `[0]` stands for any list item. In each result, `value` is empty, and `default` is an empty string
/// if the field is optional.
#[must_use]
pub fn of_any(prefix: &str) -> Vec<FieldPath> {
    let mut found = Vec::new();
    schema_fields(Scenario::SHAPE, "", &mut Vec::new(), &mut found);
    let standard = standard(prefix);
    found.retain(|field| field.path.starts_with(prefix) || field.path.starts_with(&standard));
    found
}

/// Replaces each alias in a scenario path with the standard name of its field or variant: `faults[0].lasts` becomes
/// `faults[0].duration`.
#[must_use]
pub fn standard(path: &str) -> String {
    without_aliases(path, FILE_SHAPE)
}

/// Maximum nesting depth of the paths listed from the schema alone.
const DEPTH_MAX: usize = 5;

/// Collects the fields of a type into `found`. `inside` lists the enclosing types, so that the walk stops at a
/// recursive type.
fn schema_fields(of: Shape, path: &str, inside: &mut Vec<Description>, found: &mut Vec<FieldPath>) {
    let Some(described) = of.description() else { return };
    if inside.iter().any(|outer| outer.is_same(&described)) || inside.len() > DEPTH_MAX {
        return;
    }
    let listed = |path: String, field: &Member| FieldPath {
        path,
        of: describe_type(field.shape),
        choices: choices(field.shape),
        value: String::new(),
        default: field.is_optional().then(String::new),
        about: first_sentence(field.text),
    };
    inside.push(described.clone());
    for member in described.members.iter() {
        let here =
            joined(path, &format!("{}{}", member.name, if member.shape.is_list() { "[0]" } else { "" }));
        if !described.is_enum {
            found.push(listed(here.clone(), member));
        }
        schema_fields(member.shape, &here, inside, found);
        if let Shape::Fields(fields) = member.shape {
            found.extend(fields.iter().map(|field| listed(joined(&here, field.name), field)));
        }
    }
    inside.pop();
}

/// Returns the scenario's field path that is closest to the unknown `path`.
///
/// # Errors
/// See [`of_scenario`].
pub fn near(loaded: &ValidScenario, path: &str) -> Result<Option<String>, ScenarioError> {
    let all = of_scenario(loaded, "", false)?;
    Ok(nearest(path, all.iter().map(|field| field.path.as_str())).map(str::to_string))
}

/// Byte range of a field's name and value in the scenario text.
type ByteRange = (usize, usize);

struct Walk<'a> {
    text: &'a str,
    found: Vec<(FieldPath, Option<ByteRange>)>,
    outline: Outline,
}

impl Walk<'_> {
    fn over(text: &str) -> Walk<'_> {
        Walk { text, found: Vec::new(), outline: Outline::default() }
    }

    fn add(&mut self, node: &Node, path: &str, of: Shape, about: &str, range: Option<ByteRange>) {
        let value =
            self.text[node.span.start..node.span.end].split_whitespace().collect::<Vec<_>>().join(" ");
        // RON writes a variant named `None` as `r#None` to distinguish it from an absent value. Users can omit the
        // prefix.
        let value = value.replace("r#", "");
        let field = FieldPath {
            path: path.to_string(),
            of: describe_type(of),
            choices: choices(of),
            value: files::shortened(&value, VALUE_MAX - 1),
            default: None,
            about: first_sentence(about),
        };
        self.found.push((field, range));
        self.outline.durations.extend(distributions::read(node, of).map(|found| (path.to_string(), found)));
    }

    /// Lists a syntax node and its descendants.
    fn field(&mut self, node: &Node, path: &str, of: Shape, about: &str, range: Option<ByteRange>) {
        match &node.kind {
            Kind::Tuple(Some(name), items) if name.text == "Some" && items.len() == 1 => {
                let of = if let Shape::Optional(inner) = of { *inner } else { of };
                self.field(&items[0], path, of, about, range);
            }
            Kind::Record(None, fields) => {
                self.outline.unlisted.push(path.to_string());
                self.fields(fields, path, of);
            }
            Kind::Map(entries) => {
                let of = if let Shape::Map([_, value]) = of { *value } else { Shape::NOTHING };
                for (key, value) in entries {
                    let (Kind::Text(key) | Kind::Word(key)) = &key.kind else { continue };
                    self.field(value, &keyed(path, key), of, about, None);
                }
            }
            _ => {
                self.add(node, path, of, about, range);
                self.children(node, path, of.item());
            }
        }
    }

    fn fields(&mut self, fields: &[(Name, Node)], path: &str, of: Shape) {
        for omitted in of.members().iter().filter(|own| fields.iter().all(|(name, _)| name.text != own.name))
        {
            let path = joined(path, omitted.name);
            if let Some(inner) =
                omitted.shape.description().filter(|inner| !inner.is_enum && !omitted.shape.is_list())
            {
                self.outline.unlisted.extend(inner.members.iter().map(|member| joined(&path, member.name)));
            }
            self.outline.unlisted.push(path);
        }
        for (name, value) in fields {
            let (of, about) = member(of, name);
            self.field(value, &joined(path, &name.text), of, about, Some((name.span.start, value.span.end)));
        }
    }

    fn parts(&mut self, parts: &[Node], path: &str, of: Shape, about: &str) {
        for (i, part) in parts.iter().enumerate() {
            let part_shape = if let Shape::Tuple(all) = of { all.get(i).copied() } else { None };
            self.field(part, &format!("{path}[{i}]"), part_shape.unwrap_or(Shape::NOTHING), about, None);
        }
    }

    /// Lists the items of a list or tuple, or the fields of an enum variant.
    fn children(&mut self, node: &Node, path: &str, of: Shape) {
        match &node.kind {
            Kind::List(items) => {
                for (i, item) in items.iter().enumerate() {
                    self.field(item, &format!("{path}[{i}]"), of, "", None);
                }
            }
            Kind::Tuple(None, parts) if parts.len() > 1 => self.parts(parts, path, of, ""),
            Kind::Tuple(Some(name), parts) => {
                let ((of, about), path) = (member(of, name), joined(path, &name.text));
                match parts.as_slice() {
                    [only] => self.field(only, &path, of, about, None),
                    _ => self.parts(parts, &path, of, about),
                }
            }
            // This also covers `Raft(…)`, where the variant wraps a struct whose fields share its parentheses.
            Kind::Record(Some(name), fields) => {
                self.fields(fields, &joined(path, &name.text), member(of, name).0)
            }
            _ => {}
        }
    }
}

/// Returns the shape and documentation of a field or variant.
fn member(of: Shape, name: &Name) -> (Shape, &'static str) {
    of.member(&name.text).map_or((Shape::NOTHING, ""), |member| (member.shape, member.text))
}

fn joined(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_string() } else { format!("{path}.{name}") }
}

fn choices(of: Shape) -> Vec<&'static str> {
    match (of.item(), of.description()) {
        (Shape::Plain("bool", _), _) => vec!["true", "false"],
        (_, Some(described)) if described.is_enum => {
            described.members.iter().map(|member| member.name).collect()
        }
        _ => Vec::new(),
    }
}

/// Describes a type for users, including its units.
fn describe_type(of: Shape) -> String {
    let text = match (of.item(), of.description()) {
        (Shape::Plain(_, words), _) => words.to_string(),
        (_, Some(described)) if described.is_enum => {
            format!("{}: {}", described.name, choices(of).join(" | "))
        }
        (Shape::Tuple([]), _) => "value".to_string(),
        (tuple @ Shape::Tuple(_), _) => format!("({tuple})"),
        (other, _) => other.to_string(),
    };
    if of.is_list() { format!("list of {text}") } else { text }
}

/// Finds a field's default by removing it from the text and reparsing. Returns `None` if the field is required.
fn default(text: &str, (start, end): ByteRange, path: &str) -> Option<String> {
    let after = text[end..].trim_start().strip_prefix(',').unwrap_or(&text[end..]);
    let without = format!("{}{after}", &text[..start]);
    let scenario = crate::format::validated::with_model_size(
        Document::parse(&without, "", Scenario::SHAPE, &[]).ok()?.read().ok()?,
    );
    if scenario.cluster.nodes == 0 {
        return None;
    }
    let full = scenario.to_text();
    let document = Document::parse(&full, "", Scenario::SHAPE, &[]).ok()?;
    let mut walk = Walk::over(&full);
    walk.field(document.root(), "", Scenario::SHAPE, "", None);
    let found = walk.found.into_iter().find(|(field, _)| field.path == path);
    Some(found.map_or_else(|| "none".to_string(), |(field, _)| field.value))
}

#[cfg(test)]
mod tests {
    use super::of_scenario;
    use crate::resolve::load;

    fn fields(scenario: &str, prefix: &str) -> Vec<super::FieldPath> {
        of_scenario(&load(scenario, &[]).expect("sound"), prefix, true).expect("paths")
    }

    #[test]
    fn a_field_has_type_value_default_and_sentence() {
        let found = fields("raft/healthy", "model.Raft.heartbeat");
        let [field] = found.as_slice() else { panic!("{found:?}") };
        assert!(field.of.starts_with("length of time") && !field.about.is_empty(), "{field:?}");
        let nodes = &fields("raft/healthy", "cluster.nodes")[0];
        assert_eq!((nodes.default.as_deref(), nodes.of.as_str()), (None, "whole number from 0"));
        let loss = &fields("raft/healthy", "network.link.loss")[0];
        assert!(loss.default.is_some(), "{loss:?}");
    }

    #[test]
    fn a_type_is_that_of_the_scenario_and_not_its_namesake() {
        let reads = &fields("raft/healthy", "model.Raft.reads")[0];
        assert!(reads.of.contains("ReadIndex"), "{reads:?}");
        let others = &fields("quorum/strict", "model.Quorum.reads")[0];
        assert!(others.of.contains("Repair"), "{others:?}");
        let any: Vec<String> =
            super::of_any("clients[0].retry").into_iter().map(|field| field.path).collect();
        assert!(any.contains(&"clients[0].retry.guards[0]".to_string()), "{any:?}");
        assert!(!any.iter().any(|path| path.contains("budget")), "{any:?}");
    }

    #[test]
    fn a_field_has_the_name_that_files_write() {
        let all: Vec<String> =
            super::of_any("model.Raft.admin").into_iter().map(|field| field.path).collect();
        assert!(all.contains(&"model.Raft.admin[0].do".to_string()), "{all:?}");
    }

    /// Setting any listed path to its current value must succeed and change nothing.
    #[test]
    fn every_listed_path_can_be_set() {
        for name in
            ["raft/healthy", "raft/five-regions", "service/metastable-cache-loss", "contention/backoff-full"]
        {
            let loaded = load(name, &[]).expect("sound");
            let all = of_scenario(&loaded, "", false).expect("paths");
            assert!(all.len() > 20, "{name}");
            assert!(all.iter().all(|field| field.of != "value"), "{name}: a field lacks its type");
            for field in all.iter().filter(|field| !field.value.ends_with('…')) {
                let set = format!("{}={}", field.path, field.value);
                let again = load(name, std::slice::from_ref(&set))
                    .unwrap_or_else(|reason| panic!("{name} {set}: {reason}"));
                assert_eq!(again.hash, loaded.hash, "{name} {set}");
            }
        }
    }
}
