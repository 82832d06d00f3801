//! The changes to one file that are not durable, each with the bytes that it has replaced.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt};
use std::path::Path;

use rustix::fs::{SeekFrom, seek};

use crate::traced::random::Random;
use crate::traced::tracee::PAGE_BYTES;

/// A disk writes this many bytes atomically.
const SECTOR_BYTES: u64 = 512;
static ZEROS: [u8; PAGE_BYTES as usize] = [0; PAGE_BYTES as usize];

pub(super) struct Unsynced {
    file: File,
    /// Stands for the file in random draws.
    salt: u64,
    changes: Vec<Change>,
    /// For a file that programs write through memory: the pages as last seen, except those of zeros.
    pages: Option<BTreeMap<u64, Vec<u8>>>,
}

struct Change {
    number: u64,
    old_size: u64,
    /// Offsets, and the bytes that were there.
    old: Vec<(u64, Vec<u8>)>,
    is_resize: bool,
}

impl Unsynced {
    /// Opens the file anew, so that the program's locks and offsets stay its own.
    pub(super) fn open(path: &Path, salt: u64) -> io::Result<Unsynced> {
        let open = || File::options().read(true).write(true).open(path);
        let file = open().or_else(|_| {
            let permissions = fs::metadata(path)?.permissions();
            fs::set_permissions(path, Permissions::from_mode(0o600))?;
            let file = open();
            fs::set_permissions(path, permissions).and(file)
        })?;
        Ok(Unsynced { file, salt, changes: Vec::new(), pages: None })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    pub(super) fn save_write(&mut self, number: u64, size: u64, offset: u64, length: u64) -> io::Result<()> {
        // In a mapped file, the next comparison finds the new bytes.
        let is_overwrite = offset < size && self.pages.is_none();
        let replaced = is_overwrite.then(|| self.read(offset..size.min(offset.saturating_add(length))));
        let old = replaced.transpose()?.into_iter().collect();
        self.changes.push(Change { number, old_size: size, old, is_resize: false });
        Ok(())
    }

    pub(super) fn save_resize(&mut self, number: u64, size: u64, new_size: u64) -> io::Result<()> {
        self.save_mapped(number)?;
        let old =
            self.extents(new_size).into_iter().map(|extent| self.read(extent)).collect::<io::Result<_>>()?;
        self.changes.push(Change { number, old_size: size, old, is_resize: true });
        if let Some(pages) = &mut self.pages {
            pages.retain(|offset, _| *offset < new_size);
            if let Some((offset, page)) = pages.iter_mut().next_back() {
                page.iter_mut().skip((new_size - offset) as usize).for_each(|byte| *byte = 0);
            }
        }
        Ok(())
    }

    /// Begins to find changes by comparison, because writes to memory cannot be seen.
    pub(super) fn watch(&mut self) -> io::Result<()> {
        if self.pages.is_none() {
            self.pages = Some(BTreeMap::new());
            self.compare()?;
        }
        Ok(())
    }

    /// Records what has changed in a mapped file since the last comparison.
    pub(super) fn save_mapped(&mut self, number: u64) -> io::Result<()> {
        let old = self.compare()?;
        if !old.is_empty() {
            self.changes.push(Change {
                number,
                old_size: self.file.metadata()?.len(),
                old,
                is_resize: false,
            });
        }
        Ok(())
    }

    /// Makes the changes before `number` durable, and returns whether the file needs no more attention.
    pub(super) fn commit(&mut self, number: u64) -> bool {
        self.changes.retain(|change| change.number >= number);
        (self.changes.is_empty() && self.pages.is_none())
            || self.file.metadata().is_ok_and(|file| file.nlink() == 0)
    }

    /// Takes back all changes. With a seed, the file keeps the length that it had at some moment, and each overwritten
    /// sector is as it was at that moment or at the last sync. As in ext4, appended bytes have no gaps.
    pub(super) fn undo(mut self, seed: Option<u64>) -> io::Result<()> {
        let mut random = Random::new(seed.unwrap_or(0) ^ Random::new(self.salt).next());
        let kept = seed.map_or(0, |_| random.below(self.changes.len() + 1));
        for change in self.changes.split_off(kept).iter().rev() {
            change.old.iter().try_for_each(|(offset, bytes)| self.file.write_all_at(bytes, *offset))?;
            self.file.set_len(change.old_size)?;
        }
        let mut size = self.file.metadata()?.len();
        if let Some(last) = self.changes.last().filter(|last| !last.is_resize && last.old_size < size) {
            let cut = last.old_size + random.below((size - last.old_size) as usize + 1) as u64;
            size = size.min(cut.next_multiple_of(SECTOR_BYTES));
        }
        let (share, key) = (random.next(), random.next());
        for change in self.changes.iter().rev().take_while(|change| !change.is_resize) {
            for (offset, bytes) in &change.old {
                let end = offset + bytes.len() as u64;
                for sector in offset / SECTOR_BYTES..end.div_ceil(SECTOR_BYTES) {
                    let (from, to) =
                        ((sector * SECTOR_BYTES).max(*offset), ((sector + 1) * SECTOR_BYTES).min(end));
                    if Random::new(key ^ sector).next() < share {
                        self.file
                            .write_all_at(&bytes[(from - offset) as usize..(to - offset) as usize], from)?;
                    }
                }
            }
        }
        self.file.set_len(size)
    }

    /// Returns the earlier contents of the pages that have changed.
    fn compare(&mut self) -> io::Result<Vec<(u64, Vec<u8>)>> {
        let Some(mut pages) = self.pages.take() else { return Ok(Vec::new()) };
        let mut old = Vec::new();
        for extent in self.extents(0) {
            let (start, mut bytes) = self.read(extent.start / PAGE_BYTES * PAGE_BYTES..extent.end)?;
            bytes.resize(bytes.len().next_multiple_of(ZEROS.len()), 0);
            for (offset, page) in (start..).step_by(ZEROS.len()).zip(bytes.chunks(ZEROS.len())) {
                if pages.get(&offset).map_or(&ZEROS[..], Vec::as_slice) != page {
                    old.push((offset, pages.insert(offset, page.into()).unwrap_or_else(|| ZEROS.into())));
                }
            }
        }
        self.pages = Some(pages);
        Ok(old)
    }

    /// Returns the parts from `offset` on that are not holes. Logs are often preallocated, and mostly holes.
    fn extents(&self, mut offset: u64) -> Vec<Range<u64>> {
        let mut extents = Vec::new();
        while let Ok(start) = seek(&self.file, SeekFrom::Data(offset))
            && let Ok(end) = seek(&self.file, SeekFrom::Hole(start))
        {
            extents.push(start..end);
            offset = end;
        }
        extents
    }

    fn read(&self, range: Range<u64>) -> io::Result<(u64, Vec<u8>)> {
        let mut bytes = vec![0; (range.end - range.start) as usize];
        self.file.read_exact_at(&mut bytes, range.start)?;
        Ok((range.start, bytes))
    }
}
