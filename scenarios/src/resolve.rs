//! Resolves a name or path to a scenario from the library, a file, a capsule or a link.

use std::path::Path;

use sim_core::types::describe::Shape;

use crate::campaigns::manifest::RUN_MANIFEST;
use crate::catalog::{short_names, typed_overrides};
use crate::format::build_id::program;
use crate::format::capsule::{CAPSULE, Capsule};
use crate::format::error::ScenarioError;
use crate::format::escape::file_argument;
use crate::format::schema::registry;
use crate::format::validated::ValidScenario;
use crate::format::{input, library};
use crate::synonyms;
use crate::syntax::{Document, Kind, Node, letters};
use crate::teaching::Link;

/// Returns the scenario names in a comparison file, or `None` if `text` is not a comparison. Unparsable text also gives
/// `None`, so that the scenario loader reports the error.
pub fn compared_scenarios(text: &str, origin: &str) -> Option<Vec<String>> {
    let document = Document::parse(text, origin, Shape::NOTHING, &[]).ok()?;
    let mut names: Vec<String> = Vec::new();
    if let Kind::List(policies) = &document.root().field("candidates")?.kind {
        for policy in policies {
            if let Some(name) = policy.field("scenario").and_then(Node::as_text)
                && names.iter().all(|known| known != name)
            {
                names.push(name.to_string());
            }
        }
    }
    Some(names)
}

/// Builds the error for a comparison given where a scenario is required.
fn not_a_scenario(name: &str, scenarios: &[String]) -> ScenarioError {
    let compared =
        if scenarios.is_empty() { String::new() } else { format!("; it compares {}", scenarios.join(", ")) };
    ScenarioError::Comparison(format!(
        "{name} is a comparison, not a scenario: `squall compare {name}`{compared}"
    ))
}

/// Loads a capsule's scenario with overrides, keeping the capsule's seed.
fn from_capsule(name: &str, capsule: &Capsule, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
    let scenario =
        ValidScenario::stored(name, &capsule.loaded.text, overrides)?.into_change_of(&capsule.loaded)?;
    let saved_failure = capsule.loaded.saved_failure.clone();
    let own = capsule.loaded.notes.iter().filter(|note| !scenario.notes.contains(note));
    let notes = own.chain(&scenario.notes).cloned().collect();
    Ok(ValidScenario { seed: Some(capsule.seed), is_capsule: true, saved_failure, notes, ..scenario })
}

/// Returns the error message for a directory given in place of a scenario.
fn directory_message(name: &str) -> String {
    let has_run = [CAPSULE, RUN_MANIFEST].iter().any(|file| Path::new(name).join(file).exists());
    let hint = if has_run {
        format!("it has finished runs: {} replay {}", program(), file_argument(name))
    } else {
        "name a scenario file in it".into()
    };
    format!("{name} is a directory; {hint}")
}

/// Returns an error message if the file looks like a history or a CSV table and not a scenario.
fn wrong_type_message(name: &str, text: &str) -> Option<String> {
    let file = file_argument(name);
    let start = text.trim_start();
    if ["{:", "[{:", ";; squall-history", "{\"squall-history", "{\"process", "{\"type"]
        .iter()
        .any(|mark| start.starts_with(mark))
    {
        return Some(format!("{name} is a history, not a scenario: {} check {file}", program()));
    }
    let is_table = Path::new(name).extension().is_some_and(|ending| ending == "csv" || ending == "tsv");
    is_table.then(|| format!("{name} is a table, not a scenario; a scenario reads arrivals from it with load: ReplayCsv({name:?})"))
}

/// Loads one run from a multi-run file: `failover.capsules:2` is the second. Returns `None` if `name` does not refer to
/// such a file.
fn nth_capsule(name: &str) -> Option<Result<Capsule, ScenarioError>> {
    let (path, number) = name.rsplit_once(':')?;
    let number = number.parse().ok()?;
    let is_capsules_file = path.ends_with(".capsules");
    let text =
        files::read(Path::new(path)).ok().filter(|text| is_capsules_file || Capsule::is_capsule(text))?;
    Some(Capsule::nth(&text, path, number))
}

