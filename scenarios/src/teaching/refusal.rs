//! The reason why an engine cannot answer a page, with the place to select in the scenario's text.

use serde::Serialize;
use sim_core::observers::recording::NODES_MAX;
use sim_core::types::number::number;

use crate::format::error::ScenarioError;
use crate::format::validated::ValidScenario;

/// An engine's reply to a request that is invalid.
#[derive(Debug, Serialize, thiserror::Error)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[error("{error}")]
pub struct Refusal {
    error: String,
    /// `None` unless the error is in the text that the page sent.
    span: Option<Span>,
    /// Whether the scenario is valid, but has too many nodes for the player.
    is_too_large: bool,
}

/// A part of one line. Columns count UTF-16 code units from 0, as JavaScript does.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Span {
    /// From 0.
    line: usize,
    start: usize,
    end: usize,
}

impl Refusal {
    /// Describes an error in loading `text`.
    pub(super) fn of(error: &ScenarioError, text: &str) -> Refusal {
        Refusal { error: error.to_string(), span: span(error, text), is_too_large: false }
    }

    /// Refuses a scenario that only a terminal can run.
    ///
    /// # Errors
    /// Fails if the scenario has more nodes than the player shows.
    pub fn check_size(loaded: &ValidScenario) -> Result<(), Refusal> {
        if loaded.scenario.cluster.machines().nodes <= NODES_MAX {
            return Ok(());
        }
        let error = format!("the player shows runs of at most {} nodes", number(NODES_MAX.into()));
        Err(Refusal { error, span: None, is_too_large: true })
    }
}

impl From<String> for Refusal {
    fn from(error: String) -> Refusal {
        Refusal { error, span: None, is_too_large: false }
    }
}

fn span(error: &ScenarioError, text: &str) -> Option<Span> {
    let ScenarioError::Invalid(diagnostic) = error else { return None };
    let line = diagnostic.line.checked_sub(1)?;
    // The line may be of an override, or of a text that Squall has generated from a capsule or from JSON.
    if text.split('\n').nth(line)?.trim_end_matches('\r') != diagnostic.text {
        return None;
    }
    let units = |characters: usize| diagnostic.text.chars().take(characters).map(char::len_utf16).sum();
    let before = diagnostic.column.saturating_sub(1);
    Some(Span { line, start: units(before), end: units(before + diagnostic.width) })
}

#[cfg(test)]
mod tests {
    use super::Span;
    use crate::teaching::World;

    fn span(text: &str, set: &[&str]) -> Option<Span> {
        let set = set.iter().map(|line| line.to_string()).collect();
        let world = World { name: "a.ron".into(), text: text.into(), set, ..World::default() };
        world.load().expect_err("an invalid world").span
    }

    #[test]
    fn a_span_counts_as_a_browser_does() {
        let text = "// ^^^^^^^^\r\n(description: \"🌩^\", clustre: (nodes: 1))\r\n";
        assert_eq!(span(text, &[]), Some(Span { line: 1, start: 21, end: 28 }));
    }

    #[test]
    fn an_error_in_an_override_has_no_span() {
        let text = crate::format::library::text("solo/restart").expect("a scenario");
        assert_eq!(span(text, &["cluster.nodse=2"]), None);
    }
}
