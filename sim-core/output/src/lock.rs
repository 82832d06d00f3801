//! The locks: one for a command's whole folder, and a brief one for each replacement of a file.

use std::fs::{File, TryLockError};
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::error::{Error, Reason};
use crate::{LOCK, folder};

/// The brief lock is that of the folder itself, which another program may hold for long. So its wait has an end.
const ATTEMPTS: u32 = 400;
const PAUSE: Duration = Duration::from_millis(5);

/// The right to write into a folder. The system takes it back when the process ends, for any reason.
#[derive(Debug)]
pub struct FolderLock(Option<File>);

impl FolderLock {
    /// Creates the folder if necessary, and locks it. With `waits`, waits for another process to end.
    ///
    /// # Errors
    /// If another process has the lock, or the folder cannot be created or written.
    pub fn take(dir: &Path, waits: bool) -> Result<FolderLock, Error> {
        folder::create(dir)?;
        // Windows cannot lock a file that is open only for appending.
        let file = File::options().create(true).read(true).append(true).open(dir.join(LOCK));
        let file = file.map_err(|error| Reason::Io(error).at(dir))?;
        match file.try_lock() {
            Ok(()) => Ok(FolderLock(Some(file))),
            Err(TryLockError::WouldBlock) if waits => Ok(FolderLock(file.lock().is_ok().then_some(file))),
            Err(TryLockError::WouldBlock) => Err(Reason::Busy.at(dir)),
            Err(TryLockError::Error(_)) => Ok(FolderLock(None)),
        }
    }

    /// Returns false on a file system without locks.
    #[must_use]
    pub fn is_held(&self) -> bool {
        self.0.is_some()
    }
}

/// Runs `action` while no other Squall replaces a file in `dir`.
pub(crate) fn briefly<T>(dir: &Path, action: impl FnOnce() -> T) -> T {
    static THREADS: Mutex<()> = Mutex::new(());
    let _threads = THREADS.lock().unwrap_or_else(PoisonError::into_inner);
    let folder = File::open(dir).ok();
    for _ in 0..ATTEMPTS {
        if !matches!(folder.as_ref().map(File::try_lock), Some(Err(TryLockError::WouldBlock))) {
            break;
        }
        std::thread::sleep(PAUSE);
    }
    action()
}
