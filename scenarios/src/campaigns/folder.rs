//! The output folder given by `--out`. A lock admits one writing process at a time, and files are replaced atomically.
//! A file that cannot be read is reported as an error, never treated as empty.

use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use output::FolderLock;
use output::disk::{Disk, RealDisk, Source, replace};

use crate::format::error::ScenarioError;

/// An open output folder.
pub struct Folder {
    path: PathBuf,
    disk: Box<dyn Disk>,
    lock: Option<FolderLock>,
}

impl Folder {
    /// Creates the folder if necessary, and locks it.
    ///
    /// # Errors
    /// If another process has the lock, or the folder cannot be created or written.
    pub fn open(path: &Path) -> Result<Folder, ScenarioError> {
        Folder::lock(path, false).map_err(unwritten)
    }

    /// Like `open`. With `waits`, waits for the lock.
    ///
    /// # Errors
    /// See `open`.
    pub fn lock(path: &Path, waits: bool) -> Result<Folder, output::Error> {
        let lock = Some(FolderLock::take(path, waits)?);
        Ok(Folder { path: path.to_path_buf(), disk: Box::new(RealDisk), lock })
    }

    /// Opens a folder on the given `Disk`, without locking it.
    #[must_use]
    pub fn on(disk: Box<dyn Disk>, path: &Path) -> Folder {
        Folder { path: path.to_path_buf(), disk, lock: None }
    }

    /// Opens a folder for reading, without locking it.
    #[must_use]
    pub fn to_read(path: &Path) -> Folder {
        Folder::on(Box::new(RealDisk), path)
    }

    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns true if this process has the lock. Always false on a file system without lock support.
    #[must_use]
    pub fn is_locked(&self) -> bool {
        self.lock.as_ref().is_some_and(FolderLock::is_held)
    }

    /// Reads a file in the folder. Returns `None` only if the file does not exist.
    ///
    /// # Errors
    /// If the file exists but cannot be read.
    pub fn read(&self, name: &str) -> Result<Option<Vec<u8>>, ScenarioError> {
        self.read_with(name, |mut source| {
            let mut bytes = Vec::new();
            source.read_to_end(&mut bytes).map(|_| bytes)
        })
    }

    /// Like `read`, for a file that is too large for memory.
    pub(super) fn read_with<T>(
        &self,
        name: &str,
        read: impl FnOnce(Box<dyn Source>) -> io::Result<T>,
    ) -> Result<Option<T>, ScenarioError> {
        let path = self.path.join(name);
        self.disk
            .open(&path)
            .and_then(|source| source.map(read).transpose())
            .map_err(|reason| io_error(&path, reason))
    }

    /// Writes a file into the folder.
    ///
    /// # Errors
    /// If that would replace a user's work, and any I/O error. The file is never left partly written.
    pub fn write(&self, name: &str, bytes: &[u8]) -> Result<(), ScenarioError> {
        self.write_with(name, |out| out.write_all(bytes))
    }

    /// Like `write`, for contents that are too large for memory.
    ///
    /// # Errors
    /// Those of `write`.
    pub fn write_with(
        &self,
        name: &str,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<(), ScenarioError> {
        output::folder::write_with(&self.path, name, write).map(drop).map_err(unwritten)
    }

    /// Replaces a file that Squall has read and recognised, with contents that keep all of it that counts.
    pub(super) fn update(&self, name: &str, bytes: &[u8]) -> Result<(), ScenarioError> {
        let path = self.path.join(name);
        replace(&*self.disk, &path, Box::new(|out| out.write_all(bytes)))
            .map_err(|reason| io_error(&path, reason))
    }

    /// Like `update`, with contents that `convert` makes from the file's own.
    pub(super) fn convert(
        &self,
        name: &str,
        convert: impl FnOnce(&mut dyn Source, &mut dyn Write) -> io::Result<()>,
    ) -> Result<(), ScenarioError> {
        let path = self.path.join(name);
        let contents = |out: &mut dyn Write| {
            let mut source = self.disk.open(&path)?.ok_or(io::ErrorKind::NotFound)?;
            convert(&mut *source, out)
        };
        replace(&*self.disk, &path, Box::new(contents)).map_err(|reason| io_error(&path, reason))
    }

    pub(super) fn append(&self, name: &str, bytes: &[u8]) -> io::Result<usize> {
        self.disk.append(&self.path.join(name), bytes)
    }

    pub(super) fn sync(&self, name: &str) -> io::Result<()> {
        self.disk.sync(&self.path.join(name))
    }
}

fn unwritten(error: output::Error) -> ScenarioError {
    match error.reason {
        output::Reason::Busy => ScenarioError::Folder(error.to_string()),
        reason => io_error(&error.path, reason.into()),
    }
}

pub(super) fn io_error(path: &Path, reason: io::Error) -> ScenarioError {
    ScenarioError::Unreadable { path: path.display().to_string(), why: reason }
}
