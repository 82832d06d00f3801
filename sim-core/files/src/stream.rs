//! Decoding of files that are too large to read at once.

use std::io::{Cursor, Read, Result};

use encoding_rs_io::DecodeReaderBytesBuilder;

use crate::file_type;
use crate::gzip::{MAGIC, Unpacked};

/// Number of bytes from which the format is told.
const HEAD: u64 = 1 << 16;

/// Unpacks gzip, converts text with a byte-order mark to UTF-8, and leaves other bytes as they are. Returns the first
/// bytes, and a reader of the rest.
///
/// # Errors
/// Fails on an I/O error or a non-text format.
pub fn stream<'a>(source: impl Read + 'a) -> Result<(Vec<u8>, Box<dyn Read + 'a>)> {
    let (mut head, mut rest) = split(source)?;
    if head.starts_with(&MAGIC) {
        (head, rest) = split(Unpacked::of(Cursor::new(head).chain(rest)))?;
    }
    file_type::check(&head)?;
    let bytes = Cursor::new(head).chain(rest);
    split(DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(bytes))
}

fn split<'a>(mut source: impl Read + 'a) -> Result<(Vec<u8>, Box<dyn Read + 'a>)> {
    let mut head = Vec::new();
    source.by_ref().take(HEAD).read_to_end(&mut head)?;
    Ok((head, Box::new(source)))
}

#[cfg(test)]
mod tests {
    use super::stream;

    #[test]
    fn marked_text_becomes_utf_8_and_other_bytes_stay() {
        let text = "café\n".repeat(30_000);
        let marked = format!("\u{feff}{text}");
        let wide: Vec<u8> = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
        // The start of a frame of OTLP, which is also the signature of an icon.
        let binary = b"\0\0\x01\0\x0a\xff\xfe";
        for (saved, expected) in
            [(marked.as_bytes(), text.as_bytes()), (&wide, text.as_bytes()), (binary, binary)]
        {
            let (mut bytes, mut rest) = stream(saved).expect("a stream");
            rest.read_to_end(&mut bytes).expect("the rest");
            assert!(bytes == expected, "{:?}", &saved[..4]);
        }
    }
}
