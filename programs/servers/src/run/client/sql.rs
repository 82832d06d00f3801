//! A coarse look at the text of a request in SQL, for the commits that a server does not report.

/// Returns the words of a request in upper case. They include those of its strings and comments, so a search for a keyword
/// errs towards finding it.
pub(super) fn words(text: &str) -> Vec<String> {
    let words = text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty());
    words.map(str::to_uppercase).collect()
}
