//! One file on a node's disk, with both its visible contents and its durable contents.

use super::FileId;
use super::lazy_contents::LazyContents;

#[derive(Clone, Copy, Debug)]
pub(super) enum FileChange {
    /// A write of `len` bytes at `offset`. The data is still in the file's visible contents.
    Write { offset: u64, len: usize },
    /// A write whose data is the next `len` bytes of `Disk::saved_writes`. The data was copied there because the
    /// visible contents may have changed since.
    SavedWrite { offset: u64, len: usize },
    /// A truncation to `len` bytes.
    Truncate { len: u64 },
}

/// A file's visible contents, which the node reads, and its durable contents, which survive a crash.
#[derive(Clone, Debug)]
pub(super) struct File {
    pub(super) id: FileId,
    pub(super) visible: LazyContents,
    pub(super) durable: Durable,
    /// True if the file exists after a crash, even if empty.
    pub(super) survives_crash: bool,
    /// True if a fault has silently corrupted the durable contents.
    pub(super) damaged: bool,
}

/// A file's durable contents. Append-only files avoid a second copy.
#[derive(Clone, Debug)]
pub(super) enum Durable {
    /// The first n bytes of the visible contents. Valid while all unsynced changes are appends.
    Prefix(usize),
    /// A separate copy that may differ from the visible contents.
    Separate(LazyContents),
}

impl File {
    pub(super) fn durable(&self) -> &[u8] {
        match &self.durable {
            Durable::Prefix(len) => &self.visible.bytes()[..*len],
            Durable::Separate(bytes) => bytes.bytes(),
        }
    }

    /// Returns the length of the durable contents.
    pub(super) fn durable_len(&self) -> usize {
        match &self.durable {
            Durable::Prefix(len) => *len,
            Durable::Separate(bytes) => bytes.len(),
        }
    }

    /// Returns the durable contents as a separate copy, making the copy if needed.
    fn durable_copy(&mut self) -> &mut LazyContents {
        if let Durable::Prefix(len) = self.durable {
            self.durable = Durable::Separate(LazyContents::from_bytes(self.visible.made()[..len].to_vec()));
        }
        match &mut self.durable {
            Durable::Separate(bytes) => bytes,
            Durable::Prefix(_) => unreachable!("it has just been given bytes of its own"),
        }
    }

    /// Edits the durable contents without changing the visible contents.
    pub(super) fn change_durable<T>(&mut self, change: impl FnOnce(&mut Vec<u8>) -> T) -> T {
        self.durable_copy().change(change)
    }

    /// Performs a write that is not an append.
    pub(super) fn write_within(&mut self, offset: u64, bytes: &[u8]) {
        self.durable_copy();
        self.visible.change(|seen| write_at(seen, offset, bytes));
    }

    pub(super) fn truncate(&mut self, len: u64) {
        let len = size(len);
        if len >= self.visible.len() {
            return;
        }
        if let Durable::Prefix(durable) = self.durable {
            // Keep the old contents as the durable copy.
            let mut before = std::mem::take(&mut self.visible);
            if len > 0 {
                self.visible.append(&before.made()[..len]);
            }
            before.truncate(durable);
            self.durable = Durable::Separate(before);
        } else {
            self.visible.truncate(len);
        }
    }

    /// Makes a change durable. For a `FileChange::SavedWrite`, `kept` is the written data.
    #[inline]
    pub(super) fn persist(&mut self, change: FileChange, kept: &[u8]) {
        self.survives_crash = true;
        match (&mut self.durable, change) {
            (
                Durable::Prefix(durable),
                FileChange::Write { offset, len } | FileChange::SavedWrite { offset, len },
            ) => {
                *durable = size(offset) + len;
            }
            // Nothing to do: a truncation that removed any bytes would have given the file a separate durable copy.
            (Durable::Prefix(_), FileChange::Truncate { .. }) => {}
            (Durable::Separate(file), FileChange::Truncate { len }) => file.truncate(size(len)),
            (Durable::Separate(file), FileChange::SavedWrite { offset, .. }) => {
                persist_to_copy(file, offset, kept)
            }
            (Durable::Separate(file), FileChange::Write { offset, len }) => {
                let from = size(offset);
                persist_to_copy(file, offset, &self.visible.made()[from..from + len]);
            }
        }
    }

    /// Marks all visible contents as durable, unless the durable copy is corrupted. Call only when no change is
    /// unsynced.
    #[inline]
    pub(super) fn persist_all(&mut self) {
        if !self.damaged {
            self.durable = Durable::Prefix(self.visible.len());
        }
    }

    /// Resets the visible contents to the durable contents, as after a crash.
    pub(super) fn revert(&mut self) {
        match std::mem::replace(&mut self.durable, Durable::Prefix(0)) {
            Durable::Prefix(len) => self.visible.truncate(len),
            Durable::Separate(bytes) => self.visible = bytes,
        }
        self.durable = Durable::Prefix(self.visible.len());
        self.damaged = false;
    }
}

/// Applies a write to a separate durable copy.
#[cold]
fn persist_to_copy(durable: &mut LazyContents, offset: u64, bytes: &[u8]) {
    durable.change(|durable| write_at(durable, offset, bytes));
}

/// Converts a length to `usize`, saturating on overflow.
pub(super) fn size(len: u64) -> usize {
    usize::try_from(len).unwrap_or(usize::MAX)
}

fn write_at(file: &mut Vec<u8>, offset: u64, bytes: &[u8]) {
    let offset = usize::try_from(offset).expect("a file fits in memory");
    if file.len() < offset {
        file.resize(offset, 0);
    }
    let over = bytes.len().min(file.len() - offset);
    file[offset..offset + over].copy_from_slice(&bytes[..over]);
    file.extend_from_slice(&bytes[over..]);
}
