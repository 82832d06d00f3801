//! The fields of one scenario by path: what `--set` and `--vary` can reach, with type, value, default and description.
//!
//! The paths are read off the scenario as it is written out in full, so each is one that an override takes; types and
//! descriptions come from the types. A variant that the scenario does not use has no paths; naming it
//! (`clients[0].retry.backoff=Exponential(…)`) brings them in.

use sim_core::describe::{Describe as _, Description, Member, Shape};
use sim_core::lists::CollectVec as _;

use crate::catalogue::first_sentence;
use crate::error::ScenarioError;
use crate::load::Loaded;
use crate::schema::Scenario;
use crate::text::{Document, Kind, Name, Node, nearest, standard_path};

/// A field of a scenario.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct FieldPath {
    /// Its path, as `--set` takes it.
    pub path: String,
    /// What may stand there, with its unit, in words.
    #[serde(rename = "type")]
    pub of: String,
    /// What stands there in this scenario.
    pub value: String,
    /// What stands there if it is left out; absent if it must not be.
    pub default: Option<String>,
    /// What it is.
    pub about: String,
}

/// A longer value is shown as its beginning.
const VALUE_MAX: usize = 60;

/// All fields of a scenario whose paths begin so, in the file's order. Defaults are looked up only where `defaults` is
/// set; that takes a reading of the scenario a field.
///
/// # Errors
/// None for a scenario that has been loaded; the reading is the same.
pub fn of_scenario(loaded: &Loaded, prefix: &str, defaults: bool) -> Result<Vec<FieldPath>, ScenarioError> {
    let text = loaded.scenario.to_text();
    let document = Document::parse(&text, &loaded.name, Scenario::SHAPE, &[])?;
    let mut walk = Walk { text: &text, found: Vec::new() };
    walk.field(document.root(), "", Scenario::SHAPE, "", None);
    let mut found: Vec<(FieldPath, Option<Cut>)> = walk.found;
    let standard = standard(prefix);
    found.retain(|(field, _)| field.path.starts_with(prefix) || field.path.starts_with(&standard));
    if defaults {
        for (field, cut) in &mut found {
            field.default = cut.and_then(|cut| default(&text, cut, &field.path));
        }
    }
    Ok(found.into_iter().map(|(field, _)| field).collect_vec())
}

/// The fields that any scenario may have, from the types alone: those of every model, and of the variants one step deep.
/// A list's first item stands for all. The value is empty; the default is empty where a field may be left out.
#[must_use]
pub fn of_any(prefix: &str) -> Vec<FieldPath> {
    let mut found = Vec::new();
    generic(Scenario::SHAPE, "", &mut Vec::new(), &mut found);
    let standard = standard(prefix);
    found.retain(|field| field.path.starts_with(prefix) || field.path.starts_with(&standard));
    found
}

/// A path of a scenario with the standard name of each field and variant: `faults[0].duration` for `faults[0].lasts`.
#[must_use]
pub fn standard(path: &str) -> String {
    standard_path(path, None, Scenario::SHAPE)
}

/// Deeper than this no path is listed without a scenario.
const DEPTH_MAX: usize = 5;

/// The fields of a type; `inside` are the types it lies in, so that one within itself ends.
fn generic(of: Shape, path: &str, inside: &mut Vec<Description>, found: &mut Vec<FieldPath>) {
    let Some(own) = of.description() else { return };
    if inside.iter().any(|outer| outer.is_same(&own)) || inside.len() > DEPTH_MAX {
        return;
    }
    let listed = |path: String, field: &Member| FieldPath {
        path,
        of: words(field.shape),
        value: String::new(),
        default: field.is_optional().then(String::new),
        about: first_sentence(field.text),
    };
    inside.push(own.clone());
    for member in own.members.iter() {
        let here =
            joined(path, &format!("{}{}", member.name, if member.shape.is_list() { "[0]" } else { "" }));
        if !own.is_enum {
            found.push(listed(here.clone(), member));
        }
        generic(member.shape, &here, inside, found);
        if let Shape::Fields(fields) = member.shape {
            found.extend(fields.iter().map(|field| listed(joined(&here, field.name), field)));
        }
    }
    inside.pop();
}

/// The field of a scenario whose path is nearest to one that it has not.
///
/// # Errors
/// As [`of_scenario`].
pub fn near(loaded: &Loaded, path: &str) -> Result<Option<String>, ScenarioError> {
    let all = of_scenario(loaded, "", false)?;
    Ok(nearest(path, all.iter().map(|field| field.path.as_str())).map(str::to_string))
}

/// Where a field stands in the text, name and value.
type Cut = (usize, usize);

struct Walk<'a> {
    text: &'a str,
    found: Vec<(FieldPath, Option<Cut>)>,
}

