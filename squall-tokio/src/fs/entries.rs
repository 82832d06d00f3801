//! The facts about a file, and the entries of a folder. Only the standard library can create its own types for these.

use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::task::{Context, Poll};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::inode::Inode;
use crate::runtime::ambient::EPOCH_NS;

/// The length, the type and the times of a file, as in [`std::fs::Metadata`].
#[derive(Clone, Debug)]
pub struct Metadata {
    file_type: FileType,
    length: u64,
    created: u64,
    modified: u64,
}

/// A file or a folder, as in [`std::fs::FileType`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FileType {
    pub(super) is_folder: bool,
}

/// The entries that a folder had at the call of [`read_dir`](super::read_dir).
#[derive(Debug)]
pub struct ReadDir(pub(super) Vec<DirEntry>);

/// An entry of a folder.
#[derive(Debug)]
pub struct DirEntry(pub(super) PathBuf, pub(super) FileType);

#[expect(clippy::len_without_is_empty, reason = "the standard library's type has none")]
impl Metadata {
    pub(super) fn of(inode: &Inode) -> Metadata {
        let (file_type, length) = (FileType { is_folder: inode.is_folder }, inode.len());
        Metadata { file_type, length, created: inode.created, modified: inode.contents.lock().modified }
    }

    /// Returns the length in bytes.
    #[must_use]
    pub fn len(&self) -> u64 {
        self.length
    }

    /// Returns the type.
    #[must_use]
    pub fn file_type(&self) -> FileType {
        self.file_type
    }

    /// Returns the node's wall clock at the creation.
    pub fn created(&self) -> io::Result<SystemTime> {
        Ok(system_time(self.created))
    }

    /// Returns the node's wall clock at the last change.
    pub fn modified(&self) -> io::Result<SystemTime> {
        Ok(system_time(self.modified))
    }
}

macro_rules! type_methods {
    ($($type:ty: $($field:ident).+),+) => {$(
        impl $type {
            /// Returns whether it is a folder.
            #[must_use]
            pub fn is_dir(&self) -> bool {
                self.$($field).+
            }

            /// Returns whether it is a regular file.
            #[must_use]
            pub fn is_file(&self) -> bool {
                !self.is_dir()
            }

            /// Returns false, because there are no symbolic links.
            #[must_use]
            pub fn is_symlink(&self) -> bool {
                false
            }
        }
    )+};
}

type_methods!(Metadata: file_type.is_folder, FileType: is_folder);

impl ReadDir {
    /// Returns the next entry.
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        Ok(self.0.pop())
    }

    /// Like [`ReadDir::next_entry`], for a hand-written future.
    pub fn poll_next_entry(&mut self, _: &mut Context<'_>) -> Poll<io::Result<Option<DirEntry>>> {
        Poll::Ready(Ok(self.0.pop()))
    }
}

impl DirEntry {
    /// Returns the argument of `read_dir`, joined with the name.
    #[must_use]
    pub fn path(&self) -> PathBuf {
        self.0.clone()
    }

    /// Returns the name within the folder.
    #[must_use]
    pub fn file_name(&self) -> OsString {
        self.0.file_name().unwrap_or_default().into()
    }

    /// Returns the present length, type and times.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        super::metadata(&self.0).await
    }

    /// Returns the type.
    pub async fn file_type(&self) -> io::Result<FileType> {
        Ok(self.1)
    }
}

fn system_time(wall: u64) -> SystemTime {
    UNIX_EPOCH + Duration::from_nanos(EPOCH_NS.wrapping_add(wall))
}
