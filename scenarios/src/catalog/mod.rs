//! The catalogue of named things and their descriptions, for `squall list` and `squall explain`.
//!
//! Each description has a single source elsewhere: doc comments for fields, faults and checks, header comments for
//! library files, the table of metrics, and `glossary/terms.ron` for the terms of the field.

pub mod explain;
pub mod field_paths;
mod glossary;
pub mod later_mistakes;
pub mod main_metrics;
mod mentions;
pub(crate) mod short_names;
#[cfg(test)]
mod tests;
pub mod typed_overrides;
mod types;
mod vocabulary;
mod words;

use checks::query::{CATALOGUE, MAELSTROM_WORKLOADS};
use sim_core::faults::Fault;
use sim_core::types::describe::Shape;
use sim_core::{Describe as _, Vocabulary};

use crate::format::library;
use crate::format::presets::PRESETS;
use crate::format::schema::registry::{self, Entry};
use crate::format::schema::{CheckSpec, FILE_SHAPE};
pub use explain::explain;
pub use glossary::{GLOSSARY, Term, glossary_page, terms_named};
pub use types::{is_one_type, model_suffix, types_in};
pub use words::FAULT_LINE;

/// A named entry of the catalogue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    pub name: String,
    /// A one-sentence description.
    pub about: String,
}

/// A category of catalogue entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Models,
    Faults,
    /// Scenario checks, followed by the checks for history files.
    Checks,
    /// The built-in scenarios.
    Scenarios,
    /// The built-in comparisons.
    Comparisons,
    Metrics,
    /// Fields of a scenario file.
    Fields,
}

impl Kind {
    /// All categories, in listing order.
    pub const ALL: [Kind; 7] = [
        Kind::Scenarios,
        Kind::Comparisons,
        Kind::Models,
        Kind::Faults,
        Kind::Checks,
        Kind::Metrics,
        Kind::Fields,
    ];

    /// Returns the category's name on the command line.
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

fn models() -> &'static [Entry] {
    &registry::models().entries
}

fn item(name: impl Into<String>, about: impl Into<String>) -> Item {
    Item { name: name.into(), about: about.into() }
}

/// Lowercases a name and removes punctuation and spaces, so that `read your writes` in a verdict matches
/// `ReadYourWrites`.
fn normalize(name: &str) -> String {
    name.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "")
}

/// Returns the first sentence of a text, without its period.
pub(crate) fn first_sentence(text: &str) -> String {
    text.split_once(". ").map_or(text, |(first, _)| first).trim_end_matches('.').to_string()
}

/// Returns all entries of a category.
#[must_use]
pub fn list(kind: Kind) -> Vec<Item> {
    match kind {
        Kind::Models => models().iter().map(|model| item(model.name, model.summary)).collect::<Vec<_>>(),
        Kind::Faults => {
            let named = PRESETS.iter().map(|preset| item(preset.name, format!("a plan: {}", preset.about)));
            let with_lines = |kind: Item| match words::samples(&kind.name).join(", ") {
                lines if lines.is_empty() => kind,
                lines => item(kind.name, format!("{lines}: {}", kind.about)),
            };
            variants(Fault::SHAPE).into_iter().map(with_lines).chain(named).collect::<Vec<_>>()
        }
        Kind::Checks => {
            let asked = |(name, about): &(&str, &str)| item(*name, format!("check --model: {about}"));
            variants(CheckSpec::SHAPE)
                .into_iter()
                .chain(CATALOGUE.iter().chain(MAELSTROM_WORKLOADS).map(asked))
                .collect::<Vec<_>>()
        }
        Kind::Scenarios => {
            let about = |name: &str| library::about(name).unwrap_or_default();
            library::listed().into_iter().map(|name| item(name, about(name))).collect::<Vec<_>>()
        }
        Kind::Comparisons => {
            let about = |name: &str| library::about(name).unwrap_or_default();
            library::comparisons().into_iter().map(|name| item(name, about(name))).collect::<Vec<_>>()
        }
        Kind::Metrics => {
            crate::metrics::listing().into_iter().map(|(name, about)| item(name, about)).collect()
        }
        Kind::Fields => {
            let all = types::fields(FILE_SHAPE).into_iter();
            all.map(|(path, field)| item(path, first_sentence(field.text))).collect::<Vec<_>>()
        }
    }
}

fn variants(of: Shape) -> Vec<Item> {
    of.members()
        .iter()
        .map(|variant| item(variant.name, first_sentence(&types::sentence(variant.text))))
        .collect()
}

/// Returns the vocabulary (roles, marks and message kinds) of each model that declares one.
pub fn words() -> impl Iterator<Item = (&'static str, Vocabulary)> {
    models().iter().filter_map(|model| Some((model.name, model.words?)))
}
