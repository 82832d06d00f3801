//! The on-disk frame format of the write-ahead log, and the recovery scan that finds records and corruption.
//!
//! A frame has a checksum (8 bytes), the payload length (4), the file's durable length at the time of writing (4), the
//! generation (4), a kind (1), and the payload.
//!
//! The checksum covers the frame's offset, its header and the payload's hash, so a frame written at the wrong offset is
//! invalid. The generation is a number that grows each time the log starts a file. It distinguishes current frames from
//! leftovers of the file's earlier use, even if the file's opening frame is lost.

use std::ops::Range;

use sim_core::env::fingerprint::content_hash;
use xxhash_rust::xxh3::xxh3_64;

/// Size of a frame header in bytes.
pub(super) const HEADER_LEN: usize = 21;

/// The type of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A record appended by the log's user.
    Record = 1,
    /// The start of a checkpoint, at the beginning of a file or within it.
    Opening = 2,
    /// The end of a checkpoint. Without this frame, the frames since `Opening` do not count.
    Complete = 3,
    /// An empty frame whose only purpose is to record the durable length.
    Mark = 4,
}

impl Kind {
    fn of(byte: u8) -> Option<Kind> {
        Some(match byte {
            1 => Kind::Record,
            2 => Kind::Opening,
            3 => Kind::Complete,
            4 => Kind::Mark,
            _ => return None,
        })
    }
}

/// A number that grows each time the log starts a file anew. A new generation is higher than any that is still readable
/// on the disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Generation(pub(super) u32);

impl Generation {
    /// Flag bit that marks the first log on a disk. Nothing was durable before that log, so recovery may discard it if
    /// it is incomplete.
    const FIRST: u32 = 1 << 31;

    /// Returns the next generation. `first` marks a log that has no predecessor.
    pub(super) fn next(self, first: bool) -> Generation {
        Generation((self.number() + 1) | if first { Generation::FIRST } else { 0 })
    }
    pub(super) fn number(self) -> u32 {
        self.0 & !Generation::FIRST
    }
    pub(super) fn is_first(self) -> bool {
        self.0 & Generation::FIRST != 0
    }
}

/// A frame's file offset, and whether checksums are enabled.
#[derive(Clone, Copy, Debug)]
pub(super) struct FrameLocation {
    pub(super) offset: u64,
    pub(super) checksums: bool,
}

/// The metadata in a frame header.
#[derive(Clone, Copy, Debug)]
pub(super) struct Header {
    pub(super) kind: Kind,
    pub(super) generation: Generation,
    /// Length of the file prefix that was known to be durable when the frame was written.
    pub(super) durable: u64,
}

impl Header {
    /// Packs the header into two words: (payload length, durable length) and (generation, kind).
    #[inline]
    fn words(self, len: u32) -> (u64, u64) {
        let first = u64::from(len) | u64::from(self.durable as u32) << 32;
        (first, u64::from(self.generation.0) | (self.kind as u64) << 32)
    }
}

/// Returns the hash of a frame's payload, which is an input to its checksum.
fn digest(contents: &[u8]) -> u64 {
    xxh3_64(contents)
}

/// Returns a frame's checksum over its offset, header words and payload hash.
#[inline]
fn checksum(offset: u64, (first, second): (u64, u64), digest: u64) -> u64 {
    content_hash(&(offset, first, second, digest))
}

/// Appends a frame to `out`. The `contents` callback writes the payload.
pub(super) fn append(
    out: &mut Vec<u8>,
    head: Header,
    location: FrameLocation,
    contents: impl FnOnce(&mut Vec<u8>),
) {
    let start = out.len();
    out.extend_from_slice(&[0; HEADER_LEN]);
    contents(out);
    if let Some((start, contents)) = out[start..].split_first_chunk_mut() {
        write_header(start, head, location, contents.len() as u32, digest(contents));
    }
}

/// Writes the header for a payload of `len` bytes with hash `digest`.
#[inline]
fn write_header(start: &mut [u8; HEADER_LEN], head: Header, location: FrameLocation, len: u32, digest: u64) {
    let (first, second) = head.words(len);
    let sum = if location.checksums { checksum(location.offset, (first, second), digest) } else { 0 };
    start[..8].copy_from_slice(&sum.to_le_bytes());
    start[8..16].copy_from_slice(&first.to_le_bytes());
    start[16..20].copy_from_slice(&(second as u32).to_le_bytes());
    start[20] = head.kind as u8;
}

/// A parsed frame: its header and the byte range of its payload.
struct Frame {
    head: Header,
    contents: Range<usize>,
}

