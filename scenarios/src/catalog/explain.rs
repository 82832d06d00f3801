//! `squall explain`: looks up a name among scenarios, models, fields, metrics and all other named things, and describes
//! each match.

use checks::consistency::anomalies;
use checks::query::{CATALOGUE, MAELSTROM_WORKLOADS};
use indexmap::IndexSet;
use sim_core::Describe as _;
use sim_core::policy::custom::decision::Decision;
use sim_core::policy::custom::inputs::INPUTS;
use sim_core::types::describe::{Description, Member};

use super::types::{describe, describe_member, field_line};
use super::vocabulary::explain_vocabulary;
use super::{Item, Kind, glossary, list, mentions, models, normalize, types};
use crate::catalog::field_paths;
use crate::format::schema::{CheckSpec, FILE_SHAPE};
use crate::format::{library, presets};
use crate::syntax::{kind_of, nearest};

/// Describes everything that has the given name: first the glossary's terms, then the things in Squall.
///
/// # Errors
/// If nothing matches, returns similar names as suggestions.
pub fn explain(name: &str) -> Result<String, Vec<String>> {
    let mut sections: Vec<String> = glossary::terms_named(name).iter().map(ToString::to_string).collect();
    sections.extend(super::words::explain(name));
    match explain_thing(name) {
        Ok(text) => sections.push(text),
        Err(near) => {
            // A plain word of the glossary stands in many texts.
            if sections.is_empty()
                || name.contains('_')
                || name.chars().skip(1).any(char::is_uppercase) && name.contains(char::is_lowercase)
            {
                sections.extend(product_setting(name));
            }
            if sections.is_empty() {
                return suggest(name, near);
            }
        }
    }
    let named = mentions::in_names(name);
    if !named.is_empty() {
        sections.push(format!("scenarios: {}", named.join(", ")));
    }
    Ok(sections.join("\n\n"))
}

/// Looks for a product's setting that is no name here: a field or variant that is spelt nearly so or quotes it, or a gap
/// of a preset.
fn product_setting(name: &str) -> Option<String> {
    let quotes = |text: &str| ["`", "=", " ="].iter().any(|end| text.contains(&format!("`{name}{end}")));
    let mut found = IndexSet::new();
    for own in types::types_in(&[FILE_SHAPE]).iter().filter(|own| !types::is_model_enum(own)) {
        let gaps = gaps(own).filter(|gap| quotes(gap));
        found.extend(gaps.map(|gap| format!("not modeled in {}: {gap}", own.name)));
        for member in own.members.iter() {
            let fields = types::variant_fields(member).iter().map(|field| (field, member.name));
            for (meant, owner) in fields.chain([(member, own.name)]) {
                let text = meant.documentation();
                if quotes(&text) || normalize(meant.name) == normalize(name) {
                    found.insert(format!("{} of {owner}: {text}", meant.name));
                }
            }
        }
    }
    (!found.is_empty()).then(|| Vec::from_iter(found).join("\n\n"))
}

/// Returns the items of the list "Not modeled:" in a preset's comment.
fn gaps(preset: &Description) -> impl Iterator<Item = &'static str> {
    let (_, list) = preset.text.split_once("Not modeled:\n").unwrap_or_default();
    list.lines().map_while(|line| line.strip_prefix("- "))
}

/// Handles a name that nothing has. Lists the scenarios and settings that mention it, or else returns the `near` names
/// and the nearest term.
fn suggest(name: &str, mut near: Vec<String>) -> Result<String, Vec<String>> {
    let mut found = mentions::in_scenarios(name);
    // Without a scenario, a word that is close to a name is more likely a typo.
    if near.is_empty() || !found.is_empty() {
        found.extend(mentions::in_settings(name));
    }
    if !found.is_empty() {
        let mut text = format!("Nothing has the name {name}. It is mentioned by{}", lines(&found));
        if !near.is_empty() {
            text = format!("{text}\n\nSimilar names: {}", near.join(", "));
        }
        return Ok(text);
    }
    let is_new = |term: &&str| near.iter().all(|other| normalize(other) != normalize(term));
    let term = glossary::nearest_name(name).filter(is_new);
    near.extend(term.map(str::to_string));
    Err(near)
}

