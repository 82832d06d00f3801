//! Everything that can be named, with what there is to say about it: for `list` and `explain`.
//!
//! The single source is elsewhere for each kind: the comments of the types for fields, faults and checks, the opening
//! comments of the library's files, the metrics' own table. Deliberately absent: a second description of anything.

pub(crate) mod source;
mod spoken;
#[cfg(test)]
mod tests;

use checks::foreign::CATALOGUE;
use checks::{anomalies, metrics};
use models::model::Words;
use sim_core::sorted::SortedSet;

use self::source::{Member, TypeDoc, inner, plain, types_of};
use self::spoken::said_by_nodes;
use crate::library;
use crate::opening::Opening;
use crate::presets::{self, PRESETS};
use crate::schema::registry::{self, Entry};
use crate::text::nearest;

/// A thing with a name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    /// The name.
    pub name: String,
    /// A sentence.
    pub about: String,
}

/// The kinds of things there are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Models.
    Models,
    /// Faults.
    Faults,
    /// Checks: those of a scenario, then those of a history.
    Checks,
    /// Scenarios of the library.
    Scenarios,
    /// Comparisons of the library.
    Comparisons,
    /// Metrics.
    Metrics,
    /// Fields of a scenario file.
    Fields,
}

impl Kind {
    /// All kinds, in the order of a listing.
    pub const ALL: [Kind; 7] = [
        Kind::Scenarios,
        Kind::Comparisons,
        Kind::Models,
        Kind::Faults,
        Kind::Checks,
        Kind::Metrics,
        Kind::Fields,
    ];

    /// The word for it on the command line.
    #[must_use]
    pub fn word(self) -> &'static str {
        match self {
            Kind::Models => "models",
            Kind::Faults => "faults",
            Kind::Checks => "checks",
            Kind::Scenarios => "scenarios",
            Kind::Comparisons => "comparisons",
            Kind::Metrics => "metrics",
            Kind::Fields => "fields",
        }
    }
}

/// The file that declares a scenario. The types in it are declared in files of the engine and of the models.
const SCHEMA: (&str, &str) = ("scenarios/src/schema.rs", include_str!("../schema.rs"));

pub(crate) fn all_types() -> Vec<TypeDoc> {
    let own: Vec<Entry> = models().iter().chain(own_checks()).copied().collect();
    let specs = [as_enum("ModelSpec", "The model", models()), as_enum(OWN_CHECKS, "The check", own_checks())];
    let paths: Vec<String> = own.iter().map(source_path).collect();
    let sources = [SCHEMA].into_iter().chain(models::SOURCES.iter().chain(sim_core::SOURCES).copied());
    let sources = sources.chain(specs.iter().map(|spec| (SCHEMA.0, spec.as_str())));
    let mut types = types_of(
        &sources
            .chain(paths.iter().zip(&own).map(|(path, entry)| (path.as_str(), entry.source)))
            .collect::<Vec<_>>(),
    );
    // The checks of other crates stand among the built-in ones, in the place of the variant that holds them.
    let own = types.iter().position(|t| t.name == OWN_CHECKS).map(|place| types.remove(place).members);
    if let Some(checks) = types.iter_mut().find(|t| t.name == "CheckSpec") {
        checks.members.retain(|member| member.of != "OwnCheck");
        checks.members.extend(own.unwrap_or_default());
    }
    types
}

/// A name that no type has.
const OWN_CHECKS: &str = "checks of other crates";

fn models() -> &'static [Entry] {
    &registry::models().entries
}

fn own_checks() -> &'static [Entry] {
    &registry::own_checks().entries
}

/// Entries of the registry as an enum's source, which is how files write them.
fn as_enum(name: &str, what: &str, entries: &[Entry]) -> String {
    let variant = |entry: &Entry| {
        let (first, rest) = entry.summary.split_at(entry.summary.chars().next().map_or(0, char::len_utf8));
        format!("    /// {}{rest}.\n    {}({}),\n", first.to_uppercase(), entry.name, settings(entry))
    };
    let variants: String = entries.iter().map(variant).collect();
    format!("/// {what} and its settings.\npub enum {name} {{\n{variants}}}\n")
}

/// The name of the type of an entry's settings.
fn settings(entry: &Entry) -> &'static str {
    entry.settings.rsplit("::").next().unwrap_or(entry.name)
}

