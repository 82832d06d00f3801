//! The file system interface of an output folder, and atomic file replacement: write a temporary file, sync it, rename
//! it, and sync the folder. Without the first sync, ext4 and XFS may persist the rename but not the contents, leaving
//! an empty file after a power loss.

use std::fs::{self, File, OpenOptions};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::{Path, PathBuf};

/// File system operations, abstracted so that tests can simulate power loss.
pub trait Disk: Send + Sync {
    /// Reads a file. Returns `None` only if the file does not exist.
    ///
    /// # Errors
    /// If the file exists but cannot be read.
    fn read(&self, path: &Path) -> io::Result<Option<Vec<u8>>>;
    /// Creates or overwrites a file.
    ///
    /// # Errors
    /// Any I/O error.
    fn create(&self, path: &Path, bytes: &[u8]) -> io::Result<()>;
    /// Appends to a file and returns the number of bytes written, which may be fewer than given.
    ///
    /// # Errors
    /// If nothing could be written.
    fn append(&self, path: &Path, bytes: &[u8]) -> io::Result<usize>;
    /// Makes a file's contents durable (fsync).
    ///
    /// # Errors
    /// If the contents may not be durable.
    fn sync(&self, path: &Path) -> io::Result<()>;
    /// Renames a file, replacing any file at `to`.
    ///
    /// # Errors
    /// If the rename fails. Both files are then unchanged.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Makes a folder's entries durable (directory fsync).
    ///
    /// # Errors
    /// If the entries may not be durable.
    fn sync_folder(&self, path: &Path) -> io::Result<()>;
    /// Removes a file.
    ///
    /// # Errors
    /// If the file could not be removed.
    fn remove(&self, path: &Path) -> io::Result<()>;
}

/// The real file system.
#[derive(Clone, Copy, Debug)]
pub struct RealDisk;

impl Disk for RealDisk {
    fn read(&self, path: &Path) -> io::Result<Option<Vec<u8>>> {
        match fs::read(path) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn create(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        fs::write(path, bytes)
    }

    fn append(&self, path: &Path, bytes: &[u8]) -> io::Result<usize> {
        OpenOptions::new().append(true).create(true).open(path)?.write(bytes)
    }

    fn sync(&self, path: &Path) -> io::Result<()> {
        // Windows can sync only files that are open for writing.
        OpenOptions::new().append(true).open(path)?.sync_all()
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        fs::rename(from, to)
    }

    fn sync_folder(&self, path: &Path) -> io::Result<()> {
        // Windows cannot open a folder as a file, and some file systems refuse to sync a folder.
        if cfg!(windows) {
            return Ok(());
        }
        match File::open(path)?.sync_all() {
            Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::Unsupported) => Ok(()),
            other => other,
        }
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        fs::remove_file(path)
    }
}

/// Replaces a file atomically, even across a power loss.
///
/// # Errors
/// Any I/O error. The file is never left partly written.
pub fn replace(disk: &dyn Disk, path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_atomically(disk, path, |temporary| disk.create(temporary, bytes))
}

/// Like `replace`, but streams the contents instead of buffering them all in memory.
///
/// # Errors
/// Any I/O error. The file is never left partly written.
pub fn replace_by(path: &Path, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
    replace_atomically(&RealDisk, path, |temporary| {
        let mut out = BufWriter::new(File::create(temporary)?);
        write(&mut out)?;
        out.flush()
    })
}

fn replace_atomically(
    disk: &dyn Disk,
    path: &Path,
    create: impl FnOnce(&Path) -> io::Result<()>,
) -> io::Result<()> {
    let name =
        path.file_name().ok_or_else(|| io::Error::new(ErrorKind::InvalidInput, "not a file's name"))?;
    // Use a fixed temporary name, so that the next writer overwrites what a killed process left behind.
    let temporary = path.with_file_name(format!(".{}.part", name.to_string_lossy()));
    let written =
        create(&temporary).and_then(|()| disk.sync(&temporary)).and_then(|()| disk.rename(&temporary, path));
    if let Err(error) = written {
        // Remove the partial file. If that fails too, report the original error.
        let _ = disk.remove(&temporary);
        return Err(error);
    }
    disk.sync_folder(&folder_of(path))
}

fn folder_of(path: &Path) -> PathBuf {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    parent.unwrap_or(Path::new(".")).to_path_buf()
}

#[cfg(test)]
mod tests {
    use super::{Disk, RealDisk, replace, replace_by};

    #[test]
    fn only_a_missing_file_is_missing() {
        let folder = std::env::temp_dir().join(format!("squall-disk-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("a folder");
        let file = folder.join("a");
        assert_eq!(RealDisk.read(&file).expect("nothing there"), None);
        replace(&RealDisk, &file, b"one").expect("written");
        assert_eq!(RealDisk.append(&file, b" two").expect("added"), 4);
        assert_eq!(RealDisk.read(&file).expect("there"), Some(b"one two".to_vec()));
        assert!(RealDisk.read(&folder).is_err(), "a folder is no empty file");
        let broken = replace_by(&file, |out| out.write_all(b"half").and(Err(std::io::Error::other("full"))));
        assert!(broken.is_err() && RealDisk.read(&file).expect("there") == Some(b"one two".to_vec()));
        replace_by(&file, |out| out.write_all(b"three")).expect("written");
        assert_eq!(RealDisk.read(&file).expect("there"), Some(b"three".to_vec()));
        assert!(replace(&RealDisk, &folder, b"x").is_err());
        let names = std::fs::read_dir(&folder).expect("the folder").count();
        assert_eq!(names, 1, "nothing half-written is left");
        std::fs::remove_dir_all(&folder).expect("removed");
    }
}
