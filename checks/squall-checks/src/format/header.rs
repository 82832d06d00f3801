//! The header that marks a history file as written by Squall.

/// The first words of a file of our own.
pub(super) const HEADER_EDN: &str = ";; squall-history 1\n";
/// The first line of a JSON file of our own.
pub(super) const HEADER_JSON: &str = "{\"squall-history\":1}\n";
/// The field of that line which marks the file.
pub(super) const MARK: &str = "squall-history";
/// How the second line begins where the run ended before its end, and the field of JSON's first line for that.
pub(super) const CUT_EDN: &str = ";; cut short: ";
pub(super) const CUT: &str = "cut";