/// About where the source of an entry's settings lies: `models::raft::config::Raft` in `models/src/raft/config.rs`.
fn source_path(entry: &Entry) -> String {
    let module = entry.settings.rsplit_once("::").map_or("", |(module, _)| module);
    let (package, rest) = module.split_once("::").unwrap_or((module, "lib"));
    format!("{package}/src/{}.rs", rest.replace("::", "/"))
}

fn item(name: impl Into<String>, about: impl Into<String>) -> Item {
    Item { name: name.into(), about: about.into() }
}

/// The first sentence of a text.
pub(crate) fn first_sentence(text: &str) -> String {
    text.split_once(". ").map_or(text, |(first, _)| first).trim_end_matches('.').to_string()
}

/// All things of a kind, each with a sentence.
#[must_use]
pub fn list(kind: Kind) -> Vec<Item> {
    match kind {
        Kind::Models => models().iter().map(|model| item(model.name, model.summary)).collect(),
        Kind::Faults => {
            let named = PRESETS.iter().map(|preset| item(preset.name, format!("a plan: {}", preset.about)));
            variants("Fault").into_iter().chain(named).collect()
        }
        Kind::Checks => {
            let asked = |(name, about): &(&str, &str)| item(*name, format!("check --model: {about}"));
            variants("CheckSpec").into_iter().chain(CATALOGUE.iter().map(asked)).collect()
        }
        Kind::Scenarios => {
            let about = |name: &str| library::about(name).unwrap_or_default();
            library::names().into_iter().map(|name| item(name, about(name))).collect()
        }
        Kind::Comparisons => {
            let about = |name: &str| library::about(name).unwrap_or_default();
            library::comparisons().into_iter().map(|name| item(name, about(name))).collect()
        }
        Kind::Metrics => metrics::all().map(|metric| item(metric.name, metric.text)).collect(),
        Kind::Fields => {
            let types = all_types();
            let mut found = Vec::new();
            fields(&types, "Scenario", "", &mut found);
            found.into_iter().map(|(path, member)| item(path, first_sentence(&member.doc))).collect()
        }
    }
}

fn variants(of: &str) -> Vec<Item> {
    let members = all_types().into_iter().find(|t| t.name == of).map(|t| t.members).unwrap_or_default();
    members.into_iter().map(|member| item(member.name, first_sentence(&member.doc))).collect()
}

/// The fields of a struct and of the structs in it, by path.
fn fields(types: &[TypeDoc], of: &str, path: &str, found: &mut Vec<(String, Member)>) {
    // A type within itself would go on for ever; no scenario type is that deep.
    if path.matches('.').count() > 6 {
        return;
    }
    let Some(structure) = types.iter().find(|t| t.name == of && !t.is_enum) else { return };
    for member in &structure.members {
        let (name, several) = inner(&member.of);
        let here = format!("{path}{}{}", member.name, if several { "[]" } else { "" });
        found.push((here.clone(), member.clone()));
        fields(types, name, &format!("{here}."), found);
    }
}

/// The roles, marks and kinds of messages of each model that names them.
pub fn words() -> impl Iterator<Item = (&'static str, Words)> {
    models().iter().filter_map(|model| Some((model.name, model.words?)))
}

