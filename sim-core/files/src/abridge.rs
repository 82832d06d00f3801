//! Truncation of error messages that quote very long input.

use std::borrow::Cow;

/// Maximum length of a word (characters without a space) before it is truncated. Large enough for file paths.
const WORD_MAX: usize = 240;
/// Maximum length of a line before it is truncated. Large enough for lists of valid names.
const LINE_MAX: usize = 1000;
/// Maximum number of lines in a message before it is truncated.
const LINES_MAX: usize = 16;

/// Truncates `text` to `max_chars` characters, and appends an ellipsis if anything was cut.
#[must_use]
pub fn shortened(text: &str, max_chars: usize) -> String {
    text.char_indices().nth(max_chars).map_or_else(|| text.into(), |(end, _)| format!("{}…", &text[..end]))
}

/// Truncates `text` to at most `max` characters by replacing its middle with a count of the omitted characters. `max`
/// should be at least 80, to leave room for the count.
#[must_use]
pub fn truncate_middle(text: &str, max: usize) -> Cow<'_, str> {
    let length = text.chars().count();
    if length <= max {
        return Cow::Borrowed(text);
    }
    let kept = max / 4;
    let head: String = text.chars().take(kept).collect();
    let tail: String = text.chars().skip(length - kept).collect();
    Cow::Owned(format!("{head}…[{} more characters]…{tail}", length - 2 * kept))
}

/// Truncates overlong words and lines in `message`, and omits the middle lines if there are too many.
#[must_use]
pub fn abridged(message: &str) -> String {
    let lines: Vec<&str> = message.split('\n').collect();
    if lines.len() <= LINES_MAX {
        return abridged_lines(message);
    }
    let kept = LINES_MAX / 4;
    let (head, tail) = (lines[..kept].join("\n"), lines[lines.len() - kept..].join("\n"));
    abridged_lines(&format!("{head}\n…[{} more lines]…\n{tail}", lines.len() - 2 * kept))
}

/// Truncates overlong words and lines in `text`, without removing any line.
#[must_use]
pub fn abridged_lines(text: &str) -> String {
    let line = |line: &str| {
        let words: Vec<Cow<'_, str>> = line.split(' ').map(|word| truncate_middle(word, WORD_MAX)).collect();
        let short = words.join(" ");
        if short.chars().count() > LINE_MAX {
            truncate_middle(line, LINE_MAX / 2).into_owned()
        } else {
            short
        }
    };
    text.split('\n').map(line).collect::<Vec<String>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::{abridged, shortened, truncate_middle};

    #[test]
    fn only_a_text_that_was_cut_ends_with_an_ellipsis() {
        assert_eq!([shortened("été", 3), shortened("été", 2)], ["été", "ét…"]);
    }

    #[test]
    fn an_ordinary_message_is_unchanged() {
        let message = "expected a value, found `#`\n --> a.ron:1:1\n  |\n1 |   # note\n  |   ^\n";
        assert_eq!(abridged(message), message);
    }

    #[test]
    fn huge_input_keeps_its_start_and_its_end() {
        assert_eq!(
            truncate_middle(&"é".repeat(81), 80),
            format!("{0}…[41 more characters]…{0}", "é".repeat(20))
        );
        for input in ["x".repeat(1 << 20), "x ".repeat(1 << 19), "x\n".repeat(1 << 19)] {
            let short = abridged(&format!("no file \"{input}\"; name another"));
            assert!(short.len() < 400 && short.lines().count() < 10, "{short}");
            assert!(short.starts_with("no file \"x") && short.ends_with("\"; name another"), "{short}");
        }
    }
}
