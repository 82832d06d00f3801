//! Converts finished HTML, SVG and XML documents to text.
//!
//! Documents are [`maud::Html`]: `html!` escapes each interpolated value unless it already is markup.

use maud::Html;

const BLOCK_BYTES: usize = 64;

/// The text of a finished document. U+FFFD replaces control characters, which XML 1.0 forbids even when escaped, and
/// bidirectional overrides, which would reorder the text around them.
#[must_use]
pub fn finish(document: Html) -> String {
    let is_forbidden = |c: char| match c {
        '\t' | '\n' | '\r' => false,
        '\u{fffe}' | '\u{ffff}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => true,
        c => c.is_control(),
    };
    let text = document.into_string();
    // Most of a page is printable ASCII, which the processor tests a block at a time.
    let has_forbidden = |(index, block): (usize, &[u8])| {
        let start = index * BLOCK_BYTES;
        !block.iter().fold(true, |is_plain, byte| is_plain & (b' '..=b'~').contains(byte))
            && text[text.floor_char_boundary(start)..text.ceil_char_boundary(start + block.len())]
                .contains(is_forbidden)
    };
    if text.as_bytes().chunks(BLOCK_BYTES).enumerate().any(has_forbidden) {
        text.replace(is_forbidden, "\u{fffd}")
    } else {
        text
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_forbidden_character_is_replaced_wherever_it_is() {
        for before in 0..2 * super::BLOCK_BYTES {
            let text = |middle: char| format!("{}{middle}é", "a".repeat(before));
            for (given, shown) in [('\u{202e}', '\u{fffd}'), ('\u{7f}', '\u{fffd}'), ('\n', '\n'), ('→', '→')]
            {
                assert_eq!(super::finish(maud::html! { (text(given)) }), text(shown));
            }
        }
    }
}
