//! Renders the glossary as Markdown, for `squall explain glossary` and the book.

use checks::consistency::anomalies::all_anomalies;

use super::Term;

/// Maximum length of a line of prose, as elsewhere in the book.
const WIDTH: usize = 120;

const OPENING: &str = "\
# Glossary

<!-- Edit scenarios/src/catalog/glossary/terms.ron, then run: squall explain glossary > book/src/glossary.md -->

The terms that the player and the lessons use, by topic. `squall explain NAME` prints one of them, as in
`squall explain \"stale read\"`.
";

/// Returns the whole glossary as a Markdown page: the terms by topic, then the names of violations.
#[must_use]
pub fn glossary_page() -> String {
    let topics = Term::all().chunk_by(|a, b| a.topic == b.topic).map(topic);
    let rows = all_anomalies().map(|(name, about)| format!("| {name} | {about} |\n"));
    format!(
        "{OPENING}{}\n## Names of violations\n\nA check that fails names what it found.\n\n\
         | name | meaning |\n|---|---|\n{}",
        topics.collect::<String>(),
        rows.collect::<String>()
    )
}

/// Renders the terms of one topic in alphabetical order.
fn topic(terms: &[Term]) -> String {
    let Some(first) = terms.first() else { return String::new() };
    let mut sorted: Vec<&Term> = terms.iter().collect();
    sorted.sort_by_key(|term| term.name.to_lowercase());
    let page = if first.has_lesson() { "the lesson" } else { "the chapter" };
    // The prefix keeps the heading's anchor apart from that of a term with the same name.
    let heading = format!("\n## Topic: {}\n\nSee [{page}]({}).\n", first.topic, first.page);
    sorted.into_iter().map(entry).fold(heading, |text, entry| text + &entry)
}

fn entry(term: &Term) -> String {
    let mut letters = term.definition.chars();
    let mut text: String = letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect();
    if !term.aliases.is_empty() {
        text += &format!(" Also: *{}*.", term.aliases.join(", "));
    }
    let example = term.scenario.as_ref().map(|scenario| format!("\nExample: `squall play {scenario}`\n"));
    format!("\n### {}\n\n{}\n{}", term.name, wrapped(&text), example.unwrap_or_default())
}

/// Breaks `text` into lines. A line begins only with a letter, because Markdown reads `+` or `>` there as markup.
fn wrapped(text: &str) -> String {
    const NO_BREAK: &str = "\u{a0}";
    let mut words = text.split_whitespace();
    let mut joined = words.next().unwrap_or_default().to_string();
    for word in words {
        joined += if word.starts_with(char::is_alphabetic) { " " } else { NO_BREAK };
        joined += word;
    }
    let options =
        textwrap::Options::new(WIDTH).break_words(false).word_splitter(textwrap::WordSplitter::NoHyphenation);
    textwrap::fill(&joined, options).replace(NO_BREAK, " ")
}
