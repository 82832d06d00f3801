//! Converts finished HTML, SVG and XML documents to text.
//!
//! Documents are [`maud::Markup`]: `html!` escapes each interpolated value unless it already is markup.

use maud::Markup;

/// The text of a finished document. U+FFFD replaces control characters, which XML 1.0 forbids even when escaped, and
/// bidirectional overrides, which would reorder the text around them.
#[must_use]
pub fn finish(document: Markup) -> String {
    let is_forbidden = |c: char| match c {
        '\t' | '\n' | '\r' => false,
        '\u{fffe}' | '\u{ffff}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => true,
        c => c.is_control(),
    };
    document.into_string().replace(is_forbidden, "\u{fffd}")
}
