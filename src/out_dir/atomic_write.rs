//! Writes a command's files whole or not at all, and creates their directories.

use std::io::Write;
use std::path::Path;

use scenarios::__private::disk;

use crate::cli::error::{CliError, file_error};

/// Creates a directory and any missing parents.
pub fn make_dir(dir: &Path) -> Result<(), CliError> {
    if std::fs::metadata(dir).is_ok_and(|there| !there.is_dir()) {
        return Err(file_error(dir, "not a directory; choose another path"));
    }
    std::fs::create_dir_all(dir).map_err(|reason| file_error(dir, reason))
}

/// Writes a file atomically, even across a power loss.
///
/// Follows symbolic links. Writes directly to pipes and devices.
pub fn write_atomic(path: &Path, bytes: &[u8]) -> Result<(), CliError> {
    if let Ok(there) = std::fs::metadata(path)
        && !there.is_file()
    {
        return std::fs::write(path, bytes).map_err(|reason| file_error(path, reason));
    }
    let path = &std::fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf());
    disk::replace(&disk::RealDisk, path, bytes).map_err(|reason| file_error(path, reason))
}

/// Like `write_atomic`, but streams the content from `write` instead of holding it in memory.
pub fn write_atomic_with(
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> std::io::Result<()>,
) -> Result<(), CliError> {
    let written = match std::fs::metadata(path) {
        Ok(there) if !there.is_file() => std::fs::File::create(path).and_then(|file| {
            let mut out = std::io::BufWriter::new(file);
            write(&mut out)?;
            out.flush()
        }),
        _ => disk::replace_by(&std::fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf()), write),
    };
    written.map_err(|reason| file_error(path, reason))
}

#[cfg(test)]
mod tests {
    use super::write_atomic;

    #[test]
    fn a_file_that_cannot_be_written_leaves_nothing() {
        assert!(write_atomic(std::path::Path::new("/nonexistent/dir/file"), b"x").is_err());
        assert!(write_atomic(std::path::Path::new("/"), b"x").is_err());
    }
}
