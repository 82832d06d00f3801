//! Advice for files that people bring in place of text.

use std::io::{Error, ErrorKind, Result};

/// Fails if the bytes begin one of these formats, with a message that says how to get text from it. Other formats pass,
/// because text or protobuf can begin with a short signature, such as the `BM` of a bitmap.
pub(crate) fn check(bytes: &[u8]) -> Result<()> {
    let start = bytes.trim_ascii_start();
    let begins =
        |tag: &str| start.get(..tag.len()).is_some_and(|own| own.eq_ignore_ascii_case(tag.as_bytes()));
    // For `infer`, any tag or comment begins a page, but a name or a Markdown file may begin with one too.
    if begins("<!doctype html") || begins("<html") {
        return Err(Error::new(ErrorKind::InvalidData, "this is a web page; download the raw file instead"));
    }
    let Some(kind) = infer::get(bytes) else { return Ok(()) };
    let reason: String = match kind.extension() {
        // These signatures are also parts of words.
        "tar" | "sqlite" | "gif" | "bz2" if !bytes.contains(&0) && str::from_utf8(bytes).is_ok() => {
            return Ok(());
        }
        "xlsx" | "ods" => "this is a spreadsheet; save the sheet as CSV".into(),
        "docx" | "odt" => "this is a document of a word processor; save it as plain text".into(),
        // An old workbook has the signature of a `doc`, and many new ones only that of a `zip`.
        "doc" => "this is an Excel workbook (.xls) or another Office document; save the sheet as CSV".into(),
        "zip" => "this is a zip archive; unpack it and name the file inside, or for a workbook, \
                  save the sheet as CSV"
            .into(),
        name @ ("tar" | "7z" | "rar") => {
            format!("this is a {name} archive; unpack it and name the file inside")
        }
        name @ ("xz" | "bz2" | "zst" | "lz4") => {
            format!("this file is compressed (.{name}); unpack it, or compress it with gzip")
        }
        // The signature alone may be anywhere in the first kilobyte, and so in a value.
        "pdf" if bytes.starts_with(b"%PDF") => {
            "this is a PDF; save the data as text or CSV in the program that it comes from".into()
        }
        "rtf" => "this is rich text (RTF); save it as plain text (TextEdit: Format, Make Plain Text)".into(),
        "sqlite" => "this is an SQLite database; export the table as CSV".into(),
        "png" | "jpg" | "gif" => "this is a picture; name the file with the data".into(),
        _ => return Ok(()),
    };
    Err(Error::new(ErrorKind::InvalidData, reason))
}

#[cfg(test)]
mod tests {
    use super::check;

    #[test]
    fn files_that_are_no_text_are_named_with_the_way_out() {
        let mut tar = b"own.edn".to_vec();
        tar.resize(257, 0);
        tar.extend(b"ustar\x0000");
        let zip = |first_entry: &str| [b"PK\x03\x04", &[0; 26][..], first_entry.as_bytes()].concat();
        for (bytes, advice) in [
            (&zip("xl/workbook.xml")[..], "spreadsheet; save the sheet as CSV"),
            (&zip("mimetypeapplication/vnd.oasis.opendocument.spreadsheet"), "spreadsheet; save the sheet"),
            (&zip("[Content_Types].xml"), "save the sheet as CSV"),
            (&zip("history.edn"), "zip archive; unpack it"),
            (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1\0\0", "save the sheet as CSV"),
            (b"%PDF-1.7\n", "PDF"),
            (b"{\\rtf1\\ansi", "plain text"),
            (b"\n<!DOCTYPE HTML><html>", "raw file"),
            (b"<html\n lang=\"en\">", "raw file"),
            (b"SQLite format 3\0", "SQLite database"),
            (b"\xfd7zXZ\0\0", "compressed (.xz)"),
            (&tar, "tar archive"),
        ] {
            let message = check(bytes).expect_err(advice).to_string();
            assert!(message.contains(advice), "{message}");
        }
        for text in [
            "",
            "(about: \"PK\")",
            "{:type :invoke}",
            "time,url\n",
            "BZ",
            "{:value \"%PDF-1.7\"}",
            "BMI,time\n",
            "MZ=1\n",
            "#!/bin/sh\n",
            "<b>name</b>,link\n",
            "<!-- week 3 -->\n",
            "SQLite version,time\n",
            "GIF,time\n",
            &format!("{}mustard", " ".repeat(256)),
        ] {
            assert!(check(text.as_bytes()).is_ok(), "{text}");
        }
    }
}
