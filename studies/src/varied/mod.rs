//! The settings in which the candidates of a study differ, and their values as numbers.

pub mod caveats;

use indexmap::IndexMap;
use scenarios::campaigns::Candidate;
use scenarios::catalog::field_paths::{self, standard};
use scenarios::format::short_forms::Reading;
use scenarios::format::validated::ValidScenario;
use sim_core::types::units::Bandwidth;
use sim_core::{Bytes, Rate, Ratio, SimDuration};

/// A setting with its value for each candidate, as `--set` takes them.
#[derive(Clone, Debug)]
pub struct Setting {
    pub path: String,
    /// `None` for a candidate that has no such setting.
    pub values: Vec<Option<String>>,
}

/// Returns the settings that any of the candidates overrides, in the order of their first use.
#[must_use]
pub fn all(overrides: &[&[String]]) -> Vec<Setting> {
    let mut settings: IndexMap<String, Setting> = IndexMap::new();
    for (candidate, lines) in overrides.iter().enumerate() {
        for (path, value) in lines.iter().filter_map(|line| line.split_once('=')) {
            let new = || Setting { path: path.trim().into(), values: vec![None; overrides.len()] };
            settings.entry(standard(path.trim())).or_insert_with(new).values[candidate] =
                Some(value.trim().into());
        }
    }
    settings.into_values().collect()
}

/// Returns a candidate's overrides as the user has typed them: `load=100` in place of each client's rate, and without the
/// settings that follow another.
pub(crate) fn as_typed(loaded: &ValidScenario) -> Vec<String> {
    let typed = |line: &String| {
        let path = line.split_once('=').map_or("", |(path, _)| path);
        let words = loaded.readings.iter().filter_map(|reading| match reading {
            Reading::Word { name, value, paths } if paths.iter().any(|own| own == path) => {
                Some(format!("{name}={value}"))
            }
            _ => None,
        });
        Some(Vec::from_iter(words)).filter(|words| !words.is_empty()).unwrap_or_else(|| vec![line.clone()])
    };
    let is_own = |line: &&String| !loaded.readings.contains(&Reading::Follower((*line).clone()));
    loaded.overrides.iter().filter(is_own).flat_map(typed).collect()
}

/// Returns the settings whose overrides differ between the candidates. A candidate without an override has the value
/// of its scenario.
#[must_use]
pub fn varied(candidates: &[Candidate]) -> Vec<Setting> {
    let overrides: Vec<&[String]> =
        candidates.iter().map(|candidate| candidate.loaded.overrides.as_slice()).collect();
    let mut settings = all(&overrides);
    settings.retain(|setting| setting.values.windows(2).any(|pair| pair[0] != pair[1]));
    for (index, candidate) in candidates.iter().enumerate() {
        let mut fields = None;
        for setting in settings.iter_mut().filter(|setting| setting.values[index].is_none()) {
            let fields = fields.get_or_insert_with(|| fields_of(&candidate.loaded));
            setting.values[index] = fields.get(&without_variants(&standard(&setting.path))).cloned();
        }
    }
    settings
}

/// Returns the values of a scenario's fields, by their paths without variants. Omits values that are too long to show.
fn fields_of(loaded: &ValidScenario) -> IndexMap<String, String> {
    let mut values = IndexMap::new();
    for field in field_paths::of_scenario(loaded, "", false).unwrap_or_default() {
        // A variant precedes its content, which has the same path without variants.
        values.entry(without_variants(&field.path)).or_insert(field.value);
    }
    values.retain(|_, value: &mut String| !value.ends_with('…'));
    values
}

/// Removes the names of variants from a path, as an override may: `model.Raft.reads` becomes `model.reads`.
fn without_variants(path: &str) -> String {
    path.split('.').filter(|step| !step.starts_with(char::is_uppercase)).collect::<Vec<_>>().join(".")
}

/// The unit in which the values of a setting are numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quantity {
    Number,
    /// A fraction of 1, written in percent.
    Share,
    Milliseconds,
    PerSecond,
    Bytes,
    BytesPerSecond,
}

impl Quantity {
    #[must_use]
    pub fn parse(self, text: &str) -> Option<f64> {
        match self {
            Quantity::Number => text.replace('_', "").parse().ok().filter(|number: &f64| number.is_finite()),
            Quantity::Share => Quantity::Number.parse(text).or_else(|| text.parse().ok().map(Ratio::get)),
            Quantity::Milliseconds => {
                text.parse::<SimDuration>().ok().map(|duration| duration.0 as f64 / 1e6)
            }
            Quantity::PerSecond => text.parse().ok().map(Rate::get),
            Quantity::Bytes => text.parse::<Bytes>().ok().map(|bytes| bytes.0 as f64),
            Quantity::BytesPerSecond => text.parse().ok().map(Bandwidth::get),
        }
    }
}

impl Setting {
    /// Returns a candidate's value without quotes and wrappers.
    #[must_use]
    pub fn value(&self, candidate: usize) -> Option<&str> {
        self.values[candidate].as_deref().map(bare)
    }

    /// Returns a candidate's value as a number, if all values have one unit.
    #[must_use]
    pub fn number(&self, candidate: usize) -> Option<f64> {
        self.quantity()?.parse(self.value(candidate)?)
    }

    /// Returns the values of all candidates as numbers, if they have one unit.
    pub(crate) fn numbers(&self) -> Option<Vec<f64>> {
        let quantity = self.quantity()?;
        (0..self.values.len()).map(|candidate| quantity.parse(self.value(candidate)?)).collect()
    }

    /// Returns the unit that all values other than `None` have.
    #[must_use]
    pub fn quantity(&self) -> Option<Quantity> {
        use Quantity::{Bytes, BytesPerSecond, Milliseconds, Number, PerSecond, Share};
        let present =
            || self.values.iter().flatten().map(|value| bare(value)).filter(|value| *value != "None");
        present().next()?;
        let all = [Number, Share, Milliseconds, PerSecond, Bytes, BytesPerSecond];
        all.into_iter().find(|quantity| present().all(|value| quantity.parse(value).is_some()))
    }
}

/// Removes what may surround a plain value: `Some(…)`, `Fixed(…)` and quotes.
fn bare(value: &str) -> &str {
    let inside = |(start, end): (&str, &str)| value.strip_prefix(start)?.strip_suffix(end);
    [("Some(", ")"), ("Fixed(", ")"), ("\"", "\"")]
        .into_iter()
        .find_map(inside)
        .map_or(value, |inner| bare(inner.trim()))
}
