//! The beginning and the end of a sync.

use std::collections::BTreeSet;
use std::io;

use super::{Disk, FileSystem};
use crate::bytes::{Bytes, FileId, only};
use crate::journal::{Metadata, NameChange, NameKind, extract};
use crate::loss::Cause;
use crate::sync::{Handle, Scope, Sync, SyncOutcome, Ticket};

impl<B: Bytes, U> Disk<B, U> {
    /// Begins a sync, unless there is nothing to write or to report.
    pub fn begin_sync(&mut self, scope: Scope, handle: Handle) -> io::Result<Option<Ticket>> {
        let (files, pages) = scope.data();
        self.compare(files.clone())?;
        let direct: BTreeSet<FileId> = self.direct.iter().map(|(id, ..)| *id).collect();
        direct.into_iter().try_for_each(|id| self.compare(only(id)))?;
        let has_error = matches!(scope, Scope::File { id, .. } if self.unreported.remove(&(id, handle)));
        let sync =
            Sync { number: self.stamp().number, commits: self.commits(&scope), scope, handle, has_error };
        let mut has_work = has_error || self.journal.iter().any(|entry| entry.is_covered_by(&sync));
        has_work |= sync.flushes() && !self.direct.is_empty();
        for (_, file) in self.files.range_mut(files) {
            file.last_sync = sync.number;
            has_work |= file.is_dirty(pages.clone());
        }
        Ok(has_work.then(|| {
            let ticket = Ticket(sync.number);
            let earlier = self.pending.insert(sync.number, sync);
            assert!(earlier.is_none(), "no ticket repeats");
            ticket
        }))
    }

    /// Ends a sync, and returns whether the program sees it succeed. Returns nothing if the sync is not in progress.
    pub fn finish_sync(&mut self, ticket: Ticket, outcome: SyncOutcome) -> Option<bool> {
        let sync = self.pending.remove(&ticket.0)?;
        let has_succeeded = outcome != SyncOutcome::Failed && !sync.has_error;
        match outcome {
            SyncOutcome::Failed => self.fail(sync),
            SyncOutcome::Pretended => self.unfinished.push((sync, Cause::SyncLied)),
            SyncOutcome::Durable => {
                let cached: Vec<_> =
                    self.unfinished.extract_if(.., |(_, cause)| *cause == Cause::SyncLied).collect();
                cached.iter().map(|(sync, _)| sync).chain([&sync]).for_each(|sync| self.complete(sync));
            }
        }
        Some(has_succeeded)
    }

    /// Follows the end of all processes. Their syncs have no effect, as if they had been killed just before them.
    pub fn abandon_syncs(&mut self) {
        let abandoned = std::mem::take(&mut self.pending).into_values();
        self.unfinished.extend(abandoned.map(|sync| (sync, Cause::SyncInProgress)));
        self.unreported.clear();
    }

    /// Returns whether a sync commits the whole journal. It does if the journal has something that the sync needs.
    fn commits(&self, scope: &Scope) -> bool {
        let has_name = |id: FileId, counts: fn(&NameChange<U>) -> bool| {
            let is_match = |change: &Metadata<U>| matches!(change, Metadata::Name(name) if name.involves(id) && counts(name));
            self.journal.iter().any(|entry| is_match(&entry.change))
        };
        match (self.file_system, scope) {
            (_, Scope::All) | (FileSystem::Ext4, Scope::Folder(_)) => true,
            (FileSystem::Posix, _) => false,
            (FileSystem::Xfs, Scope::Folder(id)) => has_name(*id, |_| true),
            (_, Scope::File { id, is_data_only, .. }) => {
                self.files.get(id).is_some_and(|file| file.needs_metadata(scope.data().1))
                    || (!is_data_only && self.touched.contains_key(id))
                    || if *is_data_only && self.file_system == FileSystem::Ext4 {
                        has_name(*id, |name| matches!(name.kind, NameKind::Create))
                    } else {
                        has_name(*id, |_| true)
                    }
            }
        }
    }

    fn complete(&mut self, sync: &Sync) {
        if sync.commits {
            self.commit_journal(sync.number);
        } else if self.journal.iter().any(|entry| entry.is_covered_by(sync)) {
            let entries = extract(&mut self.journal, |entry| entry.is_covered_by(sync));
            self.commit(entries, sync.number);
        }
        let (files, pages) = sync.scope.data();
        self.write_back(files, pages, sync.number);
        if sync.flushes() {
            self.flush(sync.number, false);
        }
        debug_assert!(
            !self.journal.iter().any(|entry| entry.is_covered_by(sync)),
            "a sync commits what it covers"
        );
    }

    /// Marks the sync's pages clean. Every other writer of their files gets the error from a sync of its own.
    fn fail(&mut self, sync: Sync) {
        for (id, file) in self.files.range_mut(sync.scope.data().0) {
            let is_cached = |page, number| {
                self.unfinished
                    .iter()
                    .any(|(other, cause)| *cause == Cause::SyncLied && other.covers(*id, page, number))
            };
            file.drop_writes(|page, number| sync.covers(*id, page, number) && !is_cached(page, number));
            let mut writers = file.writers.clone();
            writers.remove(&sync.handle);
            for other in self.pending.values_mut().filter(|other| other.scope.data().0.contains(id)) {
                other.has_error = true;
                writers.remove(&other.handle);
            }
            self.unreported.extend(writers.into_iter().map(|writer| (*id, writer)));
        }
        self.unfinished.push((sync, Cause::SyncFailed));
    }
}
