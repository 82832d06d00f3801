//! Hints for common typing mistakes in history files: comments and quotes from other languages, and lookalike Unicode
//! characters.

use super::scan::ParseError;

/// Rejects a bare word that contains a Unicode lookalike of an ASCII character, such as a curly quote. EDN would read
/// `“a”` as a symbol, which differs from `"a"`.
#[inline]
pub(crate) fn check_word(word: &[u8], at: usize) -> Result<(), ParseError> {
    if word.is_ascii() {
        return Ok(());
    }
    let found =
        String::from_utf8_lossy(word).char_indices().find_map(|(i, c)| Some((i, files::lookalike(c)?)));
    found.map_or(Ok(()), |(offset, help)| Err(ParseError::new(at + offset, help)))
}

/// The hint for a string in single quotes.
pub(crate) const SINGLE_QUOTES: &str = "single quotes do not quote text; use double quotes";

/// Finds a likely typo that explains the error at offset `at`. Searches that line, then earlier lines with an unclosed
/// string.
pub(crate) fn near(text: &str, at: usize) -> Option<(usize, String)> {
    on_line(text, at).or_else(|| {
        let mut start = 0;
        let mut lines = text[..text.floor_char_boundary(at)].split_inclusive('\n').map(|line| {
            start += line.len();
            (start - line.len(), line)
        });
        let (start, _) = lines.find(|(_, line)| !line.is_ascii() && line.matches('"').count() % 2 == 1)?;
        on_line(text, start)
    })
}

/// Returns the offset and a hint for the first typo on the line that contains offset `at`.
fn on_line(text: &str, at: usize) -> Option<(usize, String)> {
    let at = text.floor_char_boundary(at);
    let start = text[..at].rfind('\n').map_or(0, |end| end + 1);
    let line = text[start..].lines().next()?;
    let (mut is_quoted, mut is_escaped, mut quoted) = (false, false, None);
    for (offset, c) in line.char_indices() {
        if is_quoted {
            // A curly quote here may have been meant to end the string. Report it only if the line has no other typo.
            quoted = quoted.or_else(|| Some((start + offset, files::lookalike(c)?)));
        } else if let Some(help) = foreign_syntax_hint(&line[..offset], &line[offset..]).map(str::to_owned) {
            return Some((start + offset, help));
        } else if let Some(help) = files::lookalike(c) {
            return Some((start + offset, help));
        } else if c == ';' {
            break;
        }
        is_quoted ^= c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
    }
    quoted
}

/// Returns a hint if `rest` starts with syntax from another language. Call it only outside strings.
fn foreign_syntax_hint(before: &str, rest: &str) -> Option<&'static str> {
    let is_apart = before.chars().next_back().is_none_or(|c| c.is_whitespace() || "{}[](),:".contains(c));
    match rest.as_bytes() {
        [b'#', b'{' | b'_' | b':' | b'#' | b'!' | b'[', ..] if !rest.starts_with("## ") => None,
        // A tag, as in `#jepsen.history.Op{…}` or `#inst "…"`.
        [b'#', first, ..] if first.is_ascii_alphabetic() && (!before.is_empty() || rest.contains('{')) => {
            None
        }
        [b'#', ..] if is_apart => {
            Some("`#` does not begin a comment; EDN uses `;`, and JSON has no comments")
        }
        [b'/', b'/' | b'*', ..] if is_apart => {
            Some("`//` and `/*` do not begin a comment; EDN uses `;`, and JSON has no comments")
        }
        [b'\'', ..] if is_apart => Some(SINGLE_QUOTES),
        [b'=', ..] if before.trim_end().ends_with('"') => Some("a JSON field takes `:`, not `=`"),
        [b'=', ..] if before.contains('{') => Some("a field has no `=`; write `:process 0` in EDN"),
        _ => None,
    }
}
