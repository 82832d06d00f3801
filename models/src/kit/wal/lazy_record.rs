//! Lazily encoded log records. Their frames become bytes only when the file is read.

use std::cell::RefCell;
use std::fmt::Debug;
use std::sync::Arc;

use sim_core::env::disk::LazyBytes;

use super::frame;
use super::frame::{FrameLocation, Generation, Header, Kind};

/// A log record that can be encoded at any later time.
pub trait Record: Debug + Send + Sync {
    /// Returns the encoded size in bytes.
    fn size(&self) -> usize;
    /// Appends the encoded record to `out`.
    fn write(&self, out: &mut Vec<u8>);
}

/// The record type of a log that has no lazily encoded records.
#[derive(Debug)]
pub enum NoRecord {}

impl Record for NoRecord {
    fn size(&self) -> usize {
        match *self {}
    }
    fn write(&self, _: &mut Vec<u8>) {
        match *self {}
    }
}

/// The frames at the end of a file that have not been encoded yet.
#[derive(Debug)]
pub(super) struct LazyFrames<R> {
    generation: Generation,
    checksums: bool,
    list: RefCell<FrameChunks<R>>,
}

/// Frames in file order, stored in fixed-size chunks to avoid reallocation.
#[derive(Debug)]
struct FrameChunks<R> {
    full: Vec<Vec<Frame<R>>>,
    last: Vec<Frame<R>>,
}

/// Capacity of the first chunk.
const FIRST_CHUNK_LEN: usize = 32;
const CHUNK_LEN: usize = 512;

#[derive(Debug)]
struct Frame<R> {
    /// The payload, or `None` for a mark: an empty frame that only records the durable length.
    record: Option<Arc<R>>,
    /// The file's durable length when the frame was appended.
    durable: u64,
}

impl<R> LazyFrames<R> {
    /// Creates an empty list of frames for a file of this generation.
    pub(super) fn empty(generation: Generation, checksums: bool) -> LazyFrames<R> {
        let list = FrameChunks { full: Vec::new(), last: Vec::new() };
        LazyFrames { generation, checksums, list: RefCell::new(list) }
    }

    /// Returns whether the frames have this generation and format.
    #[inline(always)]
    pub(super) fn are_of(&self, generation: Generation, checksums: bool) -> bool {
        self.generation == generation && self.checksums == checksums
    }

    /// Adds a frame for a record, or a durability mark for `None`. `durable` is the file's durable length.
    #[inline(always)]
    pub(super) fn add(&mut self, record: Option<Arc<R>>, durable: u64) {
        self.list.get_mut().push(Frame { record, durable });
    }
}

impl<R> FrameChunks<R> {
    #[inline(always)]
    fn push(&mut self, frame: Frame<R>) {
        if self.last.len() == self.last.capacity() {
            self.add_chunk();
        }
        self.last.push(frame);
    }

    #[cold]
    #[inline(never)]
    fn add_chunk(&mut self) {
        if self.last.is_empty() {
            self.last.reserve_exact(FIRST_CHUNK_LEN);
        } else {
            let full = std::mem::replace(&mut self.last, Vec::with_capacity(CHUNK_LEN));
            self.full.push(full);
        }
    }

    /// Removes and returns all frames.
    fn take(&mut self) -> impl Iterator<Item = Frame<R>> {
        let last = std::mem::take(&mut self.last);
        std::mem::take(&mut self.full).into_iter().flatten().chain(last)
    }
}

impl<R: Record> LazyBytes for LazyFrames<R> {
    fn pay(&self, file: &mut Vec<u8>) {
        for Frame { record, durable } in self.list.borrow_mut().take() {
            let head = Header { kind: kind(record.as_ref()), generation: self.generation, durable };
            let location = FrameLocation { offset: file.len() as u64, checksums: self.checksums };
            frame::append(file, head, location, |out| write(record.as_ref(), out));
        }
    }
}

/// Returns the frame kind: a record, or a durability mark for `None`.
pub(super) fn kind<R>(record: Option<&Arc<R>>) -> Kind {
    if record.is_some() { Kind::Record } else { Kind::Mark }
}

/// Encodes the frame's payload. A durability mark has none.
pub(super) fn write<R: Record>(record: Option<&Arc<R>>, out: &mut Vec<u8>) {
    if let Some(record) = record {
        record.write(out);
    }
}
