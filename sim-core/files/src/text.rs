//! Decoding of file contents to text: handles gzip, byte-order marks, UTF-16 and line endings.

use std::borrow::Cow;
use std::io::{Error, ErrorKind, Read, Result};
use std::path::Path;

use crate::file_type;
use crate::gzip::{MAGIC, Unpacked};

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

/// Decodes UTF-8 or UTF-16 bytes, optionally gzipped, and normalizes line endings to `\n`.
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

/// Fails if the bytes begin a format that is not text.
pub(crate) fn check_format(bytes: &[u8]) -> Result<()> {
    file_type::detect(bytes).map_or(Ok(()), |message| Err(unreadable(message.to_owned())))
}

fn decoded(bytes: &[u8]) -> Result<Cow<'_, str>> {
    check_format(bytes)?;
    let text = if let Some((name, unit)) = detect_utf_16(bytes) {
        let (pairs, rest) = bytes.as_chunks();
        let units: Vec<u16> = pairs.iter().copied().map(unit).collect();
        let text = String::from_utf16(units.strip_prefix(&[0xfeff]).unwrap_or(&units)).ok();
        let broken = || unreadable(format!("this {name} text is cut off or damaged"));
        Cow::Owned(text.filter(|_| rest.is_empty()).ok_or_else(broken)?)
    } else {
        let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
        Cow::Borrowed(std::str::from_utf8(bytes).map_err(|error| encoding_error(bytes, error.valid_up_to()))?)
    };
    Ok(normalize_newlines(text))
}

/// A UTF-16 byte order: its name, and the function that turns two bytes into a code unit.
type Utf16 = (&'static str, fn([u8; 2]) -> u16);
const UTF_16LE: Utf16 = ("UTF-16LE", u16::from_le_bytes);
const UTF_16BE: Utf16 = ("UTF-16BE", u16::from_be_bytes);

/// The Windows-1252 characters for bytes 0x80 to 0x9F. All other bytes equal their Unicode code point.
const WINDOWS_1252: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ";

/// Detects UTF-16 by its byte-order mark or, without a mark, by the zero in every second byte of ASCII text.
pub(crate) fn detect_utf_16(bytes: &[u8]) -> Option<Utf16> {
    match bytes {
        [0xff, 0xfe, ..] => return Some(UTF_16LE),
        [0xfe, 0xff, ..] => return Some(UTF_16BE),
        _ => {}
    }
    let begin = &bytes[..bytes.len().min(64) / 2 * 2];
    let zeros = |parity: usize| begin.iter().skip(parity).step_by(2).filter(|&&byte| byte == 0).count();
    let (even, odd, pairs) = (zeros(0), zeros(1), begin.len() / 2);
    match pairs {
        0 | 1 => None,
        _ if even == 0 && odd * 2 > pairs => Some(UTF_16LE),
        _ if odd == 0 && even * 2 > pairs => Some(UTF_16BE),
        _ => None,
    }
}

/// Builds the error for invalid UTF-8 at offset `at`. The file most likely uses a Windows code page, but we cannot tell
/// which.
fn encoding_error(bytes: &[u8], at: usize) -> Error {
    // Text in a code page never contains zero bytes.
    if bytes.iter().take(1 << 13).any(|&byte| byte == 0) {
        return unreadable("this is a binary file; name a text file".to_owned());
    }
    let (line, column) = line_and_column(bytes, at);
    let byte = bytes[at];
    let mapped = byte.checked_sub(0x80).and_then(|index| WINDOWS_1252.chars().nth(index.into()));
    let character = mapped.unwrap_or(byte.into());
    unreadable(format!(
        "line {line}, column {column}: byte 0x{byte:02X} is not UTF-8 (in the code page Windows-1252 it is \
         \"{character}\"); save the file as UTF-8, or convert it: iconv -f WINDOWS-1252 -t UTF-8"
    ))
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
        let wide = |bytes: fn(u16) -> [u8; 2], mark: bool| {
            let text = format!("{}{}", if mark { "\u{feff}" } else { "" }, plain.replace('\n', "\r\n"));
            text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>()
        };
        for saved in [
            plain.as_bytes().to_vec(),
            format!("\u{feff}{plain}").into_bytes(),
            plain.replace('\n', "\r\n").into_bytes(),
            plain.replace('\n', "\r").into_bytes(),
            wide(u16::to_le_bytes, true),
            wide(u16::to_be_bytes, true),
            wide(u16::to_le_bytes, false),
            wide(u16::to_be_bytes, false),
        ] {
            assert_eq!(text(&saved).expect("text"), plain, "{saved:?}");
        }
        assert_eq!(text(b"").expect("text"), "");
    }

    #[test]
    fn a_code_page_is_named_with_its_place() {
        let message = text(b"(\n  about: \"caf\xe9\")").expect_err("no UTF-8").to_string();
        assert!(
            message.starts_with("line 2, column 14: byte 0xE9") && message.contains("\"é\""),
            "{message}"
        );
        for (byte, character) in [(0x80, "\"€\""), (0x93, "\"“\""), (0x9f, "\"Ÿ\""), (0xa3, "\"£\"")] {
            assert!(
                text(&[b'a', byte]).is_err_and(|reason| reason.to_string().contains(character)),
                "{character}"
            );
        }
        assert!(text(b"\xff\xfea\0b").is_err(), "half a character");
        let message = text(&[0x1f, 0x8b, 8, 0, 0]).expect_err("half a file").to_string();
        assert!(message.contains("gzip") && message.contains("cut off"), "{message}");
    }

    #[test]
    fn columns_count_characters() {
        assert_eq!(line_and_column("aé\néb".as_bytes(), 6), (2, 2));
        assert_eq!(line_and_column(b"", 9), (1, 1));
    }
}
