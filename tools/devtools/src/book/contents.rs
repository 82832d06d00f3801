//! Generates the book's pages for the scenario library: one per file, one per group of files, and their table of
//! contents.
//!
//! Groups appear in the order in which `library.md` links to them. A group's files appear in the order in which the
//! group's hand-written note links to them. Unlinked entries come last, sorted by name.

use std::collections::BTreeMap;

use scenarios::format::header_comment::Header;
use scenarios::format::library;

use super::page::{Material, page};
use super::site;
use super::vocabulary::vocabulary;

/// The generated library section of the book.
pub struct Library {
    /// Page text by path, relative to the book's pages directory.
    pub pages: BTreeMap<String, String>,
    /// The lines that follow the hand-written part of `SUMMARY.md`.
    pub summary: String,
}

/// Generates all library pages from the overview page, the optional notes and each run's output.
///
/// # Errors
/// Lists the files whose header comment is incomplete.
pub fn library(
    overview: &str,
    note: &dyn Fn(&str) -> Option<String>,
    material: &dyn Fn(&str) -> Material,
) -> Result<Library, String> {
    let mut groups: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for name in library::names().into_iter().chain(library::comparisons()) {
        groups.entry(name.split('/').next().unwrap_or(name)).or_default().push(name);
    }
    let mut groups: Vec<(&str, Vec<&str>)> = groups.into_iter().collect();
    groups.sort_by_key(|(group, _)| place(overview, &format!("/notes/{group}.md)")));

    let mut written = Library { pages: BTreeMap::new(), summary: String::new() };
    let mut complaints = Vec::new();
    for (group, mut names) in groups {
        let introduction = note(group).unwrap_or_else(|| format!("# {group}\n"));
        names.sort_by_key(|name| (place(&introduction, &format!("/{name}.ron)")), *name));
        let title = introduction.lines().next().unwrap_or(group).trim_start_matches("# ");
        written.summary += &format!("- [{title}](library/{group}.md)\n");
        let mut table = String::from("| file | content |\n|---|---|\n");
        for name in names {
            let comment = Header::of_library(name);
            complaints.extend(comment.first_problem().map(|reason| format!("{name}: {reason}")));
            let own_note = note(name).map(|text| site::convert(&format!("book/notes/{name}.md"), &text));
            let text = page(name, &comment, own_note.as_deref(), &material(name));
            written.pages.insert(format!("library/{name}.md"), text);
            let short = name.split_once('/').map_or(name, |(_, short)| short);
            written.summary += &format!("  - [{short}](library/{name}.md)\n");
            table += &format!("| [{short}]({name}.md) | {} |\n", library::about(name).unwrap_or_default());
        }
        let introduction = site::convert(&format!("book/notes/{group}.md"), &introduction);
        let text = format!("{}\n\n## All files\n\n{table}", introduction.trim_end());
        written.pages.insert(format!("library/{group}.md"), text);
    }
    written.pages.insert("vocabulary.md".into(), vocabulary());
    if complaints.is_empty() { Ok(written) } else { Err(complaints.join("\n")) }
}

/// Returns the position of `link` in `text`, or `usize::MAX` if it is absent.
fn place(text: &str, link: &str) -> usize {
    text.find(link).unwrap_or(usize::MAX)
}
