//! The changes of names that are not durable. They reach the disk in their order.

use std::collections::VecDeque;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::traced::random::Random;

pub(super) struct Journal {
    trash: PathBuf,
    /// Each change with its number.
    changes: VecDeque<(u64, Change)>,
}

/// All paths are real, and valid at the time of the change.
pub(in crate::traced) enum Change {
    Create(PathBuf),
    Delete(Deleted),
    Rename { from: PathBuf, to: PathBuf, inode: u64, replaced: Option<Deleted> },
}

/// A file or an empty folder that a power loss can bring back. Dropping this deletes it for good.
pub(in crate::traced) struct Deleted {
    path: PathBuf,
    /// Another link to the file.
    backup: PathBuf,
    metadata: Metadata,
}

impl Journal {
    pub(super) fn new(trash: PathBuf) -> Journal {
        Journal { trash, changes: VecDeque::new() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    pub(super) fn push(&mut self, number: u64, change: Change) {
        self.changes.push_back((number, change));
    }

    pub(super) fn preserve(&self, path: &Path, number: u64) -> io::Result<Option<Deleted>> {
        let Ok(metadata) = path.symlink_metadata() else { return Ok(None) };
        let backup = self.trash.join(number.to_string());
        if !metadata.is_dir() {
            fs::hard_link(path, &backup)?;
        }
        Ok(Some(Deleted { path: path.into(), backup, metadata }))
    }

    /// Draws a number before which the changes survive.
    pub(super) fn draw_end(&self, random: &mut Random) -> u64 {
        self.changes.get(random.below(self.changes.len() + 1)).map_or(u64::MAX, |(number, _)| *number)
    }

    /// Makes the changes before `before` durable. Returns the files whose data is then durable too, each with the
    /// number up to which it is: ext4 writes a file before a rename that replaces another (`auto_da_alloc`).
    pub(super) fn commit(&mut self, before: u64) -> Vec<(u64, u64)> {
        let count = self.changes.partition_point(|(number, _)| *number < before);
        let settled = |(number, change)| match change {
            Change::Rename { inode, replaced: Some(old), .. } => {
                vec![(number, inode), (0, old.metadata.ino())]
            }
            // No change precedes 0, so this only lets the disk forget a deleted file.
            Change::Delete(old) => vec![(0, old.metadata.ino())],
            _ => Vec::new(),
        };
        self.changes.drain(..count).flat_map(settled).collect()
    }

    pub(super) fn undo(&mut self) -> io::Result<()> {
        while let Some((_, change)) = self.changes.pop_back() {
            match change {
                Change::Create(path) if path.symlink_metadata()?.is_dir() => fs::remove_dir_all(path)?,
                Change::Create(path) => fs::remove_file(path)?,
                Change::Delete(deleted) => deleted.restore()?,
                Change::Rename { from, to, replaced, .. } => {
                    fs::rename(to, from)?;
                    replaced.map_or(Ok(()), |deleted| deleted.restore())?;
                }
            }
        }
        Ok(())
    }
}

impl Change {
    pub(super) fn freed_bytes(&self) -> u64 {
        match self {
            Change::Delete(Deleted { metadata, .. })
            | Change::Rename { replaced: Some(Deleted { metadata, .. }), .. }
                if metadata.is_file() && metadata.nlink() == 1 =>
            {
                metadata.len()
            }
            _ => 0,
        }
    }
}

impl Deleted {
    fn restore(&self) -> io::Result<()> {
        if !self.metadata.is_dir() {
            return fs::rename(&self.backup, &self.path);
        }
        fs::create_dir(&self.path)?;
        fs::set_permissions(&self.path, self.metadata.permissions())
    }
}

impl Drop for Deleted {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.backup);
    }
}
