//! A node's disk. The model of real servers decides what a power loss keeps, and the engine how each sync ends and when.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{self, Poll, Waker, ready};
use std::time::Duration;

use disk::{Bytes as _, Disk, FileId, Handle, PowerLoss, Scope, SyncOutcome, Target, Ticket};
use models::interface::file_system::FileSystem;
use sim_core::nodes::machine::{LostChange, MachineEvent};
use sim_core::{Context, Crash, SyncId, SyncResult, Time};

use super::inode::Inode;
use super::names::{Change, Names, Undo, shown};
use super::pending::{Pending, Write};
use crate::kernel::nanoseconds;
use crate::shared::Slot;

/// Files are in memory, holes included.
const LENGTH_MAX: u64 = 4 << 30;
pub(super) const IN_MEMORY: &str = "a file in memory has no errors";

pub(crate) struct Store {
    pub(super) names: Names,
    pub(super) disk: Disk<Inode, Undo>,
    handles: u128,
    /// The bytes written to each file since its last sync began. They decide the time of its next.
    dirty_bytes: BTreeMap<FileId, u64>,
    pub(super) pending: Pending,
    /// The paths that the node has read or synced, as an observed run shows them. Their losses are likeliest to matter.
    pub(super) valued: BTreeSet<String>,
    /// The files at the start of each active fault `Stale`.
    pub(super) snapshots: BTreeMap<u32, BTreeMap<FileId, Vec<u8>>>,
    /// The engine reports a crash only for a disk that it has seen in use.
    is_known: bool,
    requested: Vec<(Ticket, u64)>,
    begun: BTreeMap<SyncId, Ticket>,
    results: BTreeMap<Ticket, Slot<bool>>,
    /// Whether a sync has failed in this life of the node.
    pub(crate) has_failed: bool,
}

impl Store {
    pub(super) fn new(file_system: FileSystem) -> Store {
        let (mut disk, requested, begun, results): (Disk<_, _>, _, _, _) = Default::default();
        disk.file_system = match file_system {
            FileSystem::Ext4 => disk::FileSystem::Ext4,
            FileSystem::Xfs => disk::FileSystem::Xfs,
            FileSystem::Posix => disk::FileSystem::Posix,
        };
        Store {
            names: Names::new(),
            disk,
            handles: 0,
            dirty_bytes: BTreeMap::new(),
            pending: Pending::default(),
            valued: BTreeSet::new(),
            snapshots: BTreeMap::new(),
            is_known: false,
            requested,
            begun,
            results,
            has_failed: false,
        }
    }

    /// Returns what the node's last crash has left.
    pub(crate) fn after_crash<M>(
        mut self: Box<Store>,
        seed: u64,
        ctx: &mut Context<'_, M, ()>,
    ) -> Option<Box<Store>> {
        self.disk.abandon_syncs();
        (self.requested, self.begun, self.results, self.pending, self.has_failed) = Default::default();
        let loss = match ctx.last_crash()? {
            Crash::KeepAll => return Some(self),
            Crash::Wipe => return None,
            Crash::LoseUnsynced => PowerLoss::Clean,
            Crash::Torn => PowerLoss::Torn(seed),
        };
        self.dirty_bytes.clear();
        let paths = || self.names.tree(Path::new("")).map(|(path, inode)| (inode.id, path.clone())).collect();
        let (mut losses, changes) = self.disk.lose_power(loss, paths).expect(IN_MEMORY);
        changes.into_iter().for_each(|undo| self.names.undo(undo));
        let distance =
            |path: &Path| path.ancestors().take(2).position(|path| self.valued.contains(&shown(path)));
        losses.sort_by_cached_key(|loss| distance(&loss.path).unwrap_or(2));
        for loss in losses {
            let written_at = Time(nanoseconds(loss.written_at));
            ctx.report(MachineEvent::Lost(LostChange { written_at, description: loss.describe(shown) }));
        }
        Some(self)
    }

    /// Does the writing of the kernel and of tokio's pool, and returns the time of the next.
    pub(crate) fn advance(&mut self, now: u64) -> u64 {
        self.disk.advance(Duration::from_nanos(now)).expect(IN_MEMORY);
        while let Some(write) = self.pending.pop_due(now) {
            self.write(&write).expect(IN_MEMORY);
        }
        self.disk.deadline().map_or(u64::MAX, nanoseconds).min(self.pending.deadline())
    }

    pub(crate) fn has(&self, path: &Path) -> bool {
        self.names.resolve(path).is_ok_and(|path| self.names.get(&path).is_ok())
    }

