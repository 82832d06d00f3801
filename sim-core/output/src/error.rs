//! The reasons why a file cannot be written.

use std::io;
use std::path::{Path, PathBuf};

/// A file or folder that cannot be written. It is unchanged.
#[derive(Debug, thiserror::Error)]
#[error("{}: {reason}", path.display())]
pub struct Error {
    /// The path as the user knows it.
    pub path: PathBuf,
    /// The obstacle.
    pub reason: Reason,
}

/// The obstacle to a write. Each variant's message describes it.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum Reason {
    #[error("this file is an input of the command; choose another path for the output")]
    Input,
    #[error(
        "squall did not write this file, or it is an output of another kind; move it, or choose another path"
    )]
    Foreign,
    #[error("this file has been edited since squall wrote it; move it, or choose another path")]
    Edited,
    #[error("this file belongs to the results of --out in its folder; choose another path")]
    OfFolder,
    #[error("this file exists; choose another name")]
    Exists,
    #[error("this file is read-only; choose another path")]
    ReadOnly,
    #[error("this is a folder, where squall would write a file; choose another path")]
    IsFolder,
    #[error("not a directory; choose another path")]
    NotAFolder,
    #[error("there is no such folder; create it, or choose another path")]
    NoFolder,
    #[error("another squall is writing into this folder. Wait for it to end, or choose another --out")]
    Busy,
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl Reason {
    pub(crate) fn at(self, path: &Path) -> Error {
        Error { path: path.into(), reason: self }
    }
}

impl From<Reason> for io::Error {
    fn from(reason: Reason) -> io::Error {
        if let Reason::Io(error) = reason { error } else { io::Error::other(reason) }
    }
}
