//! A run in a file: the scenario with its overrides applied, the seed, and the fingerprint it must give. Nothing else is
//! needed to repeat it elsewhere.

use serde::Deserialize;
use sim_core::describe::{Describe as _, Member, Shape};
use sim_core::fingerprint::Fingerprint;

use crate::error::ScenarioError;
use crate::load::{Loaded, check, erased};
use crate::schema::{ModelSpec, Scenario};
use crate::text::Document;
use crate::version::{build, program};

/// The capsule's file in a run's folder.
pub const CAPSULE: &str = "run.capsule";

/// A run that can be repeated elsewhere.
#[derive(Clone, Debug)]
pub struct Capsule {
    /// The scenario.
    pub loaded: Loaded,
    /// The seed.
    pub seed: u64,
    /// What the run must come to; `None` if that was not known.
    pub fingerprint: Option<Fingerprint>,
    /// The check that fails in it, if it was kept for that.
    pub check: Option<String>,
    /// The build that made it, where that is another one.
    pub build: Option<String>,
}

/// What stands in the file beside the scenario.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename = "Capsule")]
struct Envelope {
    squall: String,
    name: String,
    seed: u64,
    #[serde(default)]
    fingerprint: Option<Fingerprint>,
    #[serde(default)]
    check: Option<String>,
    #[serde(rename = "scenario")]
    _scenario: serde::de::IgnoredAny,
}

/// The part of a capsule in which names can have aliases.
const SHAPE: Shape =
    Shape::Fields(&[Member { name: "scenario", text: "", shape: Scenario::SHAPE, has_default: false }]);

/// How a capsule's text begins.
const OPENING: &str = "Capsule(";

impl Capsule {
    /// The capsule as a file's text.
    #[must_use]
    pub fn to_text(&self) -> String {
        format!("// Replay it with: {} replay THIS-FILE\n{}", program(), self.body())
    }

    /// The same without the comment.
    pub(crate) fn body(&self) -> String {
        let mut text = format!("{OPENING}\n");
        let mut line = |name: &str, value: String| text.push_str(&format!("    {name}: {value},\n"));
        line("squall", format!("{:?}", self.build.as_deref().unwrap_or(build())));
        line("name", format!("{:?}", self.loaded.name));
        line("seed", self.seed.to_string());
        if let Some(fingerprint) = &self.fingerprint {
            line("fingerprint", format!("\"{fingerprint}\""));
        }
        if let Some(check) = &self.check {
            line("check", format!("{check:?}"));
        }
        line("scenario", self.loaded.scenario.untagged().to_brief_text().trim_end().replace('\n', "\n    "));
        text.push_str(")\n");
        text
    }

    /// Reads a capsule. `origin` is the file as messages name it.
    ///
    /// # Errors
    /// As for a scenario; and the text holds several.
    pub fn parse(text: &str, origin: &str) -> Result<Capsule, ScenarioError> {
        match parts(text).len() {
            0 | 1 => Capsule::read(&Document::parse(text, origin, SHAPE, &[])?),
            count => Err(ScenarioError::Capsules(format!(
                "{origin} holds {count} runs; choose one, as in {origin}:1"
            ))),
        }
    }

    /// Reads one of the capsules of a text, counted from 1.
    pub(crate) fn nth(text: &str, origin: &str, number: usize) -> Result<Capsule, ScenarioError> {
        let parts = parts(text);
        let Some((part, lines)) = number.checked_sub(1).and_then(|place| parts.get(place)) else {
            let runs = if parts.len() == 1 { "1 run".to_string() } else { format!("{} runs", parts.len()) };
            return Err(ScenarioError::Capsules(format!("{origin} has no run {number}; it holds {runs}")));
        };
        Capsule::read(&Document::parse(&below(part, *lines), origin, SHAPE, &[])?)
    }

