//! The owner's files, and the units in which they reach the disk.

use std::io;
use std::ops::Range;

/// Linux caches, writes and allocates this many bytes at a time.
pub(crate) const PAGE_BYTES: u64 = 4096;
/// A disk writes this many bytes atomically.
pub const SECTOR_BYTES: u64 = 512;
pub(crate) static ZEROS: [u8; PAGE_BYTES as usize] = [0; PAGE_BYTES as usize];
pub(crate) const WHOLE: Range<u64> = 0..u64::MAX;
pub(crate) const ALL_FILES: Range<FileId> = FileId(0)..FileId(u64::MAX);

/// Identifies a file or a folder, as an inode does. No result depends on the order of these numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileId(pub u64);

/// The contents of a regular file, as programs see them. An error of a method ends the model's operation.
pub trait Bytes {
    /// Returns the length in bytes.
    fn length(&self) -> io::Result<u64>;
    /// Returns ascending ranges that include every byte from `offset` on that is not zero.
    fn extents(&self, offset: u64) -> io::Result<Vec<Range<u64>>>;
    /// Fills `buffer` from within the file.
    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()>;
    /// Writes `bytes`, and extends the file if necessary.
    fn write(&self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    /// Truncates the file, or extends it with zeros.
    fn set_length(&self, length: u64) -> io::Result<()>;
    /// Returns whether no name refers to the file, and no power loss can bring one back.
    fn is_deleted(&self) -> bool;
}

/// A regular file that is about to change.
pub struct Target<'a, B> {
    /// The file.
    pub id: FileId,
    /// The length before the change.
    pub length: u64,
    /// Opens the file. The model keeps it open while it has changes that are not durable.
    pub open: &'a dyn Fn() -> io::Result<B>,
}

/// Returns the range that has one file.
pub(crate) fn only(id: FileId) -> Range<FileId> {
    id..FileId(id.0.saturating_add(1))
}

/// Returns the numbers of the pages that a range of bytes touches.
pub(crate) fn pages(bytes: &Range<u64>) -> Range<u64> {
    let first = bytes.start / PAGE_BYTES;
    first..if bytes.is_empty() { first } else { bytes.end.div_ceil(PAGE_BYTES) }
}

/// Splits a range at the multiples of `unit`.
pub(crate) fn split(range: Range<u64>, unit: u64) -> impl Iterator<Item = Range<u64>> {
    (range.start / unit..range.end.div_ceil(unit))
        .map(move |index| (index * unit).max(range.start)..((index + 1) * unit).min(range.end))
        .filter(|part| !part.is_empty())
}

pub(crate) fn read(file: &impl Bytes, range: &Range<u64>) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; (range.end - range.start) as usize];
    file.read(range.start, &mut bytes).map(|()| bytes)
}

/// Calls `visit` with the number and the bytes of each page from `first` on that may hold data. Logs are often
/// preallocated, and mostly holes. A page has 4 KiB.
pub fn scan(file: &impl Bytes, first: u64, mut visit: impl FnMut(u64, &[u8])) -> io::Result<()> {
    let (length, mut next) = (file.length()?, first);
    for extent in file.extents(first * PAGE_BYTES)? {
        let touched = pages(&extent);
        let range = touched.start.max(next) * PAGE_BYTES..length.min(touched.end * PAGE_BYTES);
        for part in split(range, 64 * PAGE_BYTES) {
            let bytes = read(file, &part)?;
            (part.start / PAGE_BYTES..)
                .zip(bytes.chunks(ZEROS.len()))
                .for_each(|(page, bytes)| visit(page, bytes));
        }
        next = touched.end;
    }
    Ok(())
}

/// Returns whether at most a page of bytes is all zeros.
pub(crate) fn is_zero(bytes: &[u8]) -> bool {
    *bytes == ZEROS[..bytes.len()]
}
