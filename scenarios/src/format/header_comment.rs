//! Parses a scenario file's header comment into sections: description, `Source:`, `Look for:` and `Change next:`.
//!
//! In library files, only `Source:`, which cites real-world bugs, is optional. Users' files need no sections.
//! Unrecognized text becomes part of the description.

use crate::format::build_id::program;
use crate::format::escape::{as_options, file_argument, quoted};
use crate::format::library;

/// A scenario file's header comment, split into sections. Missing sections are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Header {
    /// Paragraphs that describe what happens in the run.
    pub story: Vec<String>,
    /// The `Source:` section: references and URLs for the incident or paper.
    pub source: String,
    /// The `Look for:` section: what to watch for in the results.
    pub look_for: String,
    /// The `Change next:` section: suggested experiments and their effects.
    pub changes: Vec<Suggestion>,
}

/// A suggested experiment: one item of the `Change next:` section.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Suggestion {
    /// The override or command to try.
    pub action: Action,
    /// Description of the expected effect.
    pub effect: String,
}

/// The action of a `Change next:` item, parsed from the text in backticks before the item's colon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Overrides for this scenario, each `path=value`.
    Set(Vec<String>),
    /// The name of another library file, such as `raft/healthy`.
    Other(String),
    /// A complete command line, split into words.
    Command(Vec<String>),
    /// The item is plain text with no recognized action.
    None,
}

/// The section of the header comment that a line belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Section {
    Story,
    Source,
    LookFor,
    Changes,
}

const HEADINGS: [(&str, Section); 3] =
    [("Source:", Section::Source), ("Look for:", Section::LookFor), ("Change next:", Section::Changes)];

/// Returns the lines of a comment that still hold after a change: all before `Look for:` or `Change next:`.
pub(crate) fn story_of(comment: &str) -> String {
    let is_about_run = |line: &str| HEADINGS[1..].iter().any(|(name, _)| line.trim().starts_with(name));
    Vec::from_iter(comment.lines().take_while(|line| !is_about_run(line))).join("\n").trim_end().into()
}

impl Header {
    /// Parses the header of a library file. Returns an empty header if there is no such file.
    #[must_use]
    pub fn of_library(name: &str) -> Header {
        Header::of(&library::comment(name).unwrap_or_default())
    }

    /// Parses a header comment whose `//` markers have been removed.
    #[must_use]
    pub fn of(comment: &str) -> Header {
        let mut paragraphs: Vec<(Section, String)> = Vec::new();
        let (mut part, mut is_new) = (Section::Story, true);
        for line in comment.lines().map(str::trim) {
            let heading = HEADINGS.iter().find_map(|(name, part)| Some((*part, line.strip_prefix(name)?)));
            let (section, text) = heading.unwrap_or((part, line));
            let item = text.strip_prefix("- ").filter(|_| section == Section::Changes);
            is_new |= heading.is_some() || item.is_some() || text.is_empty();
            part = section;
            let text = item.unwrap_or(text).trim();
            match paragraphs.last_mut() {
                _ if text.is_empty() => continue,
                Some((_, last)) if !is_new => *last += &format!(" {text}"),
                _ => paragraphs.push((part, text.to_string())),
            }
            is_new = false;
        }
        let of = |part| {
            paragraphs.iter().filter(move |(section, _)| *section == part).map(|(_, text)| text.clone())
        };
        let text = |part| of(part).collect::<Vec<_>>().join(" ");
        Header {
            story: of(Section::Story).collect(),
            source: text(Section::Source),
            look_for: text(Section::LookFor),
            changes: of(Section::Changes).map(|item| Suggestion::of(&item)).collect(),
        }
    }

    /// Returns a message about the first missing or malformed section that a library file requires.
    #[must_use]
    pub fn first_problem(&self) -> Option<String> {
        let unclear = self.changes.iter().find(|change| change.action == Action::None);
        match self {
            _ if self.story.is_empty() => Some("the opening comment does not say what happens".into()),
            _ if self.look_for.is_empty() => Some("the opening comment has no part \"Look for:\"".into()),
            _ if self.changes.is_empty() => Some("the opening comment has no part \"Change next:\"".into()),
            _ => unclear.map(|change| {
                format!("\"{}\" does not have the form \"`path=value`: effect\"", change.effect)
            }),
        }
    }
}