    /// Reads all capsules of a text, each with its part of the text. The settings of their models are replaced by these.
    pub(crate) fn parse_all(
        text: &str,
        origin: &str,
        model: &ModelSpec,
    ) -> Result<Vec<(String, Capsule)>, ScenarioError> {
        let settings = format!("scenario.model={}", ron::ser::to_string(erased(model)).unwrap_or_default());
        let read = |(part, lines): (&str, usize)| {
            let plain = Document::parse(&below(part, lines), origin, SHAPE, &[])?;
            if plain.field("scenario").is_none() {
                return Err(plain.wrong("", "this is no capsule: it has no field `scenario`", &[]).into());
            }
            let settings = [("the scenario's model", settings.as_str())];
            let document = Document::amended(&below(part, lines), origin, SHAPE, settings.into_iter())?;
            Ok((part.to_string(), Capsule::read(&document)?))
        };
        parts(text).into_iter().map(read).collect()
    }

    fn read(document: &Document) -> Result<Capsule, ScenarioError> {
        let Envelope { squall, name, seed, fingerprint, check: failing, .. } = document.read()?;
        let Some(inner) = document.field("scenario") else {
            return Err(document.wrong("", "missing field `scenario`", &[]).into());
        };
        let scenario = check(&inner)?;
        let loaded = Loaded { seed: Some(seed), ..Loaded::of(&name, scenario) };
        let build = Some(squall).filter(|theirs| theirs != build());
        Ok(Capsule { loaded, seed, fingerprint, check: failing, build })
    }

    /// Whether a text is a capsule rather than a scenario.
    #[must_use]
    pub fn is_capsule(text: &str) -> bool {
        let lines = text.lines().map(str::trim).find(|line| !line.is_empty() && !line.starts_with("//"));
        lines.is_some_and(|line| line.starts_with(OPENING))
    }
}

/// The capsules of a text, each with the comment before it and the number of lines above.
fn parts(text: &str) -> Vec<(&str, usize)> {
    let (mut parts, mut start, mut end, mut is_open) = (Vec::new(), (0, 0), 0, false);
    for (number, line) in text.split_inclusive('\n').enumerate() {
        // One that is not closed ends where the next begins, so that its own error is reported.
        if is_open && line.starts_with(OPENING) {
            parts.push((&text[start.0..end], start.1));
            start = (end, number);
        }
        is_open |= line.starts_with(OPENING);
        end += line.len();
        // The lines inside a capsule are indented.
        if line.trim_end() == ")" {
            parts.push((&text[start.0..end], start.1));
            (start, is_open) = ((end, number + 1), false);
        }
    }
    let is_comment = |line: &str| line.trim().is_empty() || line.trim_start().starts_with("//");
    if !text[start.0..].lines().all(is_comment) {
        parts.push((&text[start.0..], start.1));
    }
    parts
}

/// A part of a text on the lines that it has there, for messages that name them.
fn below(part: &str, lines: usize) -> String {
    "\n".repeat(lines) + part
}

#[cfg(test)]
mod tests {
    use super::{Capsule, parts};
    use crate::open::load;
    use crate::run::{RunOptions, run};

    #[test]
    fn a_capsule_that_is_not_closed_leaves_the_next_alone() {
        let text = "// Two.\nCapsule(\n    seed: 1,\n\nCapsule(\n    seed: 2,\n)\n";
        assert_eq!(
            parts(text),
            [("// Two.\nCapsule(\n    seed: 1,\n\n", 0), ("Capsule(\n    seed: 2,\n)\n", 4)]
        );
    }

    #[test]
    fn a_capsule_gives_the_same_run() {
        let overrides = ["cluster.nodes=2".to_string(), "run.duration=2s".to_string()];
        let loaded = load("solo/restart", &overrides).expect("a scenario");
        let record = run(&loaded, 7, &RunOptions::default()).record;
        let (seed, fingerprint) = (7, Some(record.fingerprint));
        let text = Capsule { loaded, seed, fingerprint, check: None, build: None }.to_text();
        assert!(Capsule::is_capsule(&text) && !Capsule::is_capsule("(about: \"Capsule(\")"));
        let read = Capsule::parse(&text, "a.capsule").expect("a capsule");
        assert_eq!(read.seed, 7);
        let again = run(&read.loaded, read.seed, &RunOptions::default()).record;
        assert_eq!(Some(again.fingerprint), read.fingerprint);
        assert_eq!(again.scenario_hash, record.scenario_hash);
    }
}
