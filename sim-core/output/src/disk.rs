//! The file system interface of an output folder, and atomic file replacement: write a temporary file, sync it, rename
//! it, and sync the folder. Without the first sync, ext4 and XFS may persist the rename but not the contents, leaving
//! an empty file after a power loss.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Seek, Write};
use std::path::{Path, PathBuf};

use crate::draft::Draft;

/// A file that is open for reading.
pub trait Source: Read + Seek + Send {}

impl<T: Read + Seek + Send> Source for T {}

/// A function that writes the contents of a file.
pub type Contents<'a> = Box<dyn FnOnce(&mut dyn Write) -> io::Result<()> + 'a>;

/// File system operations, abstracted so that tests can simulate power loss.
pub trait Disk: Send + Sync {
    /// Opens a file. Returns `None` only if the file does not exist.
    ///
    /// # Errors
    /// If the file exists but cannot be read.
    fn open(&self, path: &Path) -> io::Result<Option<Box<dyn Source>>>;
    /// Creates or overwrites a file.
    ///
    /// # Errors
    /// Any I/O error.
    fn create(&self, path: &Path, contents: Contents<'_>) -> io::Result<()>;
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
    fn open(&self, path: &Path) -> io::Result<Option<Box<dyn Source>>> {
        match File::open(path) {
            Ok(file) => Ok(Some(Box::new(file))),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn create(&self, path: &Path, contents: Contents<'_>) -> io::Result<()> {
        let mut draft = Draft::new(path.into())?;
        draft.fill(contents)?;
        draft.keep()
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

/// Replaces a file atomically, even across a power loss. The caller holds the folder's lock, and has read the file:
/// `contents` keep all of it that counts.
///
/// # Errors
/// Any I/O error. The file is never left partly written.
pub fn replace(disk: &dyn Disk, path: &Path, contents: Contents<'_>) -> io::Result<()> {
    let part = part_of(path);
    disk.create(&part, contents)?;
    publish(disk, &part, path)
}

/// Renames the complete file `part` to `path`, or else removes it.
pub(crate) fn publish(disk: &dyn Disk, part: &Path, path: &Path) -> io::Result<()> {
    if let Err(error) = disk.sync(part).and_then(|()| disk.rename(part, path)) {
        let _ = disk.remove(part);
        return Err(error);
    }
    disk.sync_folder(folder_of(path))
}

/// Returns the temporary name of a file.
pub(crate) fn part_of(path: &Path) -> PathBuf {
    path.with_file_name(format!(".{}.part", path.file_name().unwrap_or_default().to_string_lossy()))
}

pub(crate) fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
