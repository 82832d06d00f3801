//! Detection of non-text file formats by their magic bytes, with advice on how to convert each to text.

/// Returns an error message that names the file's format and how to convert it, or `None` if the file may be plain
/// text.
pub(crate) fn detect(bytes: &[u8]) -> Option<&'static str> {
    let begins = |magic: &[u8]| bytes.starts_with(magic);
    if begins(b"PK\x03\x04") || begins(b"PK\x05\x06") {
        return Some(detect_zip(bytes));
    }
    // The tar magic is at offset 257, after the first file's name and permissions.
    if bytes.get(257..262) == Some(b"ustar") {
        return Some("this is a tar archive; unpack it with `tar -xf` and name the file inside");
    }
    let start = bytes.trim_ascii_start();
    let is_page = |magic: &str| {
        start.get(..magic.len()).is_some_and(|window| window.eq_ignore_ascii_case(magic.as_bytes()))
    };
    if is_page("<!doctype html") || is_page("<html") {
        return Some("this is a web page; download the raw file instead");
    }
    SIGNATURES.iter().find(|(magic, _)| begins(magic)).map(|(_, message)| *message)
}

const PICTURE: &str = "this is a picture; name the file with the data";

/// Magic bytes from each format's specification, with the error message for that format.
const SIGNATURES: [(&[u8], &str); 15] = [
    (b"%PDF-", "this is a PDF; save the data as text or CSV in the program that it comes from"),
    (b"{\\rtf", "this is rich text (RTF); save it as plain text (TextEdit: Format, Make Plain Text)"),
    (
        b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1",
        "this is an Excel workbook (.xls) or another Office document; save it as CSV",
    ),
    (b"\xfd7zXZ\0", "this file is compressed with xz; unpack it with `xz -d`, or compress it with gzip"),
    (b"BZh", "this file is compressed with bzip2; unpack it with `bunzip2`, or compress it with gzip"),
    (
        b"\x28\xb5\x2f\xfd",
        "this file is compressed with zstd; unpack it with `zstd -d`, or compress it with gzip",
    ),
    (
        b"\x04\x22\x4d\x18",
        "this file is compressed with lz4; unpack it with `lz4 -d`, or compress it with gzip",
    ),
    (b"7z\xbc\xaf\x27\x1c", "this is a 7-Zip archive; unpack it and name the file inside"),
    (b"Rar!\x1a\x07", "this is a RAR archive; unpack it and name the file inside"),
    (b"SQLite format 3\0", "this is an SQLite database; export the table as CSV"),
    (b"PAR1", "this is a Parquet file; export it as CSV"),
    (b"\x89PNG\r\n", PICTURE),
    (b"\xff\xd8\xff", PICTURE),
    (b"GIF8", PICTURE),
    (b"\x7fELF", "this is a program; name the file with the data"),
];

/// Identifies a zip-based format by the file names in the archive, which are stored uncompressed. Returns its error
/// message.
fn detect_zip(bytes: &[u8]) -> &'static str {
    const CONTENTS: [(&[u8], &str); 5] = [
        (b"xl/", "this is an Excel workbook; save the sheet as CSV"),
        (b"opendocument.spreadsheet", "this is an OpenDocument spreadsheet; save the sheet as CSV"),
        (b"word/", "this is a Word document; save it as plain text"),
        (b"opendocument.text", "this is an OpenDocument text; save it as plain text"),
        (b"Index/Tables/", "this is a Numbers spreadsheet; export it as CSV"),
    ];
    // Search only the first entries and the central directory at the end.
    const EACH: usize = 1 << 16;
    let ends = [&bytes[..bytes.len().min(EACH)], &bytes[bytes.len().saturating_sub(EACH)..]];
    let has = |name: &[u8]| ends.iter().any(|part| part.windows(name.len()).any(|window| window == name));
    CONTENTS
        .iter()
        .find(|(name, _)| has(name))
        .map_or("this is a zip archive; unpack it and name the file inside", |(_, message)| *message)
}

#[cfg(test)]
mod tests {
    use super::detect;

    #[test]
    fn files_that_are_no_text_are_named_with_the_way_out() {
        let mut tar = b"own.edn".to_vec();
        tar.resize(257, 0);
        tar.extend(b"ustar\x0000");
        for (bytes, message) in [
            (
                &b"PK\x03\x04\x14\0\0\0\x08\0[Content_Types].xml...xl/workbook.xml"[..],
                "Excel workbook; save the sheet as CSV",
            ),
            (
                b"PK\x03\x04\x14\0\0\0\0\0mimetypeapplication/vnd.oasis.opendocument.spreadsheet",
                "OpenDocument spreadsheet",
            ),
            (b"PK\x03\x04\x14\0\0\0\x08\0history.edn", "zip archive; unpack it"),
            (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1\0\0", "save it as CSV"),
            (b"%PDF-1.7\n", "PDF"),
            (b"{\\rtf1\\ansi", "plain text"),
            (b"\n<!DOCTYPE HTML><html>", "raw file"),
            (&tar, "tar -xf"),
        ] {
            assert!(detect(bytes).is_some_and(|window| window.contains(message)), "{message}");
        }
        for text in ["", "(about: \"PK\")", "{:type :invoke}", "{\"type\":\"invoke\"}", "time,url\n", "BZ"] {
            assert_eq!(detect(text.as_bytes()), None, "{text}");
        }
    }
}
