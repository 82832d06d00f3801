//! Writes every file that Squall leaves for its users. This crate is internal, and has no stable API.
//!
//! A write is atomic and holds a lock. It replaces only an output of Squall that nobody has edited, and never an input.
//! A [`Target`] is a single file that the user has named. [`folder`] writes the files of `--out`.

mod checksum;
mod copies;
pub mod disk;
mod draft;
mod error;
pub mod folder;
mod ledger;
mod lock;
mod seal;
mod signatures;
mod target;
#[cfg(test)]
mod tests;

pub use copies::{keep_copies_outside, take_copies};
pub use error::{Error, Reason};
pub use lock::FolderLock;
pub use seal::sealed;
pub use target::{Kind, Target, is_same_file, update, write_numbered};

/// Name of the file whose lock admits one process to a folder. It is never deleted, because two processes could then
/// hold the lock.
pub const LOCK: &str = "squall.lock";
/// Name of the file that lists a folder's outputs with their checksums.
pub const LEDGER: &str = ".squall-files";