/// What there is to say about a thing, of whatever kind.
///
/// # Errors
/// The names nearest to it, if there is none of that name.
pub fn explain(name: &str) -> Result<String, Vec<String>> {
    // As overrides write a model's path.
    let name = name.strip_prefix("model.").unwrap_or(name);
    let types = all_types();
    let mut said: Vec<String> = Vec::new();
    if library::text(name).is_some() {
        let comment = library::comment(name).unwrap_or_default();
        said.push(format!("scenario {name}\n\n{comment}\n\nsquall run {name}\nsquall show {name}"));
    }
    if library::comparison(name).is_some() {
        let comment = library::comment(name).unwrap_or_default();
        said.push(format!("comparison {name}\n\n{comment}\n\nsquall compare {name}\nsquall show {name}"));
    }
    for model in models().iter().filter(|model| model.name.eq_ignore_ascii_case(name)) {
        // From its own source: other models may have a type of the same name.
        let own = source::types(model.source);
        let settings = own.iter().find(|t| t.name == settings(model)).map(describe);
        said.push(format!("model {}: {}\n\n{}", model.name, model.summary, settings.unwrap_or_default()));
    }
    said.extend(listed(name));
    said.extend(setting(&types, name));
    let mut paths = Vec::new();
    fields(&types, "Scenario", "", &mut paths);
    let bare = |path: &str| path.replace("[]", "");
    for (path, member) in paths.iter().filter(|(path, _)| bare(path) == bare(name)) {
        let optional = if member.optional { "may be left out" } else { "required" };
        said.push(format!("field {path} ({}, {optional}): {}", bare_type(&member.of), member.doc));
        said.extend(types.iter().find(|t| t.name == inner(&member.of).0).map(describe));
    }
    // Models have been explained above.
    let mut is_variant = false;
    for t in types.iter().filter(|t| t.is_enum && t.name != "ModelSpec") {
        for member in t.members.iter().filter(|member| member.name == name) {
            let kind = plain(&t.name).trim_end_matches("Spec").to_lowercase();
            said.push(format!("{kind} {}", describe_member(member)));
            // Its settings; a type of its own name is what it keeps while it runs.
            let settings = types.iter().find(|t| !t.is_enum && t.name == inner(&member.of).0);
            is_variant |= settings.is_some();
            said.extend(settings.map(describe));
        }
    }
    if !is_variant && !models().iter().any(|model| model.name == name) {
        said.extend(types.iter().filter(|t| plain(&t.name) == name).map(describe));
    }
    if said.is_empty() {
        let of_models = models().iter().flat_map(|model| source::types(model.source));
        said = fields_called(&types.iter().cloned().chain(of_models).collect::<Vec<_>>(), name);
    }
    if !said.is_empty() {
        return Ok(said.join("\n\n"));
    }
    let (near, mentioning) = (near(name), mentioning(&types, name));
    if let Some(meant) = near.iter().find(|own| *own != name && letters(own) == letters(name)) {
        return explain(meant);
    }
    if !near.is_empty() || mentioning.is_empty() {
        return Err(near);
    }
    Ok(format!("Nothing has the name {name}. It is mentioned by{}", lines(&mentioning)))
}

/// What the lists of metrics, violations, models of histories and fault plans say of a name.
fn listed(name: &str) -> Vec<String> {
    let mut said = Vec::new();
    if let Some(metric) = metrics::about(name) {
        said.push(format!("metric {}: {}", metric.name, metric.text));
    }
    if let Some(about) = anomalies::about(name) {
        said.push(format!("violation \"{name}\": {about}."));
    }
    if let Some((model, about)) = CATALOGUE.iter().find(|(model, _)| *model == name) {
        said.push(format!(
            "what a history can be asked: {model}\n\n{about}.\n\nsquall check HISTORY --model {model}"
        ));
    }
    if let Some(preset) = presets::find(name) {
        let lines = preset.lines.replace("), (when", "),\n  (when");
        said.push(format!(
            "fault plan {name}: {}\n\nfaults: [\n  {lines},\n]\n\nsquall run SCENARIO --set faults={name}",
            preset.about
        ));
    }
    said.extend(said_by_nodes(name));
    said
}

/// A line for each item.
fn lines(items: &[Item]) -> String {
    items.iter().map(|item| format!("\n  {}: {}", item.name, item.about)).collect()
}

/// A name without what differs in verdicts, which have small letters and spaces: `read your writes`.
fn letters(name: &str) -> String {
    name.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "")
}

/// The fields of this name in all types, then the types that they hold.
fn fields_called(types: &[TypeDoc], name: &str) -> Vec<String> {
    let is_it = |member: &&Member| member.name == name && !member.doc.is_empty();
    let holds = |t: &TypeDoc| t.members.iter().find(is_it).cloned();
    let found: Vec<(&TypeDoc, Member)> =
        types.iter().filter(|t| !t.is_enum).filter_map(|t| Some((t, holds(t)?))).collect();
    let line = |(of, member): &(&TypeDoc, Member)| {
        let optional = if member.optional { "may be left out" } else { "required" };
        format!("field {name} of {} ({}, {optional}): {}", plain(&of.name), bare_type(&member.of), member.doc)
    };
    let held = |t: &&TypeDoc| found.iter().any(|(_, member)| inner(&member.of).0 == t.name);
    let said = found.iter().map(line).chain(types.iter().filter(held).map(describe));
    // A type may be declared in a source that two lists have.
    said.collect::<indexmap::IndexSet<String>>().into_iter().collect()
}

