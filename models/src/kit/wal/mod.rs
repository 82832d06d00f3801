//! A write-ahead log on a node's disk, with group commit and recovery at boot. Records are opaque bytes.
//!
//! The log alternates between two files. A checkpoint writes all live state to the other file, and the old file is
//! truncated once the new one is durable. Until then neither file may be overwritten, so a second checkpoint in that
//! time is appended to the current file.
//!
//! Each frame (`write_frame`) has a checksum, the file's durable length, and a generation: a number that grows with
//! each switch of files. Recovery uses these to tell two cases apart. It discards a torn tail, which is unsynced data
//! that a crash left half written. It refuses to open the log if durable data is corrupt.
//!
//! Corruption of the last synced data looks like a torn tail, unless a later frame that records the sync survives.
//! [`Wal::mark`] writes such a frame, and the log's user calls it periodically. That frame can still be lost together
//! with the data if they share a sector. See Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage",
//! FAST'18.
//!
//! The log never truncates a torn tail and then appends to the same file, because the next crash could undo the
//! truncation and leave old frames after the new ones. Instead, recovery copies the valid prefix to the other file,
//! under a generation higher than any readable on the disk.
//!
//! Not modelled: repairing a corrupt log from other nodes' copies.

pub(crate) mod codec;
mod frame;
mod journal;
pub mod lazy_record;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::hint::cold_path;
use std::marker::PhantomData;
use std::ops::Range;
use std::sync::Arc;

use sim_core::{Context, Disk, FileId, SyncId, SyncResult};

use frame::{FrameLocation, Generation, Header, Kind, Scan, scan};
pub(crate) use journal::{Journal, peek};
use lazy_record::LazyFrames;
pub use lazy_record::{NoRecord, Record};

/// A log sequence number: the bytes written since boot. Compare with `Wal::durable` to see whether a write is durable.
pub type Lsn = u64;

/// The state of the log at boot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recovery {
    /// There is no log: this is the first boot, or the disk is empty.
    Fresh,
    /// The log is intact.
    Clean,
    /// Recovery discarded a torn tail of this many bytes, which had never been synced.
    Repaired(usize),
    /// Durable data is corrupt, or neither file has a complete checkpoint. The log must not be used.
    Refused,
}

/// An open write-ahead log. `append_record` takes records of type `R` and encodes them lazily, when the file is read.
/// `append` writes bytes at once.
#[derive(Debug)]
pub struct Wal<R = NoRecord> {
    files: [FileId; 2],
    active: usize,
    generation: Generation,
    /// The highest generation that was readable at boot or has been started since.
    latest: u32,
    checksums: bool,
    /// The length of the active file.
    len: u64,
    /// Length of the active file's prefix that is known to be durable.
    durable_len: u64,
    /// The durable length recorded in the last frame written.
    marked: u64,
    written: Lsn,
    durable: Lsn,
    /// Syncs in progress: (sync id, log position covered, generation, file length at the start).
    syncs: VecDeque<(SyncId, Lsn, Generation, u64)>,
    /// The log position that must be durable before the inactive file is truncated.
    truncate_old_at: Option<Lsn>,
    /// Scratch buffer for frames that are written at once.
    buffer: Vec<u8>,
    /// The active file holds the records whose encoding is deferred.
    records: PhantomData<Arc<R>>,
}

/// The result of opening a log.
#[derive(Debug)]
pub struct Opened<R = NoRecord> {
    /// The log, ready for appends unless recovery refused it.
    pub wal: Wal<R>,
    /// The state in which recovery found the log.
    pub recovery: Recovery,
    /// Byte ranges of the records in [`Wal::file`], oldest first. Empty if recovery refused the log.
    pub records: Vec<Range<usize>>,
}

impl Wal {
    /// Runs recovery without changing the disk. Returns the log's state, the active file, and the byte ranges of its
    /// records.
    #[must_use]
    pub fn peek(files: [FileId; 2], checksums: bool, disk: &Disk) -> (Recovery, FileId, Vec<Range<usize>>) {
        let scans = files.map(|file| scan(disk.read(file), checksums));
        let (recovery, active) = choose_file(&scans, checksums);
        let [first, second] = scans;
        let chosen = if active == 0 { first } else { second };
        let usable = matches!(recovery, Recovery::Clean | Recovery::Repaired(_));
        (recovery, files[active], if usable { chosen.records } else { Vec::new() })
    }
}

