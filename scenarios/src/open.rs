//! Resolves a name or path to a scenario from the library, a file or a capsule.

use std::path::Path;

use crate::campaign::recipe::RECIPE;
use sim_core::describe::Shape;

use crate::capsule::{CAPSULE, Capsule};
use crate::error::ScenarioError;
use crate::library;
use crate::load::Loaded;
use crate::plain::file_argument;
use crate::text::{Document, Kind};
use crate::version::program;

/// Returns the scenario names in a comparison file, or `None` if `text` is not a comparison. Unparsable text also gives
/// `None`, so that the scenario loader reports the error.
pub(crate) fn compared(text: &str, origin: &str) -> Option<Vec<String>> {
    let document = Document::parse(text, origin, Shape::NOTHING, &[]).ok()?;
    let mut names: Vec<String> = Vec::new();
    if let Kind::List(policies) = &document.root().field("candidates")?.kind {
        for policy in policies {
            if let Some(Kind::Text(name)) = policy.field("scenario").map(|own| &own.kind)
                && !names.contains(name)
            {
                names.push(name.clone());
            }
        }
    }
    Some(names)
}

/// Builds the error for a comparison given where a scenario is required.
fn no_scenario(name: &str, scenarios: &[String]) -> ScenarioError {
    ScenarioError::Comparison(format!(
        "{name} is a comparison, not a scenario: `squall compare {name}`; it compares {}",
        scenarios.join(", ")
    ))
}

/// Loads a capsule's scenario with overrides, keeping the capsule's seed.
fn held(name: &str, capsule: &Capsule, overrides: &[String]) -> Result<Loaded, ScenarioError> {
    let scenario = Loaded::parse(name, &capsule.loaded.text, overrides)?;
    Ok(Loaded { seed: Some(capsule.seed), ..scenario })
}

/// Returns the error message for a directory given in place of a scenario.
fn of_folder(name: &str) -> String {
    let has_run = [CAPSULE, RECIPE].iter().any(|file| Path::new(name).join(file).exists());
    let hint = if has_run {
        format!("it has finished runs: {} replay {}", program(), file_argument(name))
    } else {
        "name a scenario file in it".into()
    };
    format!("{name} is a directory; {hint}")
}

/// Returns an error message if the file looks like a history or a CSV table and not a scenario.
fn other_kind(name: &str, text: &str) -> Option<String> {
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
fn numbered(name: &str) -> Option<Result<Capsule, ScenarioError>> {
    let (path, number) = name.rsplit_once(':')?;
    let number = number.parse().ok()?;
    let is_kept = path.ends_with(".capsules");
    let text = files::read(Path::new(path)).ok().filter(|text| is_kept || Capsule::is_capsule(text))?;
    Some(Capsule::nth(&text, path, number))
}

/// Loads and validates a scenario, given its library name or the path of a scenario or capsule file. Applies
/// `path=value` overrides.
///
/// # Errors
/// The scenario is missing, unreadable or invalid.
pub fn load(name_or_path: &str, overrides: &[String]) -> Result<Loaded, ScenarioError> {
    if let Some(text) = library::text(name_or_path) {
        return Loaded::parse(name_or_path, text, overrides);
    }
    if let Some(text) = library::comparison(name_or_path) {
        return Err(no_scenario(name_or_path, &compared(text, name_or_path).unwrap_or_default()));
    }
    if Path::new(name_or_path).is_dir() {
        return Err(ScenarioError::Folder(of_folder(name_or_path)));
    }
    match files::read(Path::new(name_or_path)) {
        Ok(text) => match compared(&text, name_or_path) {
            Some(scenarios) => Err(no_scenario(name_or_path, &scenarios)),
            None if Capsule::is_capsule(&text) => {
                held(name_or_path, &Capsule::parse(&text, name_or_path)?, overrides)
            }
            None => Loaded::parse(name_or_path, &text, overrides)
                .map_err(|wrong| other_kind(name_or_path, &text).map_or(wrong, ScenarioError::Comparison)),
        },
        Err(why) if why.kind() == std::io::ErrorKind::NotFound => match numbered(name_or_path) {
            Some(capsule) => held(name_or_path, &capsule?, overrides),
            None => Err(ScenarioError::not_in_library(name_or_path)),
        },
        Err(why) => Err(ScenarioError::Unreadable { path: name_or_path.to_string(), why }),
    }
}
