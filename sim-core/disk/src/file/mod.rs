//! The changes to one file that are not durable, page by page, each with the bytes that it has replaced.

mod undo;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;

use crate::bytes::{Bytes, FileId, PAGE_BYTES, ZEROS, is_zero, read, scan, split};
use crate::journal::Stamp;
use crate::space::Space;
use crate::sync::Handle;

pub(crate) struct File<B> {
    id: FileId,
    pub(crate) bytes: B,
    /// Stands for the file in random draws and in orders.
    pub(crate) salt: u64,
    /// The length on the disk.
    pub(crate) length: u64,
    /// The changes of each page, in their order. No list is empty.
    pages: BTreeMap<u64, Vec<Change>>,
    /// The file's entries in the journal that change its length.
    resizes: Vec<Stamp>,
    /// For a file that programs write through memory: the pages as last seen, except those of zeros.
    seen: Option<BTreeMap<u64, Vec<u8>>>,
    pub(crate) writers: BTreeSet<Handle>,
    /// The number of the latest sync of any part of the file.
    pub(crate) last_sync: u64,
}

struct Change {
    stamp: Stamp,
    /// Offsets in the file, within one page.
    range: Range<u64>,
    old: Old,
    state: State,
    /// Whether the page may have had no written block on the disk.
    allocates: bool,
}

enum Old {
    Zeros,
    Bytes(Vec<u8>),
    /// The file is mapped, so the next comparison finds them.
    Awaited,
    /// A comparison has stored them in the preceding change.
    Found,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Dirty,
    /// A failed sync has marked the page clean. The change reaches the disk only with a later one to its page.
    Dropped,
    /// A truncation, which reaches the disk with its entry in the journal.
    Cut,
}

impl<B: Bytes> File<B> {
    pub(crate) fn new(id: FileId, bytes: B, length: u64, salt: u64) -> File<B> {
        let (pages, resizes, writers) = Default::default();
        File { id, bytes, salt, length, pages, resizes, seen: None, writers, last_sync: 0 }
    }

    /// Returns whether the file needs no more attention.
    pub(crate) fn is_settled(&self) -> bool {
        self.pages.is_empty() && self.resizes.is_empty() && self.seen.is_none()
    }

    pub(crate) fn is_dirty(&self, pages: Range<u64>) -> bool {
        self.pages.range(pages).any(|(_, changes)| has_dirty(changes, u64::MAX))
    }

    /// Returns whether programs can read the data in `pages` back only after a change of metadata.
    pub(crate) fn needs_metadata(&self, pages: Range<u64>) -> bool {
        let dirty = self.pages.range(pages).filter(|(_, changes)| has_dirty(changes, u64::MAX));
        !self.resizes.is_empty()
            || dirty
                .flat_map(|(_, changes)| changes)
                .any(|change| change.allocates || change.range.end > self.length)
    }

    /// Returns whether the changes to a page up to `number` only overwrite a block that is on the disk.
    pub(crate) fn is_in_place(&self, page: u64, number: u64) -> bool {
        let changes = self.pages.get(&page).into_iter().flatten();
        changes
            .filter(|change| change.stamp.number <= number)
            .all(|change| !change.allocates && change.range.end <= self.length && change.state != State::Cut)
    }

    /// Precedes a write to a file that has `length` so far.
    pub(crate) fn save_write(
        &mut self,
        stamp: Stamp,
        length: u64,
        range: Range<u64>,
        space: &mut Space,
    ) -> io::Result<()> {
        for range in split(range, PAGE_BYTES) {
            let mut old = if self.seen.is_some() { Old::Awaited } else { Old::Zeros };
            if self.seen.is_none() && range.start < length {
                let mut bytes = read(&self.bytes, &(range.start..range.end.min(length)))?;
                bytes.resize((range.end - range.start) as usize, 0);
                old = Old::of(bytes);
            }
            let page = range.start / PAGE_BYTES;
            assert_eq!((range.end - 1) / PAGE_BYTES, page, "a change is within one page");
            let has_data =
                self.seen.as_ref().map_or(matches!(old, Old::Bytes(_)), |seen| seen.contains_key(&page));
            let allocates = space.write(self.id, length, page) && !has_data;
            self.pages.entry(page).or_default().push(Change {
                stamp,
                range,
                old,
                state: State::Dirty,
                allocates,
            });
        }
        Ok(())
    }

    /// Precedes a change of the length. A mapped file must have been compared.
    pub(crate) fn save_resize(&mut self, stamp: Stamp, length: u64) -> io::Result<()> {
        scan(&self.bytes, length / PAGE_BYTES, |page, bytes| {
            let start = length.max(page * PAGE_BYTES);
            if let Some(cut) = bytes.get((start % PAGE_BYTES) as usize..).filter(|cut| !is_zero(cut)) {
                let (range, old) = (start..start + cut.len() as u64, Old::Bytes(cut.into()));
                self.pages.entry(page).or_default().push(Change {
                    stamp,
                    range,
                    old,
                    state: State::Cut,
                    allocates: false,
                });
            }
        })?;
        self.resizes.push(stamp);
        if let Some(seen) = &mut self.seen {
            seen.split_off(&length.div_ceil(PAGE_BYTES));
            if let Some(last) = seen.get_mut(&(length / PAGE_BYTES)) {
                last[(length % PAGE_BYTES) as usize..].fill(0);
            }
        }
        Ok(())
    }

    pub(crate) fn is_watched(&self) -> bool {
        self.seen.is_some()
    }

