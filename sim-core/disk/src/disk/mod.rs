//! One disk: it records changes, and makes them durable as time passes. `syncs` and `faults` have its other methods.

mod faults;
mod syncs;

use std::collections::{BTreeMap, BTreeSet, VecDeque, btree_map};
use std::io;
use std::ops::Range;
use std::time::Duration;

use crate::bytes::{ALL_FILES, Bytes, FileId, PAGE_BYTES, Target, WHOLE, only, pages};
use crate::file::File;
use crate::journal::{Entry, Metadata, NameChange, NameKind, Stamp};
use crate::loss::Cause;
use crate::space::Space;
use crate::sync::{Handle, Sync};

/// The defaults of Linux's `dirty_writeback_centisecs` and of ext4's option `commit`.
const TICK: Duration = Duration::from_secs(5);
/// The default of Linux's `dirty_expire_centisecs`.
const DIRTY_EXPIRY: Duration = Duration::from_secs(30);
/// The default of `fs.xfs.xfssyncd_centisecs`.
const XFS_COMMIT_INTERVAL: Duration = Duration::from_secs(30);

/// The rules by which changes become durable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FileSystem {
    /// ext4 with its default options.
    #[default]
    Ext4,
    /// XFS with its default options.
    Xfs,
    /// A change is durable only after a sync of its own file or folder.
    Posix,
}

/// The changes to a disk that are not durable. `B` holds a file's bytes, and a `U` takes back a change of names.
///
/// A method that needs space fails with [`io::ErrorKind::StorageFull`] if there is none, and then records nothing.
pub struct Disk<B, U> {
    /// The rules.
    pub file_system: FileSystem,
    /// The space.
    pub space: Space,
    /// The stamp of the latest change or sync, with the present time.
    clock: Stamp,
    /// The files that are mapped, or have changes that are not durable.
    files: BTreeMap<FileId, File<B>>,
    /// In the order of their numbers.
    journal: Vec<Entry<U>>,
    /// The number of each file's latest write, until the journal has the time of that write.
    touched: BTreeMap<FileId, u64>,
    /// The file, the page and the number of each direct write that may still be in the device's cache, in their order.
    direct: Vec<(FileId, u64, u64)>,
    next_tick: Duration,
    /// The time and the number of the ticks whose data has not expired.
    ticks: VecDeque<(Duration, u64)>,
    pending: BTreeMap<u64, Sync>,
    /// The syncs that have ended without making their changes durable.
    unfinished: Vec<(Sync, Cause)>,
    /// The writers that have not yet learned of a failed sync of their file.
    unreported: BTreeSet<(FileId, Handle)>,
}

impl<B, U> Default for Disk<B, U> {
    fn default() -> Self {
        Disk {
            file_system: FileSystem::default(),
            space: Space::default(),
            clock: Stamp { number: 0, time: Duration::ZERO },
            files: BTreeMap::new(),
            journal: Vec::new(),
            touched: BTreeMap::new(),
            direct: Vec::new(),
            next_tick: TICK,
            ticks: VecDeque::new(),
            pending: BTreeMap::new(),
            unfinished: Vec::new(),
            unreported: BTreeSet::new(),
        }
    }
}

impl<B: Bytes, U> Disk<B, U> {
    /// Does the kernel's own writing up to `now`.
    pub fn advance(&mut self, now: Duration) -> io::Result<()> {
        while self.next_tick <= now {
            self.clock.time = self.next_tick;
            self.next_tick += TICK;
            if self.file_system != FileSystem::Posix {
                self.tick()?;
            }
        }
        self.clock.time = now.max(self.clock.time);
        assert!(self.clock.time < self.next_tick, "no tick is overdue");
        Ok(())
    }