fn read(bytes: &[u8], location: FrameLocation) -> Option<Frame> {
    let at = location.offset as usize;
    let head = bytes.get(at..at + HEADER_LEN)?;
    let kind = Kind::of(head[20])?;
    let word = |from: usize| u32::from_le_bytes([head[from], head[from + 1], head[from + 2], head[from + 3]]);
    let (len, durable, generation) = (word(8) as usize, u64::from(word(12)), Generation(word(16)));
    let end = at.checked_add(HEADER_LEN)?.checked_add(len)?;
    let (contents, header) = (bytes.get(at + HEADER_LEN..end)?, Header { kind, generation, durable });
    if location.checksums {
        let sum = checksum(location.offset, header.words(len as u32), digest(contents));
        if head[..8] != sum.to_le_bytes() {
            return None;
        }
    }
    Some(Frame { head: header, contents: at + HEADER_LEN..end })
}

/// The result of scanning a log file.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Scan {
    /// The generation of the file's opening frame; `None` if there is no valid one.
    pub(super) generation: Option<Generation>,
    /// Whether the file contains a complete checkpoint.
    pub(super) complete: bool,
    /// Byte ranges of the records' payloads.
    pub(super) records: Vec<Range<usize>>,
    /// Offset at which the valid frames at the start of the file (the valid prefix) end.
    pub(super) end: usize,
    /// The highest durable length recorded in a valid frame.
    pub(super) durable: u64,
    /// Number of bytes after the valid prefix.
    pub(super) damaged: usize,
    /// Generation and durable length of each valid frame found after the valid prefix.
    pub(super) trailing_frames: Vec<(Generation, u64)>,
    /// Whether the opening frame is all zeros, which means that it was never written.
    pub(super) unopened: bool,
}

impl Scan {
    pub(super) fn is_empty(&self) -> bool {
        self.end == 0 && self.damaged == 0
    }

    /// Returns the highest generation of any readable frame.
    pub(super) fn latest(&self) -> u32 {
        let behind = self.trailing_frames.iter().map(|(generation, _)| *generation);
        self.generation.into_iter().chain(behind).map(Generation::number).max().unwrap_or(0)
    }

    /// Returns whether data that was once durable is missing from generation `min_generation` or a later one. Such a
    /// loss means corruption, because a torn write affects only unsynced data.
    pub(super) fn lost_durable(&self, min_generation: u32) -> bool {
        let counts = |generation: Generation| generation.number() >= min_generation;
        let end = |of: Generation| if self.generation == Some(of) { self.end as u64 } else { 0 };
        self.generation.is_some_and(|current| counts(current) && self.durable > self.end as u64)
            || self.trailing_frames.iter().any(|(of, durable)| counts(*of) && *durable > end(*of))
    }
}

/// Parses a log file from its start, up to the first invalid frame.
pub(super) fn scan(bytes: &[u8], checksums: bool) -> Scan {
    let mut scan = Scan::default();
    let mut at = 0;
    // Collects the records of a checkpoint that starts in the middle of the file. They replace the earlier records once
    // the checkpoint is complete.
    let mut checkpoint: Option<Vec<Range<usize>>> = None;
    while at < bytes.len() {
        let Some(Frame { head, contents }) = read(bytes, FrameLocation { offset: at as u64, checksums })
        else {
            break;
        };
        let of_this = !checksums || scan.generation == Some(head.generation);
        match head.kind {
            Kind::Opening if at == 0 => scan.generation = Some(head.generation),
            _ if at == 0 || !of_this => break,
            Kind::Opening => checkpoint = Some(Vec::new()),
            Kind::Complete => {
                scan.records = checkpoint.take().unwrap_or(std::mem::take(&mut scan.records));
                scan.complete = true;
            }
            Kind::Record => checkpoint.as_mut().unwrap_or(&mut scan.records).push(contents.clone()),
            Kind::Mark => {}
        }
        // Without checksums the durable length may be corrupt, so it is not evidence of data loss.
        if checksums {
            scan.durable = scan.durable.max(head.durable);
        }
        at = contents.end;
        if checkpoint.is_none() {
            scan.end = at;
        }
    }
    scan.damaged = bytes.len() - scan.end;
    scan.unopened = scan.damaged > 0 && bytes.iter().take(HEADER_LEN).all(|byte| *byte == 0);
    if scan.damaged > 0 && checksums {
        scan.trailing_frames = valid_frames_after(bytes, scan.end);
    }
    scan
}

/// Searches byte by byte for valid frames from an offset on. Returns their generations and durable lengths.
fn valid_frames_after(bytes: &[u8], location: usize) -> Vec<(Generation, u64)> {
    let (mut at, mut found) = (location, Vec::new());
    while at < bytes.len() {
        match read(bytes, FrameLocation { offset: at as u64, checksums: true }) {
            Some(frame) => {
                found.push((frame.head.generation, frame.head.durable));
                at = frame.contents.end;
            }
            None => at += 1,
        }
    }
    found
}
