//! Renders scenario errors with their source line and a caret, in the style of rustc.

use std::fmt;

use annotate_snippets::{AnnotationKind, Level, Renderer, Snippet};

use crate::syntax::error::{Correction, ParseError};
use crate::syntax::foreign_syntax;
use crate::syntax::notation::is_data;
use crate::syntax::tree::Source;

/// An error in a scenario's text or in an override, with its source location.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// One-sentence description of the error.
    pub message: String,
    /// File name, or `--set` for an override.
    pub file: String,
    /// One-based line number.
    pub line: usize,
    /// One-based column, in characters.
    pub column: usize,
    /// Text of the source line.
    pub text: String,
    /// Number of characters to underline. At least 1.
    pub width: usize,
    /// Path of the offending field, or empty if the error concerns the whole document.
    pub path: String,
    /// Description of the valid values, unless `message` already includes it.
    pub expected: Option<String>,
    /// A suggested fix.
    pub help: Option<String>,
    /// The change that `help` suggests.
    pub correction: Option<Correction>,
    /// Whether the value is wrong in itself, whatever the rest of the file says.
    pub is_local: bool,
}

/// The name of an override's text in errors.
pub(super) const OVERRIDE: &str = "--set";

impl Diagnostic {
    #[must_use]
    pub fn is_in_override(&self) -> bool {
        self.file == OVERRIDE
    }

    pub(crate) fn new(problem: ParseError, sources: &[Source]) -> Box<Diagnostic> {
        let path = problem.path_text();
        let mut problem = *problem.0;
        let source = problem.span.map_or(0, |span| span.source as usize).min(sources.len() - 1);
        let Source { label, text } = &sources[source];
        let (start, end) = problem.span.map_or((0, 0), |span| (span.start, span.end));
        let (start, end) = (floor(text, start), floor(text, end.max(start)));
        // A line such as a fault's is one value, of which only a word may be wrong.
        let word = problem.correction.as_ref().filter(|_| text[start..end].contains(' '));
        let word =
            word.and_then(|word| Some((start + text[start..end].find(&word.typed)?, word.typed.len())));
        let (start, end) = word.map_or((start, end), |(start, length)| (start, start + length));
        let is_data = source == 0 && is_data(text, label);
        if let Some(in_data) = problem.in_data.take().filter(|_| is_data) {
            (problem.message, problem.help) = in_data;
        }
        let explain = if is_data { foreign_syntax::explain_in_data } else { foreign_syntax::explain };
        let (start, end, help) = match problem.span.and_then(|_| explain(text, start, end)) {
            Some((at, help)) => (at, at, Some(help)),
            None => (start, end, problem.help),
        };
        let line_start = text[..start].rfind('\n').map_or(0, |i| i + 1);
        let line_end = text[start..].find('\n').map_or(text.len(), |i| start + i);
        let end = end.clamp(start, line_end);
        Box::new(Diagnostic {
            message: one_line(&problem.message),
            file: label.clone(),
            line: text[..start].matches('\n').count() + 1,
            column: text[line_start..start].chars().count() + 1,
            text: text[line_start..line_end].trim_end_matches('\r').to_string(),
            width: text[start..end].chars().count().max(1),
            path: one_line(&path),
            expected: problem.expected,
            help: help.as_deref().map(one_line),
            correction: problem.correction,
            is_local: !problem.is_omission,
        })
    }
}

/// Escapes newlines and limits the length of a message that may quote arbitrary input.
fn one_line(sentence: &str) -> String {
    files::abridged_lines(&sentence.replace('\n', "\\n"))
}

/// Returns the nearest character boundary at or before `position`.
fn floor(text: &str, position: usize) -> usize {
    let mut position = position.min(text.len());
    while !text.is_char_boundary(position) {
        position -= 1;
    }
    position
}

/// Width of a rendered diagnostic. A longer source line keeps only the part around the carets.
const COLUMNS: usize = 110;

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let offset = |chars: usize| self.text.char_indices().nth(chars).map_or(self.text.len(), |(at, _)| at);
        let before = self.column.saturating_sub(1);
        let span = offset(before)..offset(before.saturating_add(self.width));
        let snippet = Snippet::source(&self.text)
            .path(&self.file)
            .line_start(self.line)
            .annotation(AnnotationKind::Primary.span(span));
        let path = Some(&self.path).filter(|path| !path.is_empty());
        let notes = [("field", path), ("expected", self.expected.as_ref()), ("help", self.help.as_ref())]
            .into_iter()
            .filter_map(|(name, text)| Some(Level::NOTE.with_name(name).message(text?)));
        let report = Level::ERROR.no_name().primary_title(&self.message).element(snippet).elements(notes);
        f.write_str(&Renderer::plain().term_width(COLUMNS).render(&[report]))
    }
}

#[cfg(test)]
mod tests {
    use super::Diagnostic;

    fn rendered(text: &str, column: usize, width: usize) -> String {
        let (message, file, path) = ("wrong".into(), "a.ron".into(), "cluster".into());
        Diagnostic {
            message,
            file,
            line: 7,
            column,
            text: text.into(),
            width,
            path,
            expected: None,
            help: None,
            correction: None,
            is_local: true,
        }
        .to_string()
    }

    #[test]
    fn carets_stand_under_the_text_and_columns_count_characters() {
        let expected =
            "wrong\n --> a.ron:7:5\n  |\n7 | 日本␛ nodse\n  |       ^^^^^\n  |\n  = field: cluster";
        assert_eq!(rendered("日本\u{1b} nodse", 5, 5), expected);
    }

    #[test]
    fn a_long_line_is_abridged_and_keeps_its_column() {
        let text = rendered(&"ab ".repeat(1_000), 2_002, 2);
        assert!(text.contains("a.ron:7:2002") && text.contains("^^") && text.len() < 300, "{text}");
    }

    #[test]
    fn any_position_has_a_caret() {
        for line in ["", "\t", "é\u{301}日", &" ".repeat(200), &"日\t".repeat(100)] {
            for (column, width) in [(1, 1), (2, 1), (0, 0), (3, usize::MAX), (150, 40), (usize::MAX, 1)] {
                assert!(rendered(line, column, width).contains('^'), "{line:?} {column} {width}");
            }
        }
    }
}
