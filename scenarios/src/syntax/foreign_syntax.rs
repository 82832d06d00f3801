//! Hints for common typos: syntax from other formats, and look-alike Unicode characters.
//!
//! Used only to explain parse errors. A file that parses may contain any of these characters.

/// Looks for a typo in the error span `text[start..end]`. Returns its offset in `text` and a suggested fix.
pub(super) fn explain(text: &str, start: usize, end: usize) -> Option<(usize, String)> {
    let (part, rest) = (&text[start..end], &text[start..]);
    let first = rest.chars().next()?;
    if let Some(help) = files::lookalike(first) {
        return Some((start, help));
    }
    if let Some(help) = product_spelling(&text[..start], rest) {
        return Some((start, help));
    }
    // If the error spans a whole list or record, the characters inside are not to blame.
    if part.contains(['(', '[', '{']) {
        return None;
    }
    let inside = part.char_indices().find_map(|(offset, c)| {
        let help = match c {
            _ if first == '"' || first == '\'' => None,
            '#' if offset == 0 || part[..offset].ends_with(' ') => {
                Some("`#` does not begin a comment; use `//`")
            }
            ';' => Some("`;` neither separates values nor begins a comment; use `,` or `//`"),
            '`' => Some("backticks do not quote text; use double quotes, as in \"5s\""),
            _ => None,
        };
        Some((start + offset, help.map(str::to_string).or_else(|| files::lookalike(c))?))
    });
    inside.or_else(|| foreign_letter(part).map(|(offset, help)| (start + offset, help)))
}

/// Like `explain`, for YAML and JSON, where a scalar may have any character.
pub(super) fn explain_in_data(text: &str, start: usize, end: usize) -> Option<(usize, String)> {
    let part = text[start..end].lines().next()?;
    let lookalike = part.char_indices().find_map(|(offset, c)| Some((offset, files::lookalike(c)?)));
    let comment =
        || part.find("//").map(|offset| (offset, "`//` does not begin a comment in YAML; use `#`".into()));
    let ron = || {
        let help = match part.split_once('(')? {
            ("Some", _) => "write the value without `Some`",
            _ => "YAML and JSON have `{Name: …}` where RON has `Name(…)`",
        };
        part.find('(').filter(|_| part.ends_with(')')).map(|offset| (offset, help.into()))
    };
    let found = lookalike.or_else(|| foreign_letter(part)).or_else(comment).or_else(ron);
    found.map(|(offset, help)| (start + offset, help))
}

/// Returns a hint if the error is inside a field's name with dots or hyphens, such as `min.insync.replicas`.
fn product_spelling(before: &str, rest: &str) -> Option<String> {
    let first = &before[before.trim_end_matches(|c: char| c.is_ascii_alphanumeric() || c == '_').len()..];
    let after = rest.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || "_.-".contains(c));
    let is_name =
        first.starts_with(char::is_alphabetic) && rest.starts_with(['.', '-']) && after.starts_with(':');
    let others = rest[..rest.len() - after.len()].replace(['.', '-'], "_");
    is_name.then(|| format!("a name has `_` in place of `.` and `-`; write `{first}{others}`"))
}

/// Returns a hint if `rest` starts with syntax from another format, such as `=` or a single quote.
pub(super) fn hint(rest: &str) -> Option<&'static str> {
    match rest.chars().next()? {
        '=' => Some("a field takes `:`, not `=`, as in `nodes: 5`"),
        '\'' => Some(SINGLE_QUOTES),
        _ => None,
    }
}

/// Hint for a string written in single quotes.
pub(super) const SINGLE_QUOTES: &str = "single quotes do not quote text; use double quotes, as in \"5s\"";

/// Returns the offset of a smart quote on the string's first line. The user probably meant it as the closing quote.
pub(super) fn smart_quote(string: &str) -> Option<usize> {
    let line = string.lines().next()?;
    line.find(['”', '“', '″', '»', '＂']).or_else(|| line.rfind('’'))
}

/// Finds a Cyrillic or Greek letter in a mostly Latin name. Returns its offset and a hint.
fn foreign_letter(name: &str) -> Option<(usize, String)> {
    let is_foreign = |c: char| ('\u{370}'..='\u{4ff}').contains(&c) && c != 'μ';
    let mut foreign = name.char_indices().filter(|(_, c)| is_foreign(*c));
    let (offset, c) = foreign.next()?;
    let latin = name.chars().filter(char::is_ascii_alphabetic).count();
    (latin > foreign.count()).then(|| {
        (offset, format!("`{c}` is a Cyrillic or Greek letter (U+{:04X}); retype the name", u32::from(c)))
    })
}
