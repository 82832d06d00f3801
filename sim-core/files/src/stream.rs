//! Decoding of files that are too large to read at once.

use std::io::{Cursor, Read, Result};

use crate::gzip::{MAGIC, Unpacked};
use crate::text::{check_format, detect_utf_16, text};

/// Number of bytes from which the format is told.
const HEAD: u64 = 1 << 16;

/// Unpacks gzip and removes a byte-order mark. Returns the first bytes as UTF-8, and a reader of the rest. UTF-16 is
/// converted at once, and so is not streamed.
///
/// # Errors
/// Fails on an I/O error or a non-text format.
#[doc(hidden)]
pub fn stream<'a>(source: impl Read + 'a) -> Result<(Vec<u8>, Box<dyn Read + 'a>)> {
    let (mut rest, mut head): (Box<dyn Read + 'a>, _) = (Box::new(source), Vec::new());
    rest.by_ref().take(HEAD).read_to_end(&mut head)?;
    if head.starts_with(&MAGIC) {
        rest = Box::new(Unpacked::of(Cursor::new(std::mem::take(&mut head)).chain(rest)));
        rest.by_ref().take(HEAD).read_to_end(&mut head)?;
    }
    check_format(&head)?;
    if detect_utf_16(&head).is_some() {
        rest.read_to_end(&mut head)?;
        head = text(&head)?.into_owned().into_bytes();
        let tail = head.split_off(head.len().min(HEAD as usize));
        rest = Box::new(Cursor::new(tail));
    } else if head.starts_with("\u{feff}".as_bytes()) {
        head.drain(..3);
    }
    Ok((head, rest))
}