/// Describes the inputs of all custom policies, or those of the setting `name`.
fn policy_inputs(name: &str) -> impl Iterator<Item = String> {
    let is_meant = move |(decisions, inputs): &&(&[Decision], Description)| {
        name == "inputs"
            || name == inputs.name
            || decisions.iter().any(|own| normalize(own.setting()) == normalize(name))
    };
    INPUTS.iter().filter(is_meant).map(|(_, inputs)| describe(inputs))
}

/// Describes the scenarios, models, fields and other things with the given name. Returns similar names if there is none.
fn explain_thing(name: &str) -> Result<String, Vec<String>> {
    // Accept the `model.` prefix that overrides use.
    let name = name.strip_prefix("model.").unwrap_or(name);
    let types = types::types_in(&[FILE_SHAPE]);
    let mut sections: Vec<String> = Vec::new();
    if library::text(name).is_some() {
        let comment = library::comment(name).unwrap_or_default();
        sections.push(format!("scenario {name}\n\n{comment}\n\nsquall run {name}\nsquall show {name}"));
    }
    if library::comparison(name).is_some() {
        let comment = library::comment(name).unwrap_or_default();
        sections.push(format!("comparison {name}\n\n{comment}\n\nsquall compare {name}\nsquall show {name}"));
    }
    let model = models().iter().find(|model| normalize(model.name) == normalize(name));
    let settings =
        model.and_then(|model| model.shape.description()).as_ref().map(describe).unwrap_or_default();
    sections.extend(model.map(|model| format!("model {}: {}\n\n{settings}", model.name, model.summary)));
    sections.extend(explain_from_tables(name));
    let mut typed = at_path(name);
    if name.contains('.') {
        typed.extend(at_path(&format!("model.{name}")));
    }
    let is_path = !typed.is_empty();
    typed.extend(variants_named(&types, name));
    if models().iter().all(|model| model.name != name) {
        typed.extend(types.iter().filter(|item| item.is_named(name)).map(describe));
    }
    // A product may have a setting and a value of the same name, such as `timeout`.
    if typed.is_empty() || !is_path && name.starts_with(char::is_lowercase) {
        typed.splice(0..0, fields_named(&types, name));
    }
    sections.extend(typed);
    sections.extend(policy_inputs(name));
    // Remove duplicates: a type can match both by its name and by a variant's name.
    let mut sections: Vec<String> = sections.into_iter().collect::<IndexSet<String>>().into_iter().collect();
    // A model that can be a service graph's database is also a variant, with the same settings.
    sections.retain(|text| *text != settings);
    if !sections.is_empty() {
        return Ok(sections.join("\n\n"));
    }
    // Stored results name some checks by an alias in lower case.
    let checks = CheckSpec::SHAPE.members();
    if let Some(check) =
        checks.iter().find(|check| check.aliases.iter().any(|alias| normalize(alias) == normalize(name)))
    {
        return explain_thing(check.name);
    }
    if let Some(ty) = types.iter().find(|ty| ty.name != name && normalize(ty.name) == normalize(name)) {
        return explain_thing(ty.name);
    }
    let near = similar_names(name);
    let is_meant = |other: &&str| *other != name && normalize(other) == normalize(name);
    if let Some(meant) = near.iter().map(String::as_str).find(is_meant) {
        return explain_thing(meant);
    }
    anomalies::all_anomalies().map(|(anomaly, _)| anomaly).find(is_meant).map_or(Err(near), explain_thing)
}

/// Describes the matches for `name` among metrics, violations, history models, fault presets and model vocabularies.
fn explain_from_tables(name: &str) -> Vec<String> {
    let mut sections = Vec::new();
    sections.extend(crate::metrics::explain(name));
    if let Some(about) = anomalies::describe_anomaly(name) {
        sections.push(format!("violation \"{name}\": {about}."));
    }
    if let Some((model, about)) =
        CATALOGUE.iter().chain(MAELSTROM_WORKLOADS).find(|(model, _)| *model == name)
    {
        sections.push(format!("history check: {model}\n\n{about}.\n\nsquall check HISTORY --model {model}"));
    }
    if let Some(preset) = presets::find(name) {
        let lines = preset.lines.replace("), (when", "),\n  (when");
        sections.push(format!(
            "fault plan {name}: {}\n\nfaults: [\n  {lines},\n]\n\nsquall run SCENARIO --set faults={name}",
            preset.about
        ));
    }
    sections.extend(explain_vocabulary(name));
    sections
}