impl Walk<'_> {
    fn add(&mut self, node: &Node, path: &str, of: Shape, about: &str, cut: Option<Cut>) {
        let value = self.text[node.place.start..node.place.end].split_whitespace().collect_vec().join(" ");
        // A variant called `None` is written so that RON does not take it for an absent value; a file need not.
        let value = value.replace("r#", "");
        let field = FieldPath {
            path: path.to_string(),
            of: words(of),
            value: shortened(&value),
            default: None,
            about: first_sentence(about),
        };
        self.found.push((field, cut));
    }

    /// Lists a node and what is in it.
    fn field(&mut self, node: &Node, path: &str, of: Shape, about: &str, cut: Option<Cut>) {
        match &node.kind {
            Kind::Tuple(Some(name), items) if name.text == "Some" && items.len() == 1 => {
                let of = if let Shape::Optional(inner) = of { *inner } else { of };
                self.field(&items[0], path, of, about, cut);
            }
            Kind::Record(None, fields) => self.fields(fields, path, of),
            Kind::Map(entries) => {
                let of = if let Shape::Map([_, value]) = of { *value } else { Shape::NOTHING };
                for (key, value) in entries {
                    let (Kind::Text(key) | Kind::Word(key)) = &key.kind else { continue };
                    self.field(value, &keyed(path, key), of, about, None);
                }
            }
            _ => {
                self.add(node, path, of, about, cut);
                self.inside(node, path, of.item());
            }
        }
    }

    fn fields(&mut self, fields: &[(Name, Node)], path: &str, of: Shape) {
        for (name, value) in fields {
            let (of, about) = member(of, name);
            self.field(
                value,
                &joined(path, &name.text),
                of,
                about,
                Some((name.place.start, value.place.end)),
            );
        }
    }

    fn parts(&mut self, parts: &[Node], path: &str, of: Shape, about: &str) {
        for (i, part) in parts.iter().enumerate() {
            let own = if let Shape::Tuple(all) = of { all.get(i).copied() } else { None };
            self.field(part, &format!("{path}[{i}]"), own.unwrap_or(Shape::NOTHING), about, None);
        }
    }

    /// What lies in a list or behind a variant's name.
    fn inside(&mut self, node: &Node, path: &str, of: Shape) {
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
            // `Raft(…)` too: the variant holds a struct, whose fields stand in the same brackets.
            Kind::Record(Some(name), fields) => {
                self.fields(fields, &joined(path, &name.text), member(of, name).0)
            }
            _ => {}
        }
    }
}

/// The shape and the comment of a field or a variant.
fn member(of: Shape, name: &Name) -> (Shape, &'static str) {
    of.member(&name.text).map_or((Shape::NOTHING, ""), |member| (member.shape, member.text))
}

fn joined(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_string() } else { format!("{path}.{name}") }
}

fn keyed(path: &str, key: &str) -> String {
    let plain = !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_' || c == '-');
    if plain && !key.starts_with(|c: char| c.is_ascii_digit()) {
        joined(path, key)
    } else {
        format!("{path}[\"{key}\"]")
    }
}

fn shortened(value: &str) -> String {
    if value.chars().count() <= VALUE_MAX {
        return value.to_string();
    }
    format!("{}…", value.chars().take(VALUE_MAX - 1).collect::<String>())
}

/// A type in words, with its units.
fn words(of: Shape) -> String {
    let text = match (of.item(), of.description()) {
        (Shape::Plain(_, words), _) => words.to_string(),
        (_, Some(own)) if own.is_enum => {
            let names: Vec<&str> = own.members.iter().map(|member| member.name).collect_vec();
            format!("{}: {}", own.name, names.join(" | "))
        }
        (Shape::Tuple([]), _) => "value".to_string(),
        (tuple @ Shape::Tuple(_), _) => format!("({tuple})"),
        (other, _) => other.to_string(),
    };
    if of.is_list() { format!("list of {text}") } else { text }
}

/// What the field is if its text is cut out; `None` if it cannot be.
fn default(text: &str, (start, end): Cut, path: &str) -> Option<String> {
    let after = text[end..].trim_start().strip_prefix(',').unwrap_or(&text[end..]);
    let without = format!("{}{after}", &text[..start]);
    let scenario = crate::load::sized(Document::parse(&without, "", Scenario::SHAPE, &[]).ok()?.read().ok()?);
    if scenario.cluster.nodes == 0 {
        return None;
    }
    let full = scenario.to_text();
    let document = Document::parse(&full, "", Scenario::SHAPE, &[]).ok()?;
    let mut walk = Walk { text: &full, found: Vec::new() };
    walk.field(document.root(), "", Scenario::SHAPE, "", None);
    let found = walk.found.into_iter().find(|(field, _)| field.path == path);
    Some(found.map_or_else(|| "none".to_string(), |(field, _)| field.value))
}

#[cfg(test)]
mod tests {
    use super::of_scenario;
    use crate::open::load;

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

    /// Every path that is listed can be set: to the value it has, which changes nothing.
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
                    .unwrap_or_else(|why| panic!("{name} {set}: {why}"));
                assert_eq!(again.hash, loaded.hash, "{name} {set}");
            }
        }
    }
}
