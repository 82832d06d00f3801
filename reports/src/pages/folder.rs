//! Hands the files of a report to Squall's one writer.

use std::io;
use std::path::{Path, PathBuf};

/// File name of a report's HTML page.
pub const PAGE: &str = "report.html";

/// Error writing a report's files.
#[derive(Debug, thiserror::Error)]
pub enum ReportError {
    /// The output folder could not be created.
    #[error("cannot make the folder {}: {source}", path.display())]
    Folder { path: PathBuf, source: io::Error },
    /// A file could not be written. Any previous version is unchanged.
    #[error("cannot write {}: {source}", path.display())]
    File { path: PathBuf, source: io::Error },
}

/// Creates the folder and any missing parents.
///
/// # Errors
/// [`ReportError::Folder`].
pub fn make_folder(path: &Path) -> Result<(), ReportError> {
    output::folder::create(path)
        .map_err(|error| ReportError::Folder { path: error.path, source: error.reason.into() })
}

/// Atomically writes the file `name` in `folder` and returns its path.
///
/// # Errors
/// [`ReportError::File`]; no temporary file is left behind.
pub fn write_file(folder: &Path, name: &str, content: &str) -> Result<PathBuf, ReportError> {
    output::folder::write(folder, name, content).map_err(unwritten)
}

/// Removes a file left by an earlier report. A user's file of that name stays.
///
/// # Errors
/// [`ReportError::File`].
pub fn remove_stale(folder: &Path, name: &str) -> Result<(), ReportError> {
    output::folder::remove(folder, name).map_err(unwritten)
}

fn unwritten(error: output::Error) -> ReportError {
    ReportError::File { path: error.path, source: error.reason.into() }
}