/// What mentions a word, such as the name of a product: types, their variants and scenarios, each with the sentence.
fn mentioning(types: &[TypeDoc], word: &str) -> Vec<Item> {
    let word = word.to_lowercase();
    let has_word = |sentence: &str| {
        let text = sentence.to_lowercase();
        text.split(|c: char| !c.is_alphanumeric()).any(|own| own == word)
    };
    let found = |name: &str, text: &str| {
        let sentence = text.split_inclusive(". ").find(|sentence| has_word(sentence))?;
        Some(item(name, sentence.split_whitespace().collect::<Vec<_>>().join(" ")))
    };
    let mut all: Vec<Item> = Vec::new();
    for t in types.iter().filter(|t| t.name != "ModelSpec") {
        all.extend(found(plain(&t.name), &t.doc));
        let named =
            |member: &Member| if t.is_enum { member.name.clone() } else { plain(&t.name).to_string() };
        for member in &t.members {
            all.extend(found(&named(member), &member.doc));
            all.extend(member.members.iter().filter_map(|inner| found(&named(member), &inner.doc)));
        }
    }
    for name in library::names() {
        all.extend(Opening::of_library(name).story.iter().filter_map(|paragraph| found(name, paragraph)));
    }
    let mut named = SortedSet::new();
    all.retain(|item| named.insert(item.name.clone()));
    all
}

/// A setting of a model, by its path: `Rumor.interest`, `model.Rumor.interest`.
fn setting(types: &[TypeDoc], path: &str) -> Option<String> {
    let (variant, field) = path.strip_prefix("model.").unwrap_or(path).split_once('.')?;
    let model = registry::models().find(variant)?;
    // Its own types first: other models may have some of the same names.
    let own: Vec<TypeDoc> = source::types(model.source).into_iter().chain(types.iter().cloned()).collect();
    let mut paths = Vec::new();
    fields(&own, settings(model), "", &mut paths);
    let (_, member) = paths.iter().find(|(own, _)| own.replace("[]", "") == field)?;
    let optional = if member.optional { "may be left out" } else { "required" };
    let text = format!("field model.{variant}.{field} ({}, {optional}): {}", member.of, member.doc);
    let of = own.iter().find(|t| t.name == inner(&member.of).0).map(describe);
    Some(of.map_or_else(|| text.clone(), |of| format!("{text}\n\n{of}")))
}

/// A type: its comment and its members.
fn describe(t: &TypeDoc) -> String {
    let mut text = format!("{}: {}", plain(&t.name), t.doc);
    for member in &t.members {
        text.push_str(&format!("\n  {}", describe_member(member).replace('\n', "\n  ")));
    }
    text
}

/// A type as the source has it, twins or not.
fn bare_type(of: &str) -> String {
    let mut parts = of.split('@');
    let first = parts.next().unwrap_or_default().to_string();
    parts.fold(first, |text, part| text + part.trim_start_matches(|c: char| c.is_ascii_digit()))
}

fn describe_member(member: &Member) -> String {
    let is_variant = member.name.starts_with(char::is_uppercase);
    let of = match (is_variant, member.of.is_empty()) {
        (true, true) => String::new(),
        (true, false) => format!("({})", bare_type(&member.of)),
        (false, _) => format!(": {}", bare_type(&member.of)),
    };
    let mut text = format!("{}{of} — {}", member.name, member.doc);
    for inner in &member.members {
        text.push_str(&format!("\n  {}", describe_member(inner)));
    }
    text
}

/// The names like this one, nearest first.
fn near(name: &str) -> Vec<String> {
    let mut names: Vec<String> = Kind::ALL.into_iter().flat_map(list).map(|item| item.name).collect();
    let last = |path: &str| path.rsplit('.').next().unwrap_or(path).to_string();
    let mut found: Vec<String> = names.iter().filter(|own| last(own) == name).cloned().collect();
    while found.len() < 5 {
        let Some(best) = nearest(name, names.iter().map(String::as_str)).map(str::to_string) else { break };
        names.retain(|own| *own != best);
        found.push(best);
    }
    found
}
