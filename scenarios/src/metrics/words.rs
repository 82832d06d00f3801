//! Splits a metric's name into its words, and sorts them into the quantity, the statistic and the phase.

use std::collections::BTreeSet;

use checks::metric::on_request::{Phase, Statistic};

/// The words of a name, apart from those that say whom it covers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Words {
    /// The stems of the quantity's words.
    pub(super) quantity: BTreeSet<String>,
    pub(super) statistic: Option<Statistic>,
    pub(super) when: Option<Phase>,
}

/// Returns the words of a name in lower case. An arrow is the word `to`.
pub(super) fn split(name: &str) -> Vec<String> {
    let name = name.to_lowercase().replace("->", " to ").replace('→', " to ");
    let mut words = Vec::new();
    for part in name.split(|letter: char| !letter.is_alphanumeric() && letter != '.') {
        if Statistic::parse(part).is_some() {
            words.push(part.to_string());
        } else {
            words.extend(part.split('.').filter(|word| !word.is_empty()).map(String::from));
        }
    }
    words
}

/// Returns the form that a noun shares with its plural.
pub(super) fn stem(word: &str) -> String {
    if word.len() < 3 || word.ends_with("ss") {
        return word.into();
    }
    let word = word.strip_suffix('s').unwrap_or(word);
    match word.strip_suffix("ie") {
        Some(start) => format!("{start}y"),
        None => word.strip_suffix('e').unwrap_or(word).into(),
    }
}

/// Reads a statistic, also in the words that full names and definitions use.
pub(super) fn statistic(word: &str) -> Option<Statistic> {
    Statistic::parse(match word {
        "longest" => "max",
        "median" => "p50",
        other => other,
    })
}

impl Words {
    /// Returns `None` for two statistics or two phases. Leaves out units.
    pub(super) fn of(words: &[String]) -> Option<Words> {
        let mut sorted = Words { quantity: BTreeSet::new(), statistic: None, when: None };
        for (index, word) in words.iter().enumerate() {
            let is_rate = word == "per" && words.get(index + 1).is_some_and(|unit| unit == "s");
            if let Some(statistic) = statistic(word) {
                if sorted.statistic.replace(statistic).is_some() {
                    return None;
                }
            } else if let Some(phase) = Phase::parse(word) {
                if sorted.when.replace(phase).is_some() {
                    return None;
                }
            } else if !is_rate && !["of", "ms", "s"].contains(&word.as_str()) {
                sorted.quantity.insert(stem(word));
            }
        }
        Some(sorted)
    }

    pub(super) fn of_name(name: &str) -> Option<Words> {
        Words::of(&split(name))
    }

    /// Returns whether the quantity is that of `name`.
    pub(super) fn is(&self, name: &str) -> bool {
        Words::of_name(name).is_some_and(|other| other.quantity == self.quantity)
    }

    /// Returns these words with the quantity of `name`, and with its statistic if they have none.
    pub(super) fn with_quantity_of(&self, name: &str) -> Option<Words> {
        let other = Words::of_name(name)?;
        Some(Words { statistic: self.statistic.clone().or(other.statistic), when: self.when, ..other })
    }

    /// Returns the names that have these words. Without a statistic, the default is none, p99, max or mean, in that order.
    pub(super) fn select(&self, names: impl Iterator<Item = (Words, String)>) -> Vec<String> {
        let fitting: Vec<(Words, String)> =
            names.filter(|(own, _)| own.quantity == self.quantity && own.when == self.when).collect();
        let with = |statistic: Option<Statistic>| -> Vec<String> {
            fitting
                .iter()
                .filter(|(own, _)| own.statistic == statistic)
                .map(|(_, name)| name.clone())
                .collect()
        };
        if self.statistic.is_some() {
            return with(self.statistic.clone());
        }
        let defaults = ["", "p99", "max", "mean"].into_iter().map(Statistic::parse);
        defaults.map(with).find(|names| !names.is_empty()).unwrap_or_default()
    }
}
