//! Prevents squall from overwriting a file in an `--out` folder unless squall wrote that file.
//!
//! Squall recognizes its files by a signature, a fixed piece of text near the start that every released version has
//! written. It does not detect edits to its own files, and overwrites them.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use reports::__private::PAGE;

use super::charts::is_picture;

/// Names of the history files, in Jepsen EDN and JSON Lines format.
pub const HISTORY_EDN: &str = "history.edn";
pub const HISTORY_JSON: &str = "history.jsonl";

/// Name of the run record file.
pub const RECORD: &str = "record.json";

/// Number of bytes searched for a signature. It is large because a long title can come first.
const HEAD_BYTES: u64 = 1 << 16;

/// Returns a file in `dir` that squall would overwrite or remove but did not write, if there is one.
pub fn find_foreign_file(dir: &Path) -> Option<PathBuf> {
    // On macOS and Windows, writing `report.html` also replaces `Report.html`.
    let names = std::fs::read_dir(dir).ok()?.flatten().map(|entry| entry.file_name());
    let mut paths =
        Vec::from_iter(names.flat_map(|name| [dir.join(name.to_ascii_lowercase()), dir.join(name)]));
    paths.sort();
    paths.into_iter().find(|path| {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        signature(name).is_some_and(|mark| path.is_file() && !has_signature(path, mark))
    })
}

/// Signature of squall's SVG files: the attribute that refers to the title and description.
pub const SVG_SIGNATURE: &str = "aria-labelledby=";

/// Result files of the multi-run commands, each with an early JSON key as its signature.
pub const RESULTS: [(&str, &str); 7] = [
    ("capacity.json", "\"days\""),
    ("advise.json", "\"candidates\""),
    ("explore.json", "\"as_expected\""),
    ("compare.json", "\"baseline\""),
    ("sweep.json", "\"best\""),
    ("metastable.json", "\"conclusions\""),
    ("validate.json", "\"agrees\""),
];

/// CSV files of a service run, each with its first column names as its signature.
const TABLES: [(&str, &str); 4] = [
    ("services.csv", "window_end_s,node,service"),
    ("edges.csv", "window_end_s,node,from,to"),
    ("goodput.csv", "from_s,offered_per_s"),
    ("traces.csv", "trace,span,parent"),
];
/// Signature of the `objective*.csv` files, of which a run may have several.
const OBJECTIVE_SIGNATURE: &str = "from_s,operations,missed";

/// Returns the signature that the file `name` contains if squall wrote it. Returns `None` if squall writes no file of
/// that name, or recognizes the file in another way.
fn signature(name: &str) -> Option<&'static str> {
    match name {
        PAGE => Some("· Squall</title>"),
        HISTORY_EDN => Some("squall-history"),
        HISTORY_JSON => Some("squall-history"),
        RECORD => Some("\"schema\""),
        picture if is_picture(picture) => Some(SVG_SIGNATURE),
        table if table.starts_with("objective") && table.ends_with(".csv") => Some(OBJECTIVE_SIGNATURE),
        _ => RESULTS.iter().chain(&TABLES).find_map(|(file, mark)| (*file == name).then_some(*mark)),
    }
}

/// Returns true if `mark` occurs near the start of the file. Also true for an empty or unreadable file, which is
/// treated as safe to overwrite.
pub fn has_signature(path: &Path, mark: &str) -> bool {
    let mut head = Vec::new();
    let read = File::open(path).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head));
    read.is_err() || head.is_empty() || head.windows(mark.len()).any(|window| window == mark.as_bytes())
}
