//! The lines in which every command prints its caveats.

/// Formats one line for each caveat.
pub fn lines(caveats: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    caveats.into_iter().map(|caveat| format!("caveat: {caveat}\n")).collect()
}