impl<R: Record + 'static> Wal<R> {
    /// Opens the log in these two files, discarding any torn tail.
    pub fn open<M, T>(files: [FileId; 2], checksums: bool, ctx: &mut Context<'_, M, T>) -> Opened<R> {
        let scans = files.map(|file| scan(ctx.read(file), checksums));
        let (recovery, active) = choose_file(&scans, checksums);
        let latest = scans.iter().map(Scan::latest).max().unwrap_or(0);
        let [first, second] = scans;
        let chosen = if active == 0 { first } else { second };
        let generation = chosen.generation.unwrap_or_default();
        let mut wal = Wal {
            files,
            active,
            generation,
            latest,
            checksums,
            len: chosen.end as u64,
            durable_len: chosen.end as u64,
            marked: chosen.durable,
            written: 0,
            durable: 0,
            syncs: VecDeque::new(),
            truncate_old_at: None,
            buffer: Vec::new(),
            records: PhantomData,
        };
        let mut records = chosen.records;
        match recovery {
            Recovery::Refused => return Opened { wal, recovery, records: Vec::new() },
            Recovery::Fresh => {
                records.clear();
                wal.switch_file(true, ctx);
                wal.complete(ctx);
            }
            Recovery::Repaired(_) => {
                wal.copy(&mut records, ctx);
                wal.sync(ctx);
            }
            Recovery::Clean => {
                let other = wal.files[1 - wal.active];
                if !ctx.read(other).is_empty() {
                    ctx.truncate(other, 0);
                }
            }
        }
        Opened { wal, recovery, records }
    }

    /// Copies the records to the inactive file, which becomes the active one, and updates their byte ranges.
    fn copy<M, T>(&mut self, records: &mut [Range<usize>], ctx: &mut Context<'_, M, T>) {
        let old = ctx.read(self.file()).to_vec();
        self.switch_file(false, ctx);
        for record in records {
            let start = self.len as usize + frame::HEADER_LEN;
            self.append(ctx, |out| out.extend_from_slice(&old[record.clone()]));
            *record = start..self.len as usize;
        }
        self.complete(ctx);
    }

    /// Returns the active file.
    #[must_use]
    pub fn file(&self) -> FileId {
        self.files[self.active]
    }

    /// Appends a record that the `contents` callback encodes immediately.
    pub fn append<M, T>(&mut self, ctx: &mut Context<'_, M, T>, contents: impl FnOnce(&mut Vec<u8>)) {
        self.write_frame(ctx, Kind::Record, contents);
    }

    /// Appends a record that is encoded lazily, when the file is read.
    #[inline(always)]
    #[doc(hidden)]
    pub fn append_record<M, T>(&mut self, ctx: &mut Context<'_, M, T>, record: &Arc<R>) {
        self.append_lazy_frame(ctx, Some(record));
    }

    /// Appends a lazily encoded frame: a record, or a durability mark for `None`. Encodes the frame at once if the
    /// file's length differs from the log's, as when a node keeps running after recovery found corruption.
    #[inline(always)]
    fn append_lazy_frame<M, T>(&mut self, ctx: &mut Context<'_, M, T>, record: Option<&Arc<R>>) {
        if ctx.len(self.file()) as u64 != self.len {
            cold_path();
            return self.write_frame(ctx, lazy_record::kind(record), |out| lazy_record::write(record, out));
        }
        let bytes = frame::HEADER_LEN + record.map_or(0, |record| record.size());
        let fits = |frames: &LazyFrames<R>| frames.are_of(self.generation, self.checksums);
        let source = (fits, || LazyFrames::empty(self.generation, self.checksums));
        ctx.append_lazy(
            self.file(),
            bytes,
            source,
            #[inline(always)]
            |frames| frames.add(record.cloned(), self.durable_len),
        );
        self.advance(bytes);
    }

    /// Encodes a frame and writes it to the active file.
    fn write_frame<M, T>(
        &mut self,
        ctx: &mut Context<'_, M, T>,
        kind: Kind,
        contents: impl FnOnce(&mut Vec<u8>),
    ) {
        let mut frame = std::mem::take(&mut self.buffer);
        frame.clear();
        let (head, location) = self.next_header(kind);
        frame::append(&mut frame, head, location, contents);
        ctx.write(self.file(), self.len, &frame);
        self.advance(frame.len());
        self.buffer = frame;
    }

    /// Returns the header and location of the next frame.
    fn next_header(&self, kind: Kind) -> (Header, FrameLocation) {
        let head = Header { kind, generation: self.generation, durable: self.durable_len };
        (head, FrameLocation { offset: self.len, checksums: self.checksums })
    }

    /// Advances the log's positions after a frame of `bytes` bytes was written.
    #[inline(always)]
    fn advance(&mut self, bytes: usize) {
        self.marked = self.durable_len;
        self.len += bytes as u64;
        self.written += bytes as u64;
    }

    /// Starts a checkpoint. The records appended before [`Wal::complete`] must contain all the state needed at boot.
    pub fn checkpoint<M, T>(&mut self, ctx: &mut Context<'_, M, T>) {
        if self.truncate_old_at.is_some() {
            // The active file's checkpoint is not durable yet, so the previous file is still needed. Start the new
            // checkpoint within the active file.
            self.write_frame(ctx, Kind::Opening, |_| ());
        } else {
            self.switch_file(false, ctx);
        }
    }

    /// Switches to the other file with a new generation. `first` means that there is no earlier log.
    fn switch_file<M, T>(&mut self, first: bool, ctx: &mut Context<'_, M, T>) {
        self.active = 1 - self.active;
        ctx.truncate(self.file(), 0);
        self.generation = Generation(self.latest).next(first);
        self.latest = self.generation.number();
        (self.len, self.durable_len) = (0, 0);
        self.write_frame(ctx, Kind::Opening, |_| ());
    }

    /// Completes the checkpoint started by [`Wal::checkpoint`]. The previous file is truncated once the checkpoint is
    /// durable.
    pub fn complete<M, T>(&mut self, ctx: &mut Context<'_, M, T>) {
        self.write_frame(ctx, Kind::Complete, |_| ());
        self.truncate_old_at = Some(self.written);
    }

    /// Returns the log position after the last write.
    #[must_use]
    pub fn written_lsn(&self) -> Lsn {
        self.written
    }

    /// Returns the position up to which the log is durable.
    #[must_use]
    pub fn durable(&self) -> Lsn {
        self.durable
    }

    /// Returns the position that the sync in progress will make durable, or the durable position if there is none.
    #[must_use]
    pub fn syncing_lsn(&self) -> Lsn {
        self.syncs.back().map_or(self.durable, |(_, lsn, ..)| *lsn)
    }

    /// Returns the length of the active file in bytes.
    #[must_use]
    pub fn len(&self) -> u64 {
        self.len
    }

    /// Returns whether the active file is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Starts a sync if there are unsynced writes and none is in progress. Later writes share the next sync (group
    /// commit).
    #[inline(always)]
    pub fn sync<M, T>(&mut self, ctx: &mut Context<'_, M, T>) {
        if self.syncs.is_empty() && self.written > self.durable {
            let sync = ctx.sync();
            self.syncs.push_back((sync, self.written, self.generation, self.len));
        }
    }

    /// Handles the completion of a sync. Returns `false` if it failed, after which the disk's contents are unknown.
    #[must_use]
    #[inline(always)]
    pub fn synced<M, T>(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Context<'_, M, T>) -> bool {
        while let Some(&(pending, lsn, generation, len)) = self.syncs.front() {
            if pending > sync {
                break;
            }
            self.syncs.pop_front();
            if result == SyncResult::Failed {
                return false;
            }
            assert!(lsn > self.durable);
            assert!(lsn <= self.written);
            self.durable = lsn;
            if generation == self.generation {
                self.durable_len = len;
            }
        }
        if self.truncate_old_at.is_some_and(|lsn| lsn <= self.durable) {
            cold_path();
            self.truncate_old_at = None;
            ctx.truncate(self.files[1 - self.active], 0);
        }
        self.sync(ctx);
        true
    }

    /// Appends and syncs an empty frame that records the durable length, unless the last frame already records that
    /// length. Recovery can then tell corruption of the synced data from a torn tail.
    pub fn mark<M, T>(&mut self, ctx: &mut Context<'_, M, T>) {
        if self.checksums && self.durable_len > self.marked && self.syncs.is_empty() {
            self.append_lazy_frame(ctx, None);
            // Do not write another mark just to cover this mark.
            self.marked = self.len;
            self.sync(ctx);
        }
    }
}

