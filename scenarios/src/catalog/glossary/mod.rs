//! The glossary: the terms of the field from `terms.ron`, followed by Squall's own words.
//!
//! `squall explain` looks terms up here, and the book's glossary is the output of [`glossary_page`].

mod own_words;
mod page;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use super::normalize;
use crate::format::build_id::program;
use crate::syntax::nearest;
pub use own_words::GLOSSARY;
pub use page::glossary_page;

/// A term of the glossary.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Term {
    /// The standard name, such as `stale read`.
    pub name: String,
    /// Other names and forms of the term.
    pub aliases: Vec<String>,
    /// The metric that the term and its aliases stand for, in the words of `--metric`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metric: Option<String>,
    /// The settings that they stand for, in one model or another, with spaces between them. `reads=Repair/Plain` is a switch
    /// between two choices.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub setting: Option<String>,
    /// The value of a setting that they stand for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub choice: Option<String>,
    /// The roles or groups that they stand for in a fault, in one model or another.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// The verb of a fault that they stand for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
    /// The model that they stand for, in place of a scenario.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub model: Option<String>,
    /// One to three plain sentences.
    pub definition: String,
    /// Title of the glossary's section that has the term.
    pub topic: String,
    /// The book's page on the topic, such as `lessons/raft.md`.
    pub page: String,
    /// A library scenario that shows the term.
    pub scenario: Option<String>,
}

/// A section of `terms.ron`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Section {
    topic: String,
    page: String,
    terms: Vec<Line>,
}

/// A term as `terms.ron` writes it.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Line {
    name: String,
    #[serde(default)]
    aliases: Vec<String>,
    #[serde(default)]
    metric: Option<String>,
    #[serde(default)]
    setting: Option<String>,
    #[serde(default)]
    choice: Option<String>,
    #[serde(default)]
    role: Option<String>,
    #[serde(default)]
    fault: Option<String>,
    #[serde(default)]
    model: Option<String>,
    definition: String,
    #[serde(default)]
    scenario: Option<String>,
}

static TERMS: LazyLock<Vec<Term>> = LazyLock::new(|| {
    let mut sections: Vec<Section> = ron::from_str(include_str!("terms.ron")).expect("terms.ron is valid");
    let own = GLOSSARY.iter().map(|(name, about)| Line {
        name: (*name).to_string(),
        definition: format!("{about}."),
        ..Line::default()
    });
    let (topic, page) = ("Squall's own words".into(), "simulation.md".into());
    sections.push(Section { topic, page, terms: own.collect() });
    sections.into_iter().flat_map(Section::into_terms).collect()
});

impl Term {
    /// Returns all terms, grouped by topic.
    #[must_use]
    pub fn all() -> &'static [Term] {
        &TERMS
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        [&self.name].into_iter().chain(&self.aliases).map(String::as_str)
    }

    fn has_lesson(&self) -> bool {
        self.page.starts_with("lessons/")
    }
}

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.name, self.definition)?;
        if !self.aliases.is_empty() {
            write!(f, "\n  also: {}", self.aliases.join(", "))?;
        }
        for (kind, word) in [
            ("metric", &self.metric),
            ("setting", &self.setting),
            ("choice", &self.choice),
            ("role", &self.role),
            ("fault", &self.fault),
            ("model", &self.model),
        ] {
            word.iter().try_for_each(|word| write!(f, "\n  {kind}: {word}"))?;
        }
        let kind = if self.has_lesson() { "lesson" } else { "topic" };
        write!(f, "\n  {kind}: {} (book/src/{})", self.topic, self.page)?;
        match &self.scenario {
            Some(scenario) => write!(f, "\n  example: {} play {scenario}", program()),
            None => Ok(()),
        }
    }
}

impl Section {
    fn into_terms(self) -> impl Iterator<Item = Term> {
        let Section { topic, page, terms } = self;
        terms.into_iter().map(
            move |Line {
                      name,
                      aliases,
                      metric,
                      setting,
                      choice,
                      role,
                      fault,
                      model,
                      definition,
                      scenario,
                  }| Term {
                name,
                aliases,
                metric,
                setting,
                choice,
                role,
                fault,
                model,
                // The file breaks long definitions into lines.
                definition: definition.split_whitespace().collect::<Vec<_>>().join(" "),
                topic: topic.clone(),
                page: page.clone(),
                scenario,
            },
        )
    }
}

/// Returns the terms with this name or alias, ignoring case, spaces and punctuation. A word can have several meanings.
///
/// A form that has no entry finds the entry of its stem: the plural `quorums`, or a message's label such as
/// `Fetch reply (diverged)`.
#[must_use]
pub fn terms_named(name: &str) -> Vec<&'static Term> {
    let named = |name: &str| {
        let wanted = normalize(name);
        let terms = Term::all().iter().filter(|term| term.names().any(|own| normalize(own) == wanted));
        terms.collect::<Vec<_>>()
    };
    let lower = name.to_lowercase();
    let label = lower.split_once(" (").map_or(lower.as_str(), |(label, _)| label);
    let stems = [" reply", " request", "s"].into_iter().filter_map(|ending| label.strip_suffix(ending));
    let forms = [name, label].into_iter().chain(stems);
    forms.map(named).find(|terms| !terms.is_empty()).unwrap_or_default()
}

/// Returns the name or alias that is closest to a misspelt `name`.
pub(super) fn nearest_name(name: &str) -> Option<&'static str> {
    nearest(name, Term::all().iter().flat_map(Term::names))
}
