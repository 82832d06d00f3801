//! Decoding of file contents to text: handles gzip, byte-order marks, UTF-16 and line endings.

use std::borrow::Cow;
use std::io::{Error, ErrorKind, Read, Result};
use std::path::Path;

use encoding_rs::UTF_8;

use crate::file_type;
use crate::gzip::{MAGIC, Unpacked};

/// A zero among this many first bytes shows that a file is not text. A later one is left to the parser.
const START_BYTES: usize = 64;

/// Reads a file as text.
///
/// # Errors
/// Fails on an I/O error, if `path` is a directory, or if [`text`] cannot decode the contents.
pub fn read(path: &Path) -> Result<String> {
    if path.is_dir() {
        return Err(Error::new(ErrorKind::IsADirectory, "is a directory; name a file in it"));
    }
    let bytes = std::fs::read(path)?;
    crate::note_input(path);
    text(&bytes).map(Cow::into_owned)
}

/// Decodes UTF-8, or UTF-16 with a byte-order mark, optionally gzipped. Normalizes line endings to `\n`.
///
/// # Errors
/// Fails on a non-text format or an invalid encoding. The error names the format or the first invalid byte, and says
/// how to convert the file.
pub fn text(bytes: &[u8]) -> Result<Cow<'_, str>> {
    if bytes.starts_with(&MAGIC) {
        let mut unpacked = Vec::with_capacity(bytes.len().saturating_mul(8).min(1 << 28));
        Unpacked::of(bytes).read_to_end(&mut unpacked)?;
        return Ok(Cow::Owned(decoded(&unpacked)?.into_owned()));
    }
    decoded(bytes)
}

/// Returns the 1-based line and column of byte offset `at`. Columns count characters.
#[must_use]
pub fn line_and_column(text: &[u8], at: usize) -> (usize, usize) {
    let before = &text[..at.min(text.len())];
    let start = before.iter().rposition(|&byte| byte == b'\n').map_or(0, |end| end + 1);
    let line = 1 + before.iter().filter(|&&byte| byte == b'\n').count();
    // Count characters by skipping UTF-8 continuation bytes (10xxxxxx).
    (line, 1 + before[start..].iter().filter(|&&byte| byte & 0xc0 != 0x80).count())
}

fn decoded(bytes: &[u8]) -> Result<Cow<'_, str>> {
    file_type::check(bytes)?;
    let (text, encoding, is_malformed) = UTF_8.decode(bytes);
    if let Some(at) = text.bytes().take(START_BYTES).position(|byte| byte == 0) {
        let (line, column) = line_and_column(text.as_bytes(), at);
        return Err(unreadable(format!(
            "line {line}, column {column} has a zero byte, as in a binary file, or UTF-16 without a byte-order mark; \
             name a text file, or save this one as UTF-8"
        )));
    }
    if !is_malformed {
        return Ok(normalize_newlines(text));
    }
    Err(unreadable(match std::str::from_utf8(bytes) {
        Err(error) if encoding == UTF_8 => {
            let at = error.valid_up_to();
            let (line, column) = line_and_column(bytes, at);
            format!(
                "line {line}, column {column}: byte 0x{:02X} is not UTF-8; save the file as UTF-8, or convert it, as \
                 with: iconv -f WINDOWS-1252 -t UTF-8",
                bytes[at]
            )
        }
        _ => format!("this {} text is cut off or damaged; get it again", encoding.name()),
    }))
}

fn unreadable(reason: String) -> Error {
    Error::new(ErrorKind::InvalidData, reason)
}

/// Replaces `\r\n` with `\n`. Also replaces `\r` if the text has no other line endings.
fn normalize_newlines(text: Cow<'_, str>) -> Cow<'_, str> {
    if !text.contains('\r') {
        text
    } else if text.contains('\n') {
        Cow::Owned(text.replace("\r\n", "\n"))
    } else {
        Cow::Owned(text.replace('\r', "\n"))
    }
}

#[cfg(test)]
mod tests {
    use super::{line_and_column, text};

    #[test]
    fn one_text_however_it_was_saved() {
        let plain = "(about: \"café\",\n)\n";
        let wide = |bytes: fn(u16) -> [u8; 2]| {
            let text = format!("\u{feff}{}", plain.replace('\n', "\r\n"));
            text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>()
        };
        for saved in [
            plain.as_bytes().to_vec(),
            format!("\u{feff}{plain}").into_bytes(),
            plain.replace('\n', "\r\n").into_bytes(),
            plain.replace('\n', "\r").into_bytes(),
            wide(u16::to_le_bytes),
            wide(u16::to_be_bytes),
        ] {
            assert_eq!(text(&saved).expect("text"), plain, "{saved:?}");
        }
        assert_eq!(text(b"").expect("text"), "");
    }

    #[test]
    fn other_bytes_are_refused_with_the_cause() {
        for (bytes, cause) in [
            (
                &b"(\n  about: \"caf\xe9\")"[..],
                "line 2, column 14: byte 0xE9 is not UTF-8; save the file as UTF-8",
            ),
            (b"0\0.\x005\0", "UTF-16 without a byte-order mark"),
            (b"\x000\0.\x005", "UTF-16 without a byte-order mark"),
            (b"\xff\xfe\0\0a\0\0\0", "save this one as UTF-8"),
            (b"\x9c\0\0\x07\xff", "binary file"),
            (b"\xff\xfea\0b", "UTF-16LE text is cut off"),
            (b"\x1f\x8b\x08\0\0", "gzip file is cut off"),
        ] {
            let message = text(bytes).expect_err(cause).to_string();
            assert!(message.contains(cause), "{message}");
        }
    }

    #[test]
    fn columns_count_characters() {
        assert_eq!(line_and_column("aé\néb".as_bytes(), 6), (2, 2));
        assert_eq!(line_and_column(b"", 9), (1, 1));
    }
}