impl Suggestion {
    fn of(item: &str) -> Suggestion {
        let plain = || Suggestion { action: Action::None, effect: item.to_string() };
        let Some((actions, effect)) = item.split_once("`: ").filter(|_| item.starts_with('`')) else {
            return plain();
        };
        // After splitting on backticks, every second piece is a code span.
        let codes: Vec<String> = actions.split('`').skip(1).step_by(2).map(String::from).collect();
        let action = match codes.first() {
            Some(first) if first.starts_with("squall ") => Action::Command(words(first)),
            Some(first) if first.contains('=') => Action::Set(codes),
            Some(first) if library::either(first).is_some() => Action::Other(first.clone()),
            _ => return plain(),
        };
        Suggestion { action, effect: effect.to_string() }
    }

    /// Returns the command line that tries this change. `verb` is the subcommand that runs the file `name`.
    #[must_use]
    pub fn command(&self, verb: &str, name: &str, seed: Option<u64>) -> Option<String> {
        let seed = seed.map_or_else(String::new, |seed| format!(" --seed {seed}"));
        match &self.action {
            Action::Set(overrides) => {
                Some(format!("{} {verb} {}{seed}{}", program(), file_argument(name), as_options(overrides)))
            }
            Action::Other(other) => Some(format!("{} {} {other}", program(), library::verb(other))),
            Action::Command(words) => {
                Some(words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" "))
            }
            Action::None => None,
        }
    }
}

/// Splits a command at its spaces. A word that begins with a quotation mark goes on to the closing one.
fn words(command: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut rest = command.trim();
    while !rest.is_empty() {
        let quoted = ['\'', '"'].into_iter().find_map(|mark| rest.strip_prefix(mark)?.split_once(mark));
        let (word, after) = quoted.or_else(|| rest.split_once(' ')).unwrap_or((rest, ""));
        words.push(word.into());
        rest = after.trim_start();
    }
    words
}

#[cfg(test)]
mod tests {
    use super::{Action, Header, words};

    #[test]
    fn a_quoted_argument_is_one_word() {
        let found = words(r#"squall run a --set 'faults[0].when=At("2 s")' "b c" d="e""#);
        assert_eq!(found, ["squall", "run", "a", "--set", r#"faults[0].when=At("2 s")"#, "b c", r#"d="e""#]);
    }

    #[test]
    fn a_comment_has_three_parts() {
        let opening = Header::of(
            "Two nodes\nmeet.\n\nSource: a paper\n(2020).\n\nLook for: a dip in\n`latency.svg`.\n\nChange next:\n- `cluster.nodes=3`, `run.seed=2`: more\n  nodes.\n- `raft/healthy`: no fault.\n- `squall explain Crash`: the fault.",
        );
        assert_eq!(
            (opening.story.as_slice(), opening.source.as_str()),
            (&["Two nodes meet.".into()][..], "a paper (2020).")
        );
        assert_eq!(opening.look_for, "a dip in `latency.svg`.");
        let commands: Vec<_> =
            opening.changes.iter().map(|change| change.command("run", "-x.ron", Some(7))).collect();
        assert_eq!(
            commands.iter().flatten().collect::<Vec<_>>(),
            [
                "squall run ./-x.ron --seed 7 --set cluster.nodes=3 --set run.seed=2",
                "squall run raft/healthy",
                "squall explain Crash",
            ]
        );
        assert_eq!((opening.changes[0].effect.as_str(), opening.first_problem()), ("more nodes.", None));
    }

    #[test]
    fn a_comment_of_another_form_stays_text() {
        let opening = Header::of("Mine.\n\nOurs.\nChange next: the rate (twice as much)");
        assert_eq!(opening.story, ["Mine.", "Ours."]);
        assert_eq!(opening.changes[0].action, Action::None);
        assert_eq!(opening.changes[0].effect, "the rate (twice as much)");
        assert!(opening.first_problem().is_some_and(|reason| reason.contains("Look for")));
        assert_eq!(Header::of(""), Header::default());
    }
}
