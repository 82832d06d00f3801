//! A power loss, and damage to durable data.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use super::{Disk, FileSystem};
use crate::bytes::{ALL_FILES, Bytes, FileId};
use crate::damage::{Damage, Damaged, Edit, plan};
use crate::journal::{Entry, Metadata, extract};
use crate::loss::{Cause, Loss, PowerLoss};
use crate::random::Random;
use crate::sync::Sync;

impl<B: Bytes, U> Disk<B, U> {
    /// Takes back the changes that are not durable, and returns them by time. `paths` returns the present name
    /// of each file. The owner must then take back the returned changes of names, in their order.
    pub fn lose_power(
        &mut self,
        loss: PowerLoss,
        paths: impl FnOnce() -> BTreeMap<FileId, PathBuf>,
    ) -> io::Result<(Vec<Loss>, Vec<U>)> {
        self.compare(ALL_FILES)?;
        self.abandon_syncs();
        let seed = if let PowerLoss::Torn(seed) = loss { Some(seed) } else { None };
        seed.into_iter().for_each(|seed| self.tear_journal(Random::new(seed)));
        let (journal, syncs) = (std::mem::take(&mut self.journal), std::mem::take(&mut self.unfinished));
        let cause = |covers: &dyn Fn(&Sync) -> bool| {
            syncs.iter().rfind(|(sync, _)| covers(sync)).map(|(_, cause)| *cause)
        };
        let mut paths = if self.files.is_empty() { BTreeMap::new() } else { paths() };
        let mut losses = Vec::new();
        for (index, entry) in journal.iter().enumerate() {
            let Metadata::Name(name) = &entry.change else { continue };
            let (path, what) = name.lost(&journal[index + 1..]);
            name.removed().into_iter().for_each(|id| _ = paths.entry(id).or_insert_with(|| path.clone()));
            let cause = cause(&|sync| entry.is_covered_by(sync)).unwrap_or(Cause::NotSynced);
            losses.push(Loss { path, what, cause, written_at: entry.stamp.time });
        }
        let mut in_files = Vec::new();
        for (id, file) in std::mem::take(&mut self.files) {
            let length = file.bytes.length()?;
            let lost = file.undo(seed, self.file_system == FileSystem::Posix, |page, number| {
                cause(&|sync| match page {
                    Some(page) => sync.covers(id, page, number),
                    None => number < sync.number && (sync.commits || sync.scope.data().0.contains(&id)),
                })
            })?;
            self.space.restore(id, length, file.bytes.length()?);
            // A file without a name is gone, whatever it has lost.
            let Some(path) = paths.get(&id) else { continue };
            in_files.extend(lost.into_iter().map(|(what, cause, written_at)| {
                (file.salt, Loss { path: path.clone(), what, cause, written_at })
            }));
        }
        in_files.sort_by_key(|(salt, _)| *salt);
        losses.extend(in_files.into_iter().map(|(_, loss)| loss));
        losses.sort_by_key(|loss| loss.written_at);
        self.touched.clear();
        self.direct.clear();
        assert!(self.pending.is_empty(), "no sync outlasts the power");
        assert!(self.deadline().is_none(), "nothing is left to write");
        let undo =
            |entry: Entry<U>| if let Metadata::Name(name) = entry.change { Some(name.undo) } else { None };
        Ok((losses, journal.into_iter().rev().filter_map(undo).collect()))
    }

    /// Damages some of `files`, both on the disk and in the cache. The result depends on their order. `open` takes an
    /// index of `files`.
    pub fn damage(
        &mut self,
        damage: Damage,
        seed: u64,
        files: &[(FileId, PathBuf)],
        open: impl Fn(usize) -> io::Result<B>,
    ) -> io::Result<Vec<Damaged>> {
        self.compare(ALL_FILES)?;
        let mut damaged = Vec::new();
        for (index, edit) in plan(damage, seed, files.len(), &open)? {
            let ((id, path), bytes) = (&files[index], open(index)?);
            let range = match edit {
                Edit::Write(offset, new) => {
                    self.overwrite(*id, &bytes, offset, &new)?;
                    offset..offset + new.len() as u64
                }
                Edit::Truncate(length) => {
                    let old = bytes.length()?;
                    bytes.set_length(length)?;
                    self.space.resize(*id, old, length);
                    if let Some(file) = self.files.get_mut(id) {
                        file.length = file.length.min(length);
                        file.clip(u64::MAX, length);
                    }
                    for entry in &mut self.journal {
                        if let Metadata::Length(file, resized) = &mut entry.change
                            && file == id
                        {
                            *resized = length.min(*resized);
                        }
                    }
                    length..old
                }
            };
            damaged.push(Damaged { path: path.clone(), range });
        }
        self.files.values_mut().filter(|file| file.is_watched()).try_for_each(|file| file.watch())?;
        Ok(damaged)
    }

    /// Damages bytes within one sector. No power loss takes that back.
    pub fn overwrite(&mut self, id: FileId, bytes: &B, offset: u64, new: &[u8]) -> io::Result<()> {
        self.files.get_mut(&id).into_iter().for_each(|file| file.keep_damage(offset, new));
        bytes.write(offset, new)
    }

    /// Commits a prefix of the journal. Without a journal, any changes may have reached the disk.
    fn tear_journal(&mut self, mut random: Random) {
        if self.file_system == FileSystem::Posix {
            let share = random.next();
            let entries = extract(&mut self.journal, |_| random.next() < share);
            return self.commit(entries, 0);
        }
        let count = random.below(self.journal.len() as u64 + 1) as usize;
        let entries: Vec<_> = self.journal.drain(..count).collect();
        let before = entries.last().map_or(0, |last| last.stamp.number + 1);
        self.commit(entries, before);
    }
}
