//! The header that marks a history file as written by Squall.

/// The first line of an EDN history written by Squall.
pub(crate) const HEADER_EDN: &str = ";; squall-history 1\n";
/// The first line of a JSON history written by Squall.
pub(crate) const HEADER_JSON: &str = "{\"squall-history\":1}\n";
/// The field of the JSON header that identifies a Squall history.
pub(crate) const MARK: &str = "squall-history";
/// The start of an EDN history's second line if the run ended early. The reason follows it.
pub(crate) const CUT_EDN: &str = ";; cut short: ";
pub(crate) const CUT: &str = "cut";
