//! Converts scenarios, comparisons and requirements between RON, YAML and JSON, and describes them as JSON Schemas.

mod defaults;
mod json_schema;
#[cfg(test)]
mod tests;

use std::io::ErrorKind;

use scenarios::format::capsule::Capsule;
use scenarios::format::error::ScenarioError;
use scenarios::format::rewrite::{Notation, rewrite};
use scenarios::format::schema::FILE_SHAPE;
use scenarios::format::validated::ValidScenario;
use scenarios::format::{input, library};
use scenarios::resolve::load;
use scenarios::syntax::Document;
use sim_core::Describe as _;
use sim_core::types::describe::Shape;
use studies::advise::Requirements;
use studies::compare;

/// What a file describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    /// A system and its run.
    Scenario,
    /// The candidates of `compare`.
    Comparison,
    /// The input of `advise`.
    Requirements,
}

impl FileKind {
    /// All kinds.
    pub const ALL: [FileKind; 3] = [FileKind::Scenario, FileKind::Comparison, FileKind::Requirements];

    /// Tells the kind of a file by a field that only this kind has. A malformed file counts as a scenario.
    #[must_use]
    pub fn of(text: &str, name: &str) -> FileKind {
        let document = Document::parse(text, name, Shape::NOTHING, &[]).ok();
        let has = |field| document.as_ref().is_some_and(|document| document.root().field(field).is_some());
        match (has("model"), has("candidates"), has("consistency")) {
            (false, true, _) => FileKind::Comparison,
            (false, _, true) => FileKind::Requirements,
            _ => FileKind::Scenario,
        }
    }

    /// Returns the kind's name on the command line.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            FileKind::Scenario => "scenario",
            FileKind::Comparison => "comparison",
            FileKind::Requirements => "requirements",
        }
    }

    /// Returns the JSON Schema (draft 7) of such files in YAML and JSON, with the models and checks of other crates.
    #[must_use]
    pub fn json_schema(self) -> serde_json::Value {
        json_schema::of(self.name(), self.shape(), |text| self.with_defaults(text))
    }

    pub fn shape(self) -> Shape {
        match self {
            FileKind::Scenario => FILE_SHAPE,
            FileKind::Comparison => compare::file::SHAPE,
            FileKind::Requirements => Requirements::SHAPE,
        }
    }

    /// Reads a file without validating it, and writes it as RON with its defaults.
    fn with_defaults(self, text: &str) -> Option<String> {
        match self {
            FileKind::Scenario => defaults::of_scenario(text),
            FileKind::Comparison => None,
            FileKind::Requirements => {
                let read: Requirements = Document::parse(text, "", self.shape(), &[]).ok()?.read().ok()?;
                ron::to_string(scenarios::format::validated::erased(&read)).ok()
            }
        }
    }

    fn validate(self, text: &str, name: &str) -> Result<(), ScenarioError> {
        match self {
            FileKind::Scenario => ValidScenario::parse(name, text, &[]).map(drop),
            FileKind::Comparison => compare::file::read(name, text).map(drop),
            FileKind::Requirements => Requirements::parse(text, name, &[]).map(drop),
        }
    }
}

/// Returns the text of a library entry or a file. One of several saved runs, or a link, gives its scenario and seed.
///
/// # Errors
/// The input is missing, unreadable or invalid.
pub fn source_text(name: &str) -> Result<String, ScenarioError> {
    match library::either(name).map_or_else(|| input::read(name), |text| Ok(text.into())) {
        Ok(text) => Ok(text),
        Err(why) if why.kind() == ErrorKind::IsADirectory => Err(ScenarioError::not_in_library(name)),
        Err(_) => Ok(with_seed(&load(name, &[])?)),
    }
}

/// Returns a scenario file that repeats the run of a capsule or a link.
fn with_seed(loaded: &ValidScenario) -> String {
    crate::input::notes::print_dropped([loaded]);
    loaded.text_with_seed(loaded.seed())
}

/// Validates a file and writes it in a notation, with its opening comment. A capsule gives its scenario and seed. YAML
/// and JSON point to `schema`, if that is given.
///
/// # Errors
/// The file is invalid.
pub fn convert(
    text: &str,
    name: &str,
    notation: Notation,
    schema: Option<&str>,
) -> Result<String, ScenarioError> {
    if Capsule::is_capsule(text) {
        return convert(&with_seed(&Capsule::parse(text, name)?.loaded), name, notation, schema);
    }
    let kind = FileKind::of(text, name);
    kind.validate(text, name)?;
    rewrite(text, name, kind.shape(), notation, schema)
}
