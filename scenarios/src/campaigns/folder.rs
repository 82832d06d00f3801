//! The output folder given by `--out`. A lock admits one writing process at a time, and files are replaced atomically.
//! A file that cannot be read is reported as an error, never treated as empty.

use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use super::disk::{Disk, RealDisk, replace};
use crate::format::error::ScenarioError;

/// Name of the lock file. The OS releases the lock when the process exits for any reason. The file is never deleted,
/// because that could let two processes take the lock.
pub const LOCK: &str = "squall.lock";

/// An open output folder.
pub struct Folder {
    path: PathBuf,
    disk: Box<dyn Disk>,
    lock: Option<File>,
}

impl Folder {
    /// Creates the folder if necessary, and locks it.
    ///
    /// # Errors
    /// If another process has the lock, or the folder cannot be created or written.
    pub fn open(path: &Path) -> Result<Folder, ScenarioError> {
        Folder::open_and_lock(path, false)
    }

    /// Like `open`, but waits for the lock.
    ///
    /// # Errors
    /// If the folder cannot be created or written.
    pub fn open_when_free(path: &Path) -> Result<Folder, ScenarioError> {
        Folder::open_and_lock(path, true)
    }

    fn open_and_lock(path: &Path, waits: bool) -> Result<Folder, ScenarioError> {
        let unwritable = |reason| ScenarioError::Unreadable { path: path.display().to_string(), why: reason };
        std::fs::create_dir_all(path).map_err(unwritable)?;
        // Windows cannot lock a file that is open only for appending.
        let file = OpenOptions::new()
            .create(true)
            .read(true)
            .append(true)
            .open(path.join(LOCK))
            .map_err(unwritable)?;
        let lock = match file.try_lock() {
            Ok(()) => Some(file),
            Err(TryLockError::WouldBlock) if waits => file.lock().is_ok().then_some(file),
            Err(TryLockError::WouldBlock) => {
                return Err(ScenarioError::Folder(format!(
                    "{}: another squall is writing into this folder. Wait for it to end, or choose another --out",
                    path.display()
                )));
            }
            // Some file systems do not support locks, so continue without one.
            Err(TryLockError::Error(_)) => None,
        };
        Ok(Folder { path: path.to_path_buf(), disk: Box::new(RealDisk), lock })
    }

    /// Opens a folder on the given `Disk`, without locking it.
    #[must_use]
    #[doc(hidden)]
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
        self.lock.is_some()
    }

    /// Reads a file in the folder. Returns `None` only if the file does not exist.
    ///
    /// # Errors
    /// If the file exists but cannot be read.
    pub fn read(&self, name: &str) -> Result<Option<Vec<u8>>, ScenarioError> {
        let path = self.path.join(name);
        self.disk.read(&path).map_err(|reason| io_error(&path, reason))
    }

    /// Atomically replaces a file in the folder.
    ///
    /// # Errors
    /// Any I/O error. The file is never left partly written.
    pub fn write(&self, name: &str, bytes: &[u8]) -> Result<(), ScenarioError> {
        let path = self.path.join(name);
        replace(&*self.disk, &path, bytes).map_err(|reason| io_error(&path, reason))
    }

    pub(super) fn append(&self, name: &str, bytes: &[u8]) -> io::Result<usize> {
        self.disk.append(&self.path.join(name), bytes)
    }

    pub(super) fn sync(&self, name: &str) -> io::Result<()> {
        self.disk.sync(&self.path.join(name))
    }
}

pub(super) fn io_error(path: &Path, reason: io::Error) -> ScenarioError {
    ScenarioError::Unreadable { path: path.display().to_string(), why: reason }
}
