//! The error of an import, with its position.

use std::fmt::Display;

/// Input that cannot be imported.
#[derive(Debug, thiserror::Error)]
#[error("{reason}")]
pub struct ImportError {
    pub file: Option<String>,
    /// One-based line number.
    pub line: Option<usize>,
    pub reason: String,
}

impl ImportError {
    pub(crate) fn new(reason: impl Display) -> ImportError {
        ImportError { file: None, line: None, reason: reason.to_string() }
    }

    pub(crate) fn in_file(file: &str, reason: impl Display) -> ImportError {
        ImportError { file: Some(file.into()), ..ImportError::new(reason) }
    }

    pub(crate) fn at(file: &str, line: usize, reason: impl Display) -> ImportError {
        ImportError { line: (line > 0).then_some(line), ..ImportError::in_file(file, reason) }
    }

    /// Returns the error with its position, for a note.
    pub(crate) fn placed(&self) -> String {
        let line = self.line.map(|line| format!(":{line}")).unwrap_or_default();
        format!("{}{line}: {}", self.file.as_deref().unwrap_or_default(), self.reason)
    }
}

/// Returns the name in `known` that is most similar to `name`, unless none is similar.
pub(crate) fn nearest<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let short = |text: &str| text.chars().take(200).collect::<String>().to_lowercase();
    let similarity = |other: &str| strsim::normalized_damerau_levenshtein(&short(name), &short(other));
    let scored = known.into_iter().map(|other| (similarity(other), other));
    scored
        .filter(|(similarity, _)| *similarity >= 0.35)
        .min_by(|a, b| b.0.total_cmp(&a.0))
        .map(|(_, other)| other)
}
