//! The story of a violation as the player reads it.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::determinism::is_repeatable;
use serde::Serialize;
use serde_json::{Value, json};

use crate::explain::{Budget, Statement, narrate};

/// The story of the first failed check, as `squall diagnose` tells it.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Explanation<'a> {
    causes: Vec<Sentence<'a>>,
    events: Vec<Sentence<'a>>,
}

/// A sentence in the story of a violation.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Sentence<'a> {
    at: u64,
    text: &'a str,
}

/// Returns the story of a run's first failed check, or null if no check fails. A run that does not repeat has no story,
/// since its trace would be of another run.
#[must_use]
pub fn story_for_player(loaded: &ValidScenario, outcome: &Outcome) -> Value {
    let failed = outcome.checks.iter().find(|check| check.verdict.is_fail());
    let Some(failed) = failed.filter(|_| is_repeatable(&loaded.scenario)) else {
        return Value::Null;
    };
    let story = narrate(loaded, outcome, failed, Budget::of(&loaded.scenario), &|_| true);
    json!(Explanation { causes: sentences(&story.causes), events: sentences(&story.events) })
}

fn sentences(statements: &[Statement]) -> Vec<Sentence<'_>> {
    statements.iter().map(|statement| Sentence { at: statement.at.0, text: &statement.text }).collect()
}

#[cfg(test)]
mod tests {
    use super::Explanation;

    #[test]
    fn typescript_is_current() {
        typescript::Module::default().with::<Explanation>().check("explanation.ts");
    }
}