    /// Finds later changes by comparison with the present contents, because writes to memory cannot be seen.
    pub(crate) fn watch(&mut self) -> io::Result<()> {
        let seen = self.seen.insert(BTreeMap::new());
        scan(&self.bytes, 0, |page, bytes| seen.extend((!is_zero(bytes)).then(|| (page, whole_page(bytes)))))
    }

    /// Records what has changed in a mapped file since the last comparison, and returns whether anything has.
    pub(crate) fn compare(&mut self, stamp: Stamp, space: &mut Space) -> io::Result<bool> {
        let Some(seen) = &mut self.seen else { return Ok(false) };
        let (length, mut has_changed) = (self.bytes.length()?, false);
        scan(&self.bytes, 0, |page, new| {
            let old = &seen.get(&page).map_or(&ZEROS[..], Vec::as_slice)[..new.len()];
            if old == new {
                return;
            }
            let differs = |index: &usize| old[*index] != new[*index];
            let (first, last) =
                ((0..new.len()).find(differs).unwrap_or(0), (0..new.len()).rfind(differs).unwrap_or(0));
            let allocates = space.write(self.id, length, page) && is_zero(old);
            let range = page * PAGE_BYTES + first as u64..page * PAGE_BYTES + last as u64 + 1;
            // These bytes may be those of calls to `write`, and must then reach the disk no later than they do.
            let changes = self.pages.entry(page).or_default();
            let is_call =
                |change: &Change| matches!(change.old, Old::Awaited) && change.state == State::Dirty;
            let index = changes.iter().rposition(|change| !is_call(change)).map_or(0, |last| last + 1);
            let stamp = changes.get(index).map_or(stamp, |call| call.stamp);
            let old = Old::of(old[first..=last].into());
            changes.insert(index, Change { stamp, range, old, state: State::Dirty, allocates });
            changes[index + 1..].iter_mut().for_each(|call| call.old = Old::Found);
            seen.insert(page, whole_page(new));
            has_changed = true;
        })?;
        Ok(has_changed)
    }

    /// Writes the dirty ones of `pages` as they were at number `before`. Earlier resizes must be durable.
    pub(crate) fn write_back(&mut self, pages: Range<u64>, before: u64) {
        let write = |_: &u64, changes: &mut Vec<Change>| {
            assert!(!changes.is_empty(), "a page without changes has no list");
            if has_dirty(changes, before) {
                let written = changes.extract_if(.., |change| change.stamp.number < before);
                self.length = written.fold(self.length, |length, change| length.max(change.range.end));
            }
            changes.is_empty()
        };
        self.pages.extract_if(pages, write).for_each(drop);
    }

    /// Marks changes clean without writing them. `is_dropped` takes a page and the number of a change.
    pub(crate) fn drop_writes(&mut self, is_dropped: impl Fn(u64, u64) -> bool) {
        for (page, changes) in &mut self.pages {
            let dirty = changes.iter_mut().filter(|change| change.state == State::Dirty);
            dirty
                .filter(|change| is_dropped(*page, change.stamp.number))
                .for_each(|change| change.state = State::Dropped);
        }
    }

    /// Makes the resize with this number durable.
    pub(crate) fn commit_resize(&mut self, number: u64, length: u64) {
        self.resizes.retain(|resize| resize.number > number);
        self.length = length;
        self.clip(number, length);
    }

    /// Makes the length durable of what was appended to the last page on the disk, but not the data.
    pub(crate) fn commit_tail(&mut self, is_committed: impl Fn(u64, u64) -> bool) {
        let page = self.length / PAGE_BYTES;
        if !self.length.is_multiple_of(PAGE_BYTES) && self.resizes.is_empty() {
            let changes = self.pages.get(&page).into_iter().flatten();
            let appends = changes
                .filter(|change| change.state == State::Dirty && is_committed(page, change.stamp.number));
            self.length = appends.fold(self.length, |length, change| length.max(change.range.end));
        }
    }

    /// Forgets what the changes up to `number` have done from offset `length` on.
    pub(crate) fn clip(&mut self, number: u64, length: u64) {
        let clip = |_: &u64, changes: &mut Vec<Change>| {
            for change in changes.iter_mut().filter(|change| change.stamp.number <= number) {
                change.range.end = change.range.end.min(length);
            }
            changes.retain(|change| !change.range.is_empty());
            changes.is_empty()
        };
        self.pages.extract_if(length / PAGE_BYTES.., clip).for_each(drop);
    }

    /// Makes damage within one page outlast the changes that it overlaps.
    pub(crate) fn keep_damage(&mut self, offset: u64, bytes: &[u8]) {
        assert!(offset % PAGE_BYTES + bytes.len() as u64 <= PAGE_BYTES, "damage is within one page");
        for change in self.pages.get_mut(&(offset / PAGE_BYTES)).into_iter().flatten() {
            if matches!(change.old, Old::Zeros) {
                change.old = Old::Bytes(vec![0; (change.range.end - change.range.start) as usize]);
            }
            if let Old::Bytes(old) = &mut change.old {
                for (at, byte) in (change.range.start..).zip(old) {
                    *byte = at
                        .checked_sub(offset)
                        .and_then(|index| bytes.get(index as usize).copied())
                        .unwrap_or(*byte);
                }
            }
        }
    }
}

impl Old {
    fn of(bytes: Vec<u8>) -> Old {
        if is_zero(&bytes) { Old::Zeros } else { Old::Bytes(bytes) }
    }
}

fn has_dirty(changes: &[Change], before: u64) -> bool {
    changes.iter().any(|change| change.state == State::Dirty && change.stamp.number < before)
}

fn whole_page(bytes: &[u8]) -> Vec<u8> {
    [bytes, &ZEROS[bytes.len()..]].concat()
}