/// Formats each item on a separate indented line.
fn lines(items: &[Item]) -> String {
    items.iter().map(|item| format!("\n  {}: {}", item.name, item.about)).collect()
}

/// Describes the scenario field at a dotted path, followed by its type. The path may include variants, list indexes and
/// aliases.
fn at_path(path: &str) -> Vec<String> {
    let mut names = path.split('.').map(|name| name.split('[').next().unwrap_or(name));
    let first = names.next().and_then(|name| FILE_SHAPE.member(name));
    let field = first.and_then(|first| names.try_fold(first, |outer, name| outer.shape.member(name)));
    let Some(field) = field else { return Vec::new() };
    let is_variant = field.name.starts_with(char::is_uppercase);
    let line = if is_variant { describe_member(&field, true) } else { field_line(&standard(path), &field) };
    [line].into_iter().chain(field.shape.description().as_ref().map(describe)).collect()
}

/// Replaces each alias in a path with the standard name. Keeps `[]`, which listings use for any list item.
fn standard(path: &str) -> String {
    if path.contains("[]") {
        return field_paths::standard(&path.replace("[]", "[0]")).replace("[0]", "[]");
    }
    field_paths::standard(path)
}

/// Describes each enum variant with this name and its settings, excluding the enum of models.
fn variants_named(types: &[Description], name: &str) -> Vec<String> {
    let mut sections = Vec::new();
    for item in types.iter().filter(|item| item.is_enum && !types::is_model_enum(item)) {
        for variant in item.members.iter().filter(|variant| variant.is_named(name)) {
            let kind = kind_of(item.name);
            sections.push(format!("{kind}{} {}", types::model_suffix(item), describe_member(variant, true)));
            let held = variant.shape.description().filter(|held| !held.is_enum);
            sections.extend(
                held.and_then(|held| types.iter().find(|own| types::is_one_type(own, &held))).map(describe),
            );
        }
    }
    sections
}

/// Describes each field with this name, followed by the fields' types.
fn fields_named(types: &[Description], name: &str) -> Vec<String> {
    let (mut sections, mut held) = (Vec::new(), Vec::new());
    for item in types.iter().filter(|item| !item.is_enum) {
        for field in item.members.iter().filter(|field| is_spelt(field, name)) {
            sections.push(field_line(&format!("{} of {}", field.name, item.name), field));
            held.extend(field.shape.description().as_ref().map(describe));
        }
    }
    for variant in types.iter().flat_map(|item| item.members.iter()) {
        let item = types::variant_fields(variant).iter().filter(|field| is_spelt(field, name));
        sections.extend(item.map(|field| field_line(&format!("{} of {}", field.name, variant.name), field)));
    }
    sections.extend(held);
    sections
}

/// Returns whether `name` is the field's name, or a product's spelling of it. Such a spelling differs only in case and
/// punctuation (`maxSurge`), or stands in the field's documentation (`periodSeconds`).
fn is_spelt(field: &Member, name: &str) -> bool {
    let quoted = format!("`{name}`");
    let is_foreign = name.contains(['.', '-', ' ']) || name.chars().skip(1).any(char::is_uppercase);
    if !is_foreign || name.starts_with(char::is_uppercase) && !name.contains(['.', '-']) {
        return field.is_named(name) || field.text.starts_with(&quoted);
    }
    let mut names = field.aliases.iter().chain([&field.name]);
    names.any(|own| normalize(own) == normalize(name)) || field.text.contains(&quoted)
}

/// Returns names similar to `name`, closest first.
fn similar_names(name: &str) -> Vec<String> {
    let mut names: Vec<String> = Kind::ALL.into_iter().flat_map(list).map(|item| item.name).collect();
    let last = |path: &str| path.rsplit('.').next().unwrap_or(path).to_string();
    let mut found: Vec<String> = names.iter().filter(|other| last(other) == name).cloned().collect();
    while found.len() < 5 {
        let Some(best) = nearest(name, names.iter().map(String::as_str)).map(str::to_string) else { break };
        names.retain(|other| *other != best);
        found.push(best);
    }
    found
}
