//! The new contents of a file, until they are complete. On Linux a draft has no name, so a kill leaves nothing behind.

use std::fs::{self, File, TryLockError};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use crate::checksum::{self, Summing};
use crate::disk::{self, RealDisk};

pub(crate) struct Draft {
    file: File,
    /// Its name just before the rename.
    part: PathBuf,
    /// Whether that name exists, and is this draft's to remove.
    has_name: bool,
}

impl Draft {
    /// Creates an empty draft that can take the name `part`.
    pub(crate) fn new(part: PathBuf) -> io::Result<Draft> {
        if let Some(file) = unnamed::create(disk::folder_of(&part)) {
            return Ok(Draft { file, part, has_name: false });
        }
        // The name is fixed, so that this draft replaces that of a killed process.
        let file = File::options().create(true).write(true).truncate(false).open(&part)?;
        if matches!(file.try_lock(), Err(TryLockError::WouldBlock)) || !part.exists() {
            return Err(io::Error::other("another squall is writing this file"));
        }
        file.set_len(0)?;
        Ok(Draft { file, part, has_name: true })
    }

    /// Writes the contents, and returns their checksum.
    pub(crate) fn fill(&self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<String> {
        let mut out = BufWriter::new(Summing::new(&self.file));
        write(&mut out)?;
        out.flush()?;
        Ok(out.get_ref().checksum())
    }

    pub(crate) fn attach(&self, checksum: &str) {
        checksum::attach(&self.file, checksum);
    }

    /// Leaves the draft on the disk, under its name.
    pub(crate) fn keep(&mut self) -> io::Result<()> {
        if !self.has_name {
            let _ = fs::remove_file(&self.part);
            unnamed::link(&self.file, &self.part)?;
        }
        self.has_name = false;
        Ok(())
    }

    /// Puts the draft in the place of a file, whose permissions it takes.
    pub(crate) fn replace(mut self, path: &Path) -> io::Result<()> {
        self.file.sync_all()?;
        if let Ok(old) = path.metadata() {
            // Some file systems have no permissions.
            let _ = self.file.set_permissions(old.permissions());
        }
        self.keep()?;
        disk::publish(&RealDisk, &self.part, path)
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        if self.has_name {
            let _ = fs::remove_file(&self.part);
        }
    }
}

/// See `O_TMPFILE` in open(2).
#[cfg(target_os = "linux")]
mod unnamed {
    use std::fs::File;
    use std::io;
    use std::os::fd::AsRawFd;
    use std::path::{Path, PathBuf};

    use rustix::fs::{AtFlags, CWD, Mode, OFlags};

    fn address(file: &File) -> PathBuf {
        format!("/proc/self/fd/{}", file.as_raw_fd()).into()
    }

    /// Returns `None` if the file system has no such files, or `/proc` is missing.
    pub(super) fn create(folder: &Path) -> Option<File> {
        let flags = OFlags::TMPFILE | OFlags::WRONLY | OFlags::CLOEXEC;
        let file = File::from(rustix::fs::open(folder, flags, Mode::from_raw_mode(0o666)).ok()?);
        address(&file).exists().then_some(file)
    }

    pub(super) fn link(file: &File, path: &Path) -> io::Result<()> {
        Ok(rustix::fs::linkat(CWD, address(file), CWD, path, AtFlags::SYMLINK_FOLLOW)?)
    }
}

#[cfg(not(target_os = "linux"))]
mod unnamed {
    use std::fs::File;
    use std::io;
    use std::path::Path;

    pub(super) fn create(_: &Path) -> Option<File> {
        None
    }

    pub(super) fn link(_: &File, _: &Path) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}
