//! "Did you mean" suggestions for misspelled names.

/// Returns a suffix such as `; did you mean "register"?`, or an empty string if no known name is close.
pub(super) fn hint<'n>(name: &str, known: impl IntoIterator<Item = &'n str>) -> String {
    let lower = name.to_lowercase();
    let near = known
        .into_iter()
        .map(|other| (strsim::damerau_levenshtein(&lower, &other.to_lowercase()), other))
        .min_by_key(|(distance, _)| *distance)
        .filter(|(distance, other)| *distance <= (other.len().max(name.len()) / 3).max(1));
    near.map_or_else(String::new, |(_, near)| format!("; did you mean \"{near}\"?"))
}
