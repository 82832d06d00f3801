//! The scenarios and comparisons embedded in the program.
//!
//! `library/<group>/<name>.ron` becomes the scenario `<group>/<name>`, and `comparisons/<group>/<name>.ron` becomes a
//! comparison. Adding the file is enough to register it.

use sim_core::types::describe::Shape;

use crate::format::schema::{FILE_SHAPE, RunSpec};
use crate::syntax::Document;

/// Name and contents of each library scenario, sorted by name.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/library.rs"));

/// The group of the scenarios that start real servers.
const SERVERS: &str = "server/";

/// The name, within a model's group, of the scenario for which the model's name stands.
pub(crate) const HEALTHY: &str = "healthy";

/// Name and contents of each library comparison.
const COMPARISONS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/comparisons.rs"));

/// Returns the sorted names of the library's scenarios, such as `raft/healthy`. Each runs without consent, and gives
/// the same result on every machine.
#[must_use]
pub fn names() -> Vec<&'static str> {
    FILES.iter().map(|(name, _)| *name).filter(|name| !name.starts_with(SERVERS)).collect()
}

/// Like [`names`], with the scenarios that start real servers, if this build can run those.
#[must_use]
pub fn listed() -> Vec<&'static str> {
    if cfg!(feature = "programs") { FILES.iter().map(|(name, _)| *name).collect() } else { names() }
}

/// Returns the sorted names of the library's comparisons, such as `compare/jitter`.
#[must_use]
pub fn comparisons() -> Vec<&'static str> {
    COMPARISONS.iter().map(|(name, _)| *name).collect()
}

/// Returns the text of a library comparison.
#[must_use]
pub fn comparison(name: &str) -> Option<&'static str> {
    COMPARISONS.iter().find(|(entry_name, _)| *entry_name == name).map(|(_, text)| *text)
}

/// Returns the text of a library scenario or comparison. A model's name stands for its healthy scenario.
#[must_use]
pub fn either(name: &str) -> Option<&'static str> {
    let is_file = || std::path::Path::new(name).is_file();
    text(name).or_else(|| comparison(name)).or_else(|| text(healthy(name).filter(|_| !is_file())?))
}

/// Returns the name of the scenario that shows a model at work, without faults: `zab/healthy` for `Zab`.
#[must_use]
pub fn healthy(model: &str) -> Option<&'static str> {
    let wanted = format!("{}/{HEALTHY}", crate::syntax::letters(model));
    FILES.iter().map(|(name, _)| *name).find(|name| *name == wanted)
}

/// Returns the text of a library scenario.
#[must_use]
pub fn text(name: &str) -> Option<&'static str> {
    FILES.iter().find(|(entry_name, _)| *entry_name == name).map(|(_, text)| *text)
}

/// Returns the one-sentence `description` of a library scenario or comparison.
#[must_use]
pub fn about(name: &str) -> Option<String> {
    Document::parse(either(name)?, name, Shape::NOTHING, &[]).ok()?.field("description")?.read().ok()
}

/// Returns the tags of a library scenario.
#[must_use]
pub fn tags(name: &str) -> Vec<String> {
    let read = || Document::parse(text(name)?, name, Shape::NOTHING, &[]).ok()?.field("tags")?.read().ok();
    read().unwrap_or_default()
}

/// Returns the `cluster.nodes` of a library scenario, if it has that field.
#[must_use]
pub fn nodes(name: &str) -> Option<u32> {
    Document::parse(text(name)?, name, Shape::NOTHING, &[])
        .ok()?
        .field("cluster")?
        .field("nodes")?
        .read()
        .ok()
}

/// Returns the `run` of a library scenario.
pub(crate) fn run(name: &str) -> Option<RunSpec> {
    Document::parse(text(name)?, name, FILE_SHAPE, &[]).ok()?.field("run")?.read().ok()
}

/// Returns the text of a library scenario's model, with its settings.
pub(crate) fn model(name: &str) -> Option<String> {
    Document::parse(text(name)?, name, FILE_SHAPE, &[]).ok()?.text_at("model").map(String::from)
}

/// Returns all tags used in the library, sorted.
#[must_use]
pub fn all_tags() -> Vec<String> {
    let mut all: Vec<String> = listed().into_iter().flat_map(tags).collect();
    all.sort();
    all.dedup();
    all
}

/// Returns the header comment of a library scenario or comparison, without the `//` markers.
#[must_use]
pub fn comment(name: &str) -> Option<String> {
    either(name).map(comment_of)
}

/// Returns the comment at the top of `text`, without the `//` markers.
#[must_use]
pub fn comment_of(text: &str) -> String {
    crate::syntax::comment::opening(text.lines(), "//")
}

/// Returns the subcommand that runs a library file: `run` for a scenario, `compare` for a comparison.
#[must_use]
pub fn verb(name: &str) -> &'static str {
    if text(name).is_some() { "run" } else { "compare" }
}
