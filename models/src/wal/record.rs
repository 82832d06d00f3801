//! Lazily encoded log records. Their frames become bytes only when the file is read.

use std::fmt::Debug;
use std::sync::{Arc, Mutex, PoisonError};

use sim_core::disk::Owed;

use super::frame::{self, Generation, Head, Kind, Place};

/// A log record that can be encoded at any later time.
pub trait Record: Debug + Send + Sync {
    /// Returns the encoded size in bytes.
    fn size(&self) -> usize;
    /// Appends the encoded record to `out`.
    fn write(&self, out: &mut Vec<u8>);
}

/// The record type of a log that has no lazily encoded records.
#[derive(Debug)]
pub enum Never {}

impl Record for Never {
    fn size(&self) -> usize {
        match *self {}
    }
    fn write(&self, _: &mut Vec<u8>) {
        match *self {}
    }
}

/// The frames at the end of a file that have not been encoded yet.
#[derive(Debug)]
pub(super) struct Frames<R> {
    generation: Generation,
    checksums: bool,
    list: Mutex<List<R>>,
}

/// Frames in file order, stored in fixed-size chunks to avoid reallocation.
#[derive(Debug)]
struct List<R> {
    full: Vec<Vec<Frame<R>>>,
    last: Vec<Frame<R>>,
}

/// Capacity of the first chunk.
const FIRST: usize = 32;
const EACH: usize = 512;

#[derive(Debug)]
struct Frame<R> {
    /// The payload, or `None` for a durability mark.
    record: Option<Arc<R>>,
    /// The file's durable length when the frame was appended.
    durable: u64,
}

impl<R> Frames<R> {
    /// Creates an empty list of frames for a file of this generation.
    pub(super) fn none(generation: Generation, checksums: bool) -> Arc<Frames<R>> {
        let list = List { full: Vec::new(), last: Vec::new() };
        Arc::new(Frames { generation, checksums, list: Mutex::new(list) })
    }

    /// Adds a frame for a record, or a durability mark for `None`. `durable` is the file's durable length.
    #[inline(always)]
    pub(super) fn add(&self, record: Option<Arc<R>>, durable: u64) {
        self.list.lock().unwrap_or_else(PoisonError::into_inner).push(Frame { record, durable });
    }
}

impl<R> List<R> {
    #[inline(always)]
    fn push(&mut self, frame: Frame<R>) {
        if self.last.len() == self.last.capacity() {
            self.begin();
        }
        self.last.push(frame);
    }

    #[cold]
    #[inline(never)]
    fn begin(&mut self) {
        if self.last.is_empty() {
            self.last.reserve_exact(FIRST);
        } else {
            let full = std::mem::replace(&mut self.last, Vec::with_capacity(EACH));
            self.full.push(full);
        }
    }

    /// Removes and returns all frames.
    fn take(&mut self) -> impl Iterator<Item = Frame<R>> {
        let last = std::mem::take(&mut self.last);
        std::mem::take(&mut self.full).into_iter().flatten().chain(last)
    }
}

impl<R: Record> Owed for Frames<R> {
    fn pay(&self, file: &mut Vec<u8>) {
        for Frame { record, durable } in self.list.lock().unwrap_or_else(PoisonError::into_inner).take() {
            let head = Head { kind: kind(record.as_ref()), generation: self.generation, durable };
            let place = Place { offset: file.len() as u64, checksums: self.checksums };
            frame::append(file, head, place, |out| write(record.as_ref(), out));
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