/// Returns the name and the text of a model's healthy scenario: the library's, or else one with default settings and clients.
fn of_model(name: &str) -> Option<(&'static str, String)> {
    let name =
        letters(name.strip_suffix(library::HEALTHY).and_then(|name| name.strip_suffix('/')).unwrap_or(name));
    let models = || registry::models().entries.iter().filter(|model| !model.is_of_programs);
    let named = |name: &str| models().find(|model| letters(model.name) == name);
    let model = named(&name).or_else(|| synonyms::MODELS.meanings_of(&name).find_map(named))?;
    let rest = r#"nodes: 3, load: "100/s", duration: "10s", drain: "2s", checks: [Invariants]"#;
    let own = library::healthy(model.name).and_then(|name| Some((name, library::text(name)?.into())));
    Some(own.unwrap_or_else(|| (model.name, format!("(model: {}(), {rest})", model.name))))
}

/// Loads and validates a scenario, given its library name, a model's name, the path of a scenario or capsule file, or a link
/// from the player. A file is RON, YAML or JSON, and `-` is standard input. Applies `name=value` overrides, as users type them.
///
/// # Errors
/// The scenario is missing, unreadable or invalid.
pub fn load(name_or_path: &str, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
    with_typed(overrides, &|overrides| load_with_paths(name_or_path, overrides))
}

/// Loads a scenario with overrides as a user types them. `load` takes only full paths.
///
/// # Errors
/// Those of `load`, and an unknown or ambiguous name.
pub fn with_typed(
    overrides: &[String],
    load: &dyn Fn(&[String]) -> Result<ValidScenario, ScenarioError>,
) -> Result<ValidScenario, ScenarioError> {
    let expanded = |written| {
        let expanded = typed_overrides::expand(written, overrides)?;
        Ok(ValidScenario { readings: expanded.readings, ..load(&expanded.overrides)? })
    };
    let error = match load(overrides) {
        Err(error) if !overrides.is_empty() => error,
        // Results print `faults+=LINE` as `--fault LINE`, so both must give one run.
        Ok(loaded) if typed_overrides::longer_run(&loaded.scenario, overrides).is_some() => {
            return expanded(load(&[])?);
        }
        result => return result,
    };
    let is_repaired = || (1..overrides.len()).any(|count| load(&overrides[..count]).is_ok());
    let written = match load(&[]) {
        Ok(written) => written,
        // Only a valid scenario gives a short name its meaning.
        Err(own) if short_names::may_cause(&error, overrides) && !is_repaired() => return Err(own),
        Err(_) => return Err(error),
    };
    expanded(written)
}

fn load_with_paths(name_or_path: &str, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
    if let Some(text) = library::text(name_or_path) {
        return ValidScenario::parse(name_or_path, text, overrides);
    }
    if let Some(text) = library::comparison(name_or_path) {
        return Err(not_a_scenario(
            name_or_path,
            &compared_scenarios(text, name_or_path).unwrap_or_default(),
        ));
    }
    if !Path::new(name_or_path).is_file()
        && let Some((name, text)) = of_model(name_or_path)
    {
        return ValidScenario::parse(name, &text, overrides);
    }
    if let Some(link) = Link::of_argument(name_or_path) {
        let mut loaded = link.load(None, overrides)?;
        if library::text(&loaded.name).is_none() {
            loaded.notes.push(format!(
                "the link holds {}; in a command, write the link in place of that name",
                loaded.name
            ));
        }
        return Ok(loaded);
    }
    if Path::new(name_or_path).is_dir() {
        return Err(ScenarioError::Folder(directory_message(name_or_path)));
    }
    match input::read(name_or_path) {
        Ok(text) => match compared_scenarios(&text, name_or_path) {
            Some(scenarios) => Err(not_a_scenario(name_or_path, &scenarios)),
            None if Capsule::is_capsule(&text) => {
                from_capsule(name_or_path, &Capsule::parse(&text, name_or_path)?, overrides)
            }
            None => ValidScenario::parse(name_or_path, &text, overrides).map_err(|wrong| {
                wrong_type_message(name_or_path, &text).map_or(wrong, ScenarioError::Comparison)
            }),
        },
        Err(reason) if reason.kind() == std::io::ErrorKind::NotFound => match nth_capsule(name_or_path) {
            Some(capsule) => from_capsule(name_or_path, &capsule?, overrides),
            None => Err(ScenarioError::not_in_library(name_or_path)),
        },
        Err(reason) => Err(ScenarioError::Unreadable { path: name_or_path.to_string(), why: reason }),
    }
}
