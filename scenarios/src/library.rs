//! The scenarios and comparisons that come with the program, embedded in it. A file `library/<group>/<name>.ron` is here
//! as the scenario `<group>/<name>`, `comparisons/<group>/<name>.ron` as a comparison; nothing else is needed to add one.

use sim_core::lists::{CollectVec as _, Order as _};

use sim_core::describe::Shape;

use crate::text::Document;

/// Names and texts, sorted by name.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/library.rs"));

/// The same of comparisons.
const COMPARISONS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/comparisons.rs"));

/// The names of scenarios, sorted: `raft/healthy` …
#[must_use]
pub fn names() -> Vec<&'static str> {
    FILES.iter().map(|(name, _)| *name).collect_vec()
}

/// The names of comparisons, sorted: `compare/jitter` …
#[must_use]
pub fn comparisons() -> Vec<&'static str> {
    COMPARISONS.iter().map(|(name, _)| *name).collect_vec()
}

/// The text of a comparison.
#[must_use]
pub fn comparison(name: &str) -> Option<&'static str> {
    COMPARISONS.iter().find(|(own, _)| *own == name).map(|(_, text)| *text)
}

/// The text of a scenario or a comparison.
#[must_use]
pub fn either(name: &str) -> Option<&'static str> {
    text(name).or_else(|| comparison(name))
}

/// The text of a scenario.
#[must_use]
pub fn text(name: &str) -> Option<&'static str> {
    FILES.iter().find(|(own, _)| *own == name).map(|(_, text)| *text)
}

/// One sentence on a scenario or comparison of the library: its `description`.
#[must_use]
pub fn about(name: &str) -> Option<String> {
    Document::parse(either(name)?, name, Shape::NOTHING, &[]).ok()?.field("description")?.read().ok()
}

/// The tags of a scenario.
#[must_use]
pub fn tags(name: &str) -> Vec<String> {
    let read = || Document::parse(text(name)?, name, Shape::NOTHING, &[]).ok()?.field("tags")?.read().ok();
    read().unwrap_or_default()
}

/// The tags that any scenario has, sorted.
#[must_use]
pub fn all_tags() -> Vec<String> {
    let mut all: Vec<String> = names().into_iter().flat_map(tags).collect_vec();
    all.order();
    all.dedup();
    all
}

/// What its opening comment says, without the comment marks.
#[must_use]
pub fn comment(name: &str) -> Option<String> {
    either(name).map(comment_of)
}

/// The comment that a file's text opens with, without its comment marks.
#[must_use]
pub fn comment_of(text: &str) -> String {
    let lines = text.lines().map_while(|line| line.trim_end().strip_prefix("//"));
    let lines: Vec<&str> = lines.map(|line| line.strip_prefix(' ').unwrap_or(line)).collect_vec();
    lines.join("\n")
}

/// The command that runs a file of the library: `run` for a scenario, `compare` for a comparison.
#[must_use]
pub fn verb(name: &str) -> &'static str {
    if text(name).is_some() { "run" } else { "compare" }
}
