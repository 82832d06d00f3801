//! A file or a folder in memory, as a node's tasks see it.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use disk::{Bytes, FileId};

use crate::runtime::ambient;
use crate::shared::Shared;

/// Clones refer to the same file.
#[derive(Clone)]
pub(super) struct Inode {
    pub(super) id: FileId,
    pub(super) is_folder: bool,
    /// The node's wall clock at the creation.
    pub(super) created: u64,
    pub(super) contents: Arc<Shared<Contents>>,
}

pub(super) struct Contents {
    pub(super) bytes: Vec<u8>,
    pub(super) modified: u64,
}

impl Inode {
    pub(super) fn new(id: u64, is_folder: bool) -> Inode {
        let contents = Arc::new(Shared::new(Contents { bytes: Vec::new(), modified: ambient::wall() }));
        Inode { id: FileId(id), is_folder, created: ambient::wall(), contents }
    }

    pub(super) fn len(&self) -> u64 {
        self.contents.lock().bytes.len() as u64
    }

    pub(super) fn touch(&self) {
        self.contents.lock().modified = ambient::wall();
    }
}

impl Bytes for Inode {
    fn length(&self) -> io::Result<u64> {
        Ok(self.len())
    }

    fn extents(&self, offset: u64) -> io::Result<Vec<Range<u64>>> {
        Ok(Vec::from_iter(Some(offset..self.len()).filter(|range| !range.is_empty())))
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        buffer.copy_from_slice(&self.contents.lock().bytes[offset as usize..][..buffer.len()]);
        Ok(())
    }

    fn write(&self, offset: u64, new: &[u8]) -> io::Result<()> {
        let (bytes, end) = (&mut self.contents.lock().bytes, offset as usize + new.len());
        bytes.resize(bytes.len().max(end), 0);
        bytes[offset as usize..end].copy_from_slice(new);
        Ok(())
    }

    fn set_length(&self, length: u64) -> io::Result<()> {
        self.contents.lock().bytes.resize(length as usize, 0);
        Ok(())
    }

    fn is_deleted(&self) -> bool {
        Arc::strong_count(&self.contents) == 1
    }
}
