//! The course: the book's lessons and the library, as files that the server sends or `--site` writes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use reports::pages::player::EngineLocation;
use reports::pages::player::course::CoursePages;
use reports::pages::player::source::engine_script;
use scenarios::catalog::Term;
use scenarios::format::header_comment::Header;
use scenarios::format::library;
use serde::Serialize;
use serde_json::json;
use sim_core::observers::recording::NODES_MAX;

use super::server::{Files, HOME};
use crate::cli::error::{CliError, cli_error};
use crate::out_dir::folder::{self, Contents};

/// The scenario of the home page.
pub(super) const SCENARIO: &str = "lesson/raft-sandbox";

/// The file of a site's WebAssembly engine.
const ENGINE: &str = "engine.js";
/// The file that marks a folder as a site, which `--site` may overwrite.
const MARKER: &str = "squall-course.txt";

macro_rules! book_files {
    ($($path:literal),* $(,)?) => { &[$(($path, include_str!(concat!("../../../book/src/", $path)))),*] };
}

/// The pages and the figures that the course takes from the book. The table in lessons.md orders the lessons.
const BOOK: &[(&str, &str)] = book_files![
    "lessons.md",
    "lessons/byzantine.md",
    "lessons/commit.md",
    "lessons/consistency.md",
    "lessons/gossip.md",
    "lessons/paxos.md",
    "lessons/quorums.md",
    "lessons/raft.md",
    "lessons/retries.md",
    "lessons/time.md",
    "lab.md",
    "lab/election.md",
    "lab/persistence.md",
    "lab/reads.md",
    "lab/replication.md",
    "glossary.md",
    "library.md",
    "player.md",
    "figures/cap/two-servers/staleness.svg",
    "figures/lessons/gossip-detection.svg",
    "figures/lessons/gossip-mistakes.svg",
    "figures/lessons/quorums-latency.svg",
    "figures/lessons/retries-availability.svg",
    "figures/raft/forgotten-vote/timeline.svg",
    "figures/stale-reads.svg",
];

/// The data from which the course's script makes its pages.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Content {
    /// The Markdown of each page, by its path without `.md`.
    texts: BTreeMap<&'static str, &'static str>,
    scenarios: Vec<Scenario>,
}

/// A scenario of the library.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Scenario {
    name: &'static str,
    about: String,
    tags: Vec<String>,
    /// Further text for the search.
    story: String,
}

/// Returns the files of the course, for players that find their engine at `engine`.
pub(super) fn files(engine: EngineLocation<'_>) -> Files {
    let (mut files, mut texts) = (Files::new(), BTreeMap::new());
    for &(path, text) in BOOK {
        if let Some(page) = path.strip_suffix(".md") {
            texts.insert(page, text);
        } else {
            files.insert(path.into(), text.into());
        }
    }
    let pages: Vec<&str> = texts.keys().copied().chain(["puzzles"]).collect();
    let is_playable = |name: &&str| library::nodes(name).is_none_or(|nodes| nodes <= NODES_MAX);
    let scenarios = library::names().into_iter().filter(is_playable).map(entry).collect();
    let content = json!(Content { texts, scenarios });
    let build = scenarios::format::build_id::build();
    files.extend(CoursePages { scenario: SCENARIO, pages: &pages, content: &content, engine, build }.files());
    files
}

fn entry(name: &'static str) -> Scenario {
    let Header { story, look_for, source, .. } = Header::of_library(name);
    let terms = Term::all().iter().filter(|term| term.scenario.as_deref() == Some(name));
    let words = terms.flat_map(|term| [&term.name].into_iter().chain(&term.aliases)).cloned();
    let story = Vec::from_iter(story.into_iter().chain([look_for, source]).chain(words)).join(" ");
    Scenario { name, about: library::about(name).unwrap_or_default(), tags: library::tags(name), story }
}

/// Writes the course to `dir`, and returns the path of its home page. Other files in `dir` stay.
pub(super) fn write_site(dir: &Path) -> Result<PathBuf, CliError> {
    let mut files = files(EngineLocation::Script(ENGINE));
    let names = Vec::from_iter(files.keys().map(String::as_str).chain([ENGINE, MARKER]));
    output::folder::check_names(dir, &names, dir.join(MARKER).exists())?;
    let Some(engine) = engine_script(scenarios::format::build_id::build()) else {
        return Err(cli_error(
            "--site requires the page's engine, which this build lacks. To include it, run `cargo xtask engine` in \
             Squall's sources and build again. `squall play` serves the course without it.",
        ));
    };
    files.insert(ENGINE.into(), engine);
    let _folder = folder::open(Some(dir), Contents::Other)?;
    output::folder::write(
        dir,
        MARKER,
        "`squall play --site` wrote this folder, and may overwrite its files.\n",
    )?;
    for (name, text) in &files {
        output::folder::write(dir, name, text)?;
    }
    Ok(dir.join(HOME))
}

#[cfg(test)]
mod tests {
    #[test]
    fn typescript_is_current() {
        typescript::Module::default().with::<super::Content>().check("course.ts");
    }
}
