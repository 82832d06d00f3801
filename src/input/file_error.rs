//! An error with its file and line.

use std::fmt::{self, Display};
use std::path::Path;

/// An error that concerns one file or folder.
#[derive(Debug)]
pub struct FileError {
    pub file: String,
    /// One-based line number.
    pub line: Option<usize>,
    pub reason: String,
}

impl FileError {
    pub fn new(path: &Path, reason: impl Display) -> FileError {
        FileError { file: path.display().to_string(), line: None, reason: reason.to_string() }
    }
}

impl Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            Some(line) => write!(f, "{}:{line}: {}", self.file, self.reason),
            None => write!(f, "{}: {}", self.file, self.reason),
        }
    }
}

impl std::error::Error for FileError {}
