//! Encodes JSON for embedding in HTML: gzip, then base64. Browsers decode both natively.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde::Serialize;

/// Level 7 makes a page 4% smaller, and takes four times as long.
const LEVEL: u32 = 4;

const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// Serializes `document` to JSON, gzips it and encodes it as base64. The output is deterministic.
pub(super) fn pack(document: &impl Serialize) -> String {
    // Serialize first and compress in one write, because the encoder clears a buffer on every call.
    let text = serde_json::to_vec(document).unwrap_or_default();
    assert!(!text.is_empty(), "a document can always be written: all keys are strings");
    let mut zipped = GzEncoder::new(Vec::new(), Compression::new(LEVEL));
    let written = zipped.write_all(&text).and_then(|()| zipped.finish());
    // Writing to memory does not fail.
    base64(&written.unwrap_or_default())
}

fn base64(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len().div_ceil(3) * 4);
    for three in bytes.chunks(3) {
        let byte = |i: usize| u32::from(three.get(i).copied().unwrap_or(0));
        let bits = byte(0) << 16 | byte(1) << 8 | byte(2);
        for digit in 0..4 {
            let is_there = digit <= three.len();
            let index = (bits >> (18 - 6 * digit)) as usize & 63;
            text.push(if is_there { DIGITS[index] as char } else { '=' });
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::{base64, pack};

    #[test]
    fn base64_is_as_rfc_4648_has_it() {
        for (bytes, text) in
            [("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foobar", "Zm9vYmFy")]
        {
            assert_eq!(base64(bytes.as_bytes()), text);
        }
    }

    #[test]
    fn a_packed_document_is_gzip() {
        assert!(pack(&[1, 2, 3]).starts_with("H4sI"));
    }
}
