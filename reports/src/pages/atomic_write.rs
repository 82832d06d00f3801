//! Writes report files atomically, through a temporary file in the same folder and a rename.

use std::fs;
use std::io::{self, Write};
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
    fs::create_dir_all(path).map_err(|source| ReportError::Folder { path: path.to_path_buf(), source })
}

/// Atomically writes the file `name` in `folder` and returns its path.
///
/// # Errors
/// [`ReportError::File`]; no temporary file is left behind.
pub fn write_file(folder: &Path, name: &str, content: &str) -> Result<PathBuf, ReportError> {
    let path = folder.join(name);
    // Use a fixed temporary name, so that the next write replaces any file left by a killed process.
    let temporary = folder.join(format!(".{name}.part"));
    let written = fs::File::create(&temporary)
        .and_then(|mut file| file.write_all(content.as_bytes()).and_then(|()| file.sync_all()))
        .and_then(|()| fs::rename(&temporary, &path));
    match written {
        Ok(()) => Ok(path),
        Err(source) => {
            // Ignore cleanup errors: the original error matters, and the file may not exist.
            let _ = fs::remove_file(&temporary);
            Err(ReportError::File { path, source })
        }
    }
}

/// Removes a file left by an earlier report, if it exists.
///
/// # Errors
/// [`ReportError::File`].
pub fn remove_stale(folder: &Path, name: &str) -> Result<(), ReportError> {
    let path = folder.join(name);
    match fs::remove_file(&path) {
        Ok(()) => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(source) => Err(ReportError::File { path, source }),
    }
}