    pub(crate) fn needs_disk(&self) -> bool {
        !self.is_known || !self.requested.is_empty()
    }

    /// The engine's one file stands for the dirty bytes.
    pub(crate) fn begin_syncs<M>(&mut self, ctx: &mut Context<'_, M, ()>) {
        self.is_known = true;
        ctx.truncate(0, 0);
        for (ticket, bytes) in self.requested.drain(..) {
            ctx.append(0, &vec![0; bytes.max(1) as usize]);
            self.begun.insert(ctx.sync(), ticket);
        }
    }

    pub(crate) fn finish_sync(
        &mut self,
        sync: SyncId,
        (result, is_false): (SyncResult, bool),
        woken: &mut Vec<Waker>,
    ) {
        let Some(ticket) = self.begun.remove(&sync) else { return };
        let outcome = match result {
            SyncResult::Failed => SyncOutcome::Failed,
            SyncResult::Durable if is_false => SyncOutcome::Pretended,
            SyncResult::Durable => SyncOutcome::Durable,
        };
        let has_succeeded = self.disk.finish_sync(ticket, outcome) == Some(true);
        self.has_failed |= !has_succeeded;
        self.results.entry(ticket).or_insert(Slot::Empty(None)).fill(has_succeeded, woken);
    }

    pub(super) fn new_handle(&mut self) -> Handle {
        self.handles += 1;
        Handle(self.handles)
    }

    pub(super) fn change<C: Into<Option<Change>>>(
        &mut self,
        make: impl FnOnce(&mut Names) -> io::Result<C>,
    ) -> io::Result<()> {
        make(&mut self.names)?.into().map_or(Ok(()), |change| self.disk.record(change))
    }

    /// Hands a write to tokio's pool.
    pub(super) fn submit(&mut self, write: Write) -> io::Result<()> {
        if write.bytes.is_empty() {
            return Ok(());
        }
        limited(write.offset().saturating_add(write.bytes.len() as u64))?;
        // Only a task can read the node's wall clock.
        write.file.touch();
        self.pending.add(write);
        Ok(())
    }

    /// Makes all pending writes, so that a kill keeps them.
    pub(crate) fn flush_all<M>(&mut self, now: u64, ctx: &mut Context<'_, M, ()>) {
        if !std::mem::replace(&mut self.is_known, true) {
            ctx.truncate(0, 0);
        }
        self.pending.flush(|_| true);
        self.advance(now);
    }

    fn write(&mut self, write @ Write { file, handle, position, bytes, .. }: &Write) -> io::Result<()> {
        let (offset, length) = (write.offset(), bytes.len() as u64);
        let target = Target { id: file.id, length: file.len(), open: &|| Ok(file.clone()) };
        self.disk.write(&target, offset..offset + length, *handle)?;
        *self.dirty_bytes.entry(file.id).or_default() += length;
        position.store(offset + length, Relaxed);
        file.write(offset, bytes)
    }

    pub(super) fn resize(&mut self, file: &Inode, length: u64) -> io::Result<()> {
        self.disk.resize(
            &Target { id: file.id, length: file.len(), open: &|| Ok(file.clone()) },
            limited(length)?,
        )?;
        file.touch();
        file.set_length(length)
    }

    /// Returns `None` if there is nothing to write.
    pub(super) fn sync(
        &mut self,
        file @ Inode { id, is_folder, .. }: &Inode,
        handle: Handle,
        is_data_only: bool,
    ) -> io::Result<Option<Ticket>> {
        let scope = if *is_folder {
            Scope::Folder(*id)
        } else {
            Scope::File { id: *id, range: 0..u64::MAX, is_data_only }
        };
        let bytes = self.dirty_bytes.remove(id).unwrap_or(0).min(file.len());
        self.disk.begin_sync(scope, handle).inspect(|ticket| self.requested.extend(ticket.zip(Some(bytes))))
    }

    pub(super) fn poll_sync(&mut self, ticket: Ticket, context: &task::Context<'_>) -> Poll<io::Result<()>> {
        let has_succeeded = ready!(self.results.entry(ticket).or_insert(Slot::Empty(None)).poll(context));
        self.results.remove(&ticket);
        Poll::Ready(if has_succeeded { Ok(()) } else { Err(io::Error::other("the disk has failed a sync")) })
    }
}

fn limited(length: u64) -> io::Result<u64> {
    let error = || io::Error::new(ErrorKind::FileTooLarge, "a simulated file has at most 4 GiB");
    if length <= LENGTH_MAX { Ok(length) } else { Err(error()) }
}
