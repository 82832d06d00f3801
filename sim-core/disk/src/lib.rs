//! A model of what a file system keeps in a power loss. It does no I/O of its own.
//! This crate is internal, and has no stable API.
//!
//! The owner holds the files as programs see them, which is Linux's page cache. It reports each change to a [`Disk`],
//! which saves what it needs to take the change back until that is durable. The book's page on disks has the rules, and
//! `cases/` has their evidence.

mod bytes;
mod damage;
mod disk;
mod file;
mod journal;
mod loss;
mod random;
mod ranges;
mod space;
mod sync;
#[cfg(test)]
mod tests;
mod words;

pub use bytes::{Bytes, FileId, SECTOR_BYTES, Target, scan};
pub use damage::{Damage, Damaged};
pub use disk::{Disk, FileSystem};
pub use journal::{NameChange, NameKind};
pub use loss::{Cause, Loss, Lost, PowerLoss};
pub use space::Space;
pub use sync::{Handle, Scope, SyncOutcome, Ticket};