/// Returns the state of the log and the index of the file to use.
fn choose_file(scans: &[Scan; 2], checksums: bool) -> (Recovery, usize) {
    // The first log starts by switching to the other file, so index 1 puts it into file 0.
    const FRESH: (Recovery, usize) = (Recovery::Fresh, 1);
    if scans.iter().all(Scan::is_empty) {
        return FRESH;
    }
    let number = |i: &usize| scans[*i].generation.map_or(0, Generation::number);
    let active = (0..2).filter(|i| scans[*i].complete).max_by_key(number);
    let min_generation = active.as_ref().map_or(0, number);
    if scans.iter().any(|scan| scan.lost_durable(min_generation)) {
        return (Recovery::Refused, 0);
    }
    // Without checksums, trust the newest file as far as it can be parsed.
    let readable = || (0..2).filter(|i| !checksums && scans[*i].generation.is_some()).max_by_key(number);
    let Some(active) = active.or_else(readable) else {
        // If the disk's first log never completed its checkpoint, nothing was durable, so it is safe to start fresh.
        // Any part of that log may be missing, including its opening frame.
        let all_first = scans[0].trailing_frames.iter().all(|(generation, _)| generation.is_first());
        let never = all_first && scans[0].generation.map_or(scans[0].unopened, Generation::is_first);
        return if never && scans[1].is_empty() { FRESH } else { (Recovery::Refused, 0) };
    };
    match scans[active].damaged {
        0 => (Recovery::Clean, active),
        damaged => (Recovery::Repaired(damaged), active),
    }
}
