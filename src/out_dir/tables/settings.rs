//! The columns of `runs.csv` for the settings in which candidates differ. Quantities become numbers in one unit.

use indexmap::IndexMap;
use scenarios::__private::{Candidate, ValidScenario, field_paths, standard};
use sim_core::__private::Bandwidth;
use sim_core::{Bytes, Rate, Ratio, SimDuration};

use super::runs::text_cell;

/// A setting with its value for each candidate, as `--set` takes them.
pub struct Setting {
    pub path: String,
    /// `None` for a candidate that has no such setting.
    pub values: Vec<Option<String>>,
}

/// Returns the settings that any of the candidates overrides, in the order of their first use.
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

/// Returns the settings whose overrides differ between the candidates. A candidate without an override has the value
/// of its scenario.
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

impl Setting {
    /// Returns the column's name with its unit, and each candidate's cell. The cells are numbers if all values are
    /// quantities of one kind or `None`, and text otherwise.
    pub fn column(&self) -> (String, Vec<String>) {
        let values: Vec<Option<&str>> = self.values.iter().map(|value| value.as_deref().map(bare)).collect();
        let present = || values.iter().flatten().filter(|value| **value != "None");
        let fits =
            |(_, parse): &&Unit| present().next().is_some() && present().all(|value| parse(value).is_some());
        match UNITS.iter().find(fits) {
            Some((unit, parse)) => {
                let number = |value: &Option<&str>| {
                    value.and_then(parse).map(|number| number.to_string()).unwrap_or_default()
                };
                let unit = if self.path.ends_with(unit) { "" } else { unit };
                (format!("{}{unit}", self.path), values.iter().map(number).collect())
            }
            None => {
                (self.path.clone(), values.iter().map(|value| text_cell(value.unwrap_or_default())).collect())
            }
        }
    }
}

/// The end of a column's name, and the function that converts a value to that unit.
type Unit = (&'static str, fn(&str) -> Option<f64>);

const UNITS: [Unit; 5] = [
    ("", |text| {
        let number = text.replace('_', "").parse().ok().filter(|number: &f64| number.is_finite());
        number.or_else(|| text.parse::<Ratio>().ok().map(Ratio::get))
    }),
    ("_ms", |text| text.parse::<SimDuration>().ok().map(|duration| duration.0 as f64 / 1e6)),
    ("_per_s", |text| text.parse::<Rate>().ok().map(Rate::get)),
    ("_bytes", |text| text.parse::<Bytes>().ok().map(|bytes| bytes.0 as f64)),
    ("_bytes_per_s", |text| text.parse::<Bandwidth>().ok().map(Bandwidth::get)),
];

/// Removes what may surround a plain value: `Some(…)`, `Fixed(…)` and quotes.
fn bare(value: &str) -> &str {
    let inside = |(start, end): (&str, &str)| value.strip_prefix(start)?.strip_suffix(end);
    [("Some(", ")"), ("Fixed(", ")"), ("\"", "\"")]
        .into_iter()
        .find_map(inside)
        .map_or(value, |inner| bare(inner.trim()))
}

#[cfg(test)]
mod tests {
    use super::Setting;

    #[test]
    fn quantities_become_numbers_in_one_unit() {
        for (values, name, cells) in [
            (["3", "1_000", "-2"], "x", ["3", "1000", "-2"]),
            (["10%", "0.5", "None"], "x", ["0.1", "0.5", ""]),
            (["500us", "Some(\"2s\")", "Fixed(1ms)"], "x_ms", ["0.5", "2000", "1"]),
            (["50/s", "30/min", "None"], "x_per_s", ["50", "0.5", ""]),
            (["1KiB", "100", "2MB"], "x_bytes", ["1024", "100", "2000000"]),
            (["1MB/s", "1KiB/s", "None"], "x_bytes_per_s", ["1000000", "1024", ""]),
            (["1ms", "Uniform(1ms, 2ms)", "None"], "x", ["1ms", "\"Uniform(1ms, 2ms)\"", "none"]),
            (["\"=1\"", "inf", "true"], "x", ["'=1", "inf", "true"]),
        ] {
            let setting = Setting { path: "x".into(), values: values.map(|value| Some(value.into())).into() };
            assert_eq!(setting.column(), (name.to_string(), cells.map(String::from).into()), "{values:?}");
        }
    }
}