    /// Returns the time at which [`Disk::advance`] may have something to write.
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        let is_idle = self.journal.is_empty() && self.files.is_empty();
        (!is_idle && self.file_system != FileSystem::Posix).then_some(self.next_tick)
    }

    /// Precedes a write.
    pub fn write(&mut self, target: &Target<B>, range: Range<u64>, handle: Handle) -> io::Result<()> {
        self.space.allocate(target.id, target.length, &range)?;
        let stamp = self.stamp();
        self.touched.insert(target.id, stamp.number);
        let file = open(&mut self.files, target, stamp)?;
        file.writers.insert(handle);
        file.save_write(stamp, target.length, range, &mut self.space)
    }

    /// Precedes a write with `O_DIRECT`, which goes to the device's cache at once.
    pub fn write_direct(&mut self, target: &Target<B>, range: Range<u64>, handle: Handle) -> io::Result<()> {
        self.write(target, range.clone(), handle)?;
        if self.file_system != FileSystem::Posix {
            self.direct.extend(pages(&range).map(|page| (target.id, page, self.clock.number)));
        }
        Ok(())
    }

    /// Replaces the means by which the model reaches a file, if it has any.
    pub fn reopen(&mut self, id: FileId, bytes: B) {
        if let Some(file) = self.files.get_mut(&id) {
            file.bytes = bytes;
        }
    }

    /// Precedes a change of a file's length.
    pub fn resize(&mut self, target: &Target<B>, length: u64) -> io::Result<()> {
        if length != target.length {
            self.compare(only(target.id))?;
            let stamp = self.stamp();
            open(&mut self.files, target, stamp)?.save_resize(stamp, length)?;
            self.space.resize(target.id, target.length, length);
            self.add_to_journal(stamp, Metadata::Length(target.id, length));
        }
        Ok(())
    }

    /// Reserves space, as `fallocate` does. It leaves the length as it is.
    pub fn allocate(&mut self, target: &Target<B>, range: &Range<u64>) -> io::Result<()> {
        self.space.allocate(target.id, target.length, range)
    }

    /// Precedes a writable, shared mapping.
    pub fn map(&mut self, target: &Target<B>, handle: Handle) -> io::Result<()> {
        let stamp = self.stamp();
        let file = open(&mut self.files, target, stamp)?;
        file.writers.insert(handle);
        if file.is_watched() { Ok(()) } else { file.watch() }
    }

    /// Precedes the creation of a name. ext4 has its inodes set aside, so only a folder needs space there.
    pub fn admit_name(&self, is_folder: bool) -> io::Result<()> {
        let needs_space = is_folder || self.file_system != FileSystem::Ext4;
        if needs_space && self.space.free().is_some_and(|free| free < PAGE_BYTES) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        Ok(())
    }

    /// Follows a change of names.
    pub fn record(&mut self, change: NameChange<U>) -> io::Result<()> {
        let mut result = Ok(());
        match change.kind {
            NameKind::Create => {
                self.space.forget(change.file);
                self.unreported.retain(|(file, _)| *file != change.file);
            }
            NameKind::Rename { .. } => result = self.compare(only(change.file)),
            NameKind::Link | NameKind::Delete => {}
        }
        let stamp = self.stamp();
        self.add_to_journal(stamp, Metadata::Name(change));
        result
    }

    fn add_to_journal(&mut self, stamp: Stamp, change: Metadata<U>) {
        if let Some(last) = self.journal.last() {
            assert!(last.stamp.number < stamp.number, "the journal is in the order of its numbers");
            assert!(last.stamp.time <= stamp.time, "the disk's time does not go back");
        }
        self.journal.push(Entry { stamp, change });
    }

    fn stamp(&mut self) -> Stamp {
        self.clock.number += 1;
        self.clock
    }

    fn compare(&mut self, files: Range<FileId>) -> io::Result<()> {
        let stamp = self.stamp();
        for (id, file) in self.files.range_mut(files) {
            if file.compare(stamp, &mut self.space)? {
                self.touched.insert(*id, stamp.number);
            }
        }
        Ok(())
    }

    fn tick(&mut self) -> io::Result<()> {
        self.compare(ALL_FILES)?;
        let Stamp { number, time } = self.stamp();
        if self.file_system == FileSystem::Ext4
            || time.as_secs().is_multiple_of(XFS_COMMIT_INTERVAL.as_secs())
        {
            self.commit_journal(number);
        }
        self.ticks.push_back((time, number));
        if let Some((_, expired)) = self.ticks.pop_front_if(|(then, _)| *then + DIRTY_EXPIRY <= time) {
            self.write_back(ALL_FILES, WHOLE, expired);
        }
        Ok(())
    }

    /// Makes all metadata durable that is older than number `before`.
    fn commit_journal(&mut self, before: u64) {
        let count = self.journal.partition_point(|entry| entry.stamp.number < before);
        let entries = self.journal.drain(..count).collect();
        self.commit(entries, before);
        self.touched.retain(|_, number| *number >= before);
        if self.file_system == FileSystem::Ext4 {
            // A sync writes its data before it commits, so only appends without one can leave zeros.
            let syncs = || self.pending.values().chain(self.unfinished.iter().map(|(sync, _)| sync));
            for (id, file) in &mut self.files {
                file.commit_tail(|page, number| {
                    number < before && !syncs().any(|sync| sync.covers(*id, page, number))
                });
            }
        }
    }

    /// Makes entries durable, in a commit at number `before`, with the data that the file system writes first.
    fn commit(&mut self, entries: Vec<Entry<U>>, before: u64) {
        let (mut emptied, mut removed) = (Vec::new(), Vec::new());
        for Entry { stamp, change } in entries {
            assert!(stamp.number <= self.clock.number, "a commit has only recorded changes");
            match change {
                Metadata::Length(id, length) => {
                    let Some(file) = self.files.get_mut(&id) else { continue };
                    if self.file_system == FileSystem::Xfs {
                        file.write_back(pages(&(file.length..length)), stamp.number);
                    }
                    file.commit_resize(stamp.number, length);
                    emptied.extend((length == 0 && self.file_system != FileSystem::Posix).then_some(id));
                }
                Metadata::Name(name) => {
                    // The option `auto_da_alloc`.
                    if self.file_system == FileSystem::Ext4
                        && let NameKind::Rename { replaced: Some(_), .. } = name.kind
                    {
                        self.write_back(only(name.file), WHOLE, stamp.number);
                    }
                    removed.extend(name.removed());
                }
            }
        }
        // Both file systems write a file that was emptied when it is closed. The model does not see that, and assumes it.
        emptied.into_iter().for_each(|id| self.write_back(only(id), WHOLE, before));
        self.flush(before, true);
        for id in removed {
            if self.files.get(&id).is_some_and(|file| file.bytes.is_deleted()) {
                self.files.remove(&id);
            }
        }
        self.files.retain(|_, file| !file.is_settled());
    }

    /// Flushes the device's cache of the direct writes before number `before`. Those to new blocks need a commit too.
    fn flush(&mut self, before: u64, has_committed: bool) {
        let mut direct = std::mem::take(&mut self.direct);
        direct.retain(|&(id, page, number)| {
            let is_in_place = || self.files.get(&id).is_none_or(|file| file.is_in_place(page, number));
            let is_durable = number < before && (has_committed || is_in_place());
            if is_durable {
                self.write_back(only(id), page..page + 1, number + 1);
            }
            !is_durable
        });
        self.direct = direct;
    }

    fn write_back(&mut self, files: Range<FileId>, pages: Range<u64>, before: u64) {
        let write = |_: &FileId, file: &mut File<B>| {
            file.write_back(pages.clone(), before);
            file.is_settled()
        };
        self.files.extract_if(files, write).for_each(drop);
    }
}

fn open<'a, B: Bytes>(
    files: &'a mut BTreeMap<FileId, File<B>>,
    target: &Target<B>,
    stamp: Stamp,
) -> io::Result<&'a mut File<B>> {
    Ok(match files.entry(target.id) {
        btree_map::Entry::Occupied(entry) => entry.into_mut(),
        btree_map::Entry::Vacant(entry) => {
            entry.insert(File::new(target.id, (target.open)()?, target.length, stamp.number))
        }
    })
}
