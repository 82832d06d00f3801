//! The catalogue of named things and their descriptions, for `squall list` and `squall explain`.
//!
//! Each description has a single source elsewhere: doc comments for fields, faults and checks, header comments for
//! library files, and the table of metrics.

mod explain;
mod glossary;
mod spoken;
#[cfg(test)]
mod tests;
mod types;

use checks::foreign::{CATALOGUE, MAELSTROM_WORKLOADS};
use checks::metrics;
use models::model::Words;
use sim_core::describe::{Describe as _, Shape};
use sim_core::fault::Fault;
use sim_core::lists::CollectVec as _;

pub use self::explain::explain;
pub use self::glossary::GLOSSARY;
pub use self::types::{owner, types_in};
use crate::library;
use crate::presets::PRESETS;
use crate::schema::registry::{self, Entry};
use crate::schema::{CheckSpec, Scenario};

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

/// Returns the first sentence of a text, without its period.
pub(crate) fn first_sentence(text: &str) -> String {
    text.split_once(". ").map_or(text, |(first, _)| first).trim_end_matches('.').to_string()
}

/// Returns all entries of a category.
#[must_use]
pub fn list(kind: Kind) -> Vec<Item> {
    match kind {
        Kind::Models => models().iter().map(|model| item(model.name, model.summary)).collect_vec(),
        Kind::Faults => {
            let named = PRESETS.iter().map(|preset| item(preset.name, format!("a plan: {}", preset.about)));
            variants(Fault::SHAPE).into_iter().chain(named).collect_vec()
        }
        Kind::Checks => {
            let asked = |(name, about): &(&str, &str)| item(*name, format!("check --model: {about}"));
            variants(CheckSpec::SHAPE)
                .into_iter()
                .chain(CATALOGUE.iter().chain(MAELSTROM_WORKLOADS).map(asked))
                .collect_vec()
        }
        Kind::Scenarios => {
            let about = |name: &str| library::about(name).unwrap_or_default();
            library::names().into_iter().map(|name| item(name, about(name))).collect_vec()
        }
        Kind::Comparisons => {
            let about = |name: &str| library::about(name).unwrap_or_default();
            library::comparisons().into_iter().map(|name| item(name, about(name))).collect_vec()
        }
        Kind::Metrics => metrics::all().map(|metric| item(metric.name, metric.text)).collect_vec(),
        Kind::Fields => {
            let all = types::fields(Scenario::SHAPE).into_iter();
            all.map(|(path, field)| item(path, first_sentence(field.text))).collect_vec()
        }
    }
}

fn variants(of: Shape) -> Vec<Item> {
    of.members()
        .iter()
        .map(|variant| item(variant.name, first_sentence(&types::sentence(variant.text))))
        .collect_vec()
}

/// Returns each model's vocabulary (roles, marks and message kinds), if it declares one.
pub fn words() -> impl Iterator<Item = (&'static str, Words)> {
    models().iter().filter_map(|model| Some((model.name, model.words?)))
}
