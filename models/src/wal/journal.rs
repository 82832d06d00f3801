//! A write-ahead log with a queue of what waits until its records are durable.

use sim_core::disk::{Disk, FileId, SyncId, SyncResult};
use sim_core::node::Context;

use super::{Opened, Recovery, Wal};
use crate::kit::SyncQueue;

/// The files of the log.
const FILES: [FileId; 2] = [0, 1];

/// The log, and what waits for it.
#[derive(Debug)]
pub(crate) struct Journal<W> {
    wal: Wal,
    waiting: SyncQueue<W>,
}

/// Hands over the records on a disk, oldest first, without touching it. Returns whether a node can boot from it.
pub(crate) fn peek(disk: &Disk, record: impl FnMut(&[u8])) -> bool {
    let (recovery, file, records) = Wal::peek(FILES, true, disk);
    let bytes = disk.read(file);
    records.into_iter().map(|range| &bytes[range]).for_each(record);
    recovery != Recovery::Refused
}

impl<W> Journal<W> {
    /// Opens the log, and hands over its records, oldest first. If something is damaged that had been durable, the node
    /// stops.
    pub(crate) fn open<M, T>(ctx: &mut Context<'_, M, T>, record: impl FnMut(&[u8])) -> Journal<W> {
        let Opened { wal, recovery, records }: Opened = Wal::open(FILES, true, ctx);
        if recovery == Recovery::Refused {
            ctx.halt("log refused");
        }
        let bytes = ctx.read(wal.file());
        records.into_iter().map(|range| &bytes[range]).for_each(record);
        Journal { wal, waiting: SyncQueue::new() }
    }

    /// Appends a record.
    pub(crate) fn append<M, T>(&mut self, ctx: &mut Context<'_, M, T>, record: impl FnOnce(&mut Vec<u8>)) {
        self.wal.append(ctx, record);
    }

    /// Queues something until all records so far are durable. [`Journal::released`] returns it then, perhaps at once.
    pub(crate) fn wait<M, T>(&mut self, what: W, ctx: &mut Context<'_, M, T>) {
        self.waiting.push(self.wal.ticket(), what);
        self.wal.sync(ctx);
    }

    /// Handles the end of a sync. Returns false, and stops the node, if the disk failed.
    pub(crate) fn synced<M, T>(
        &mut self,
        sync: SyncId,
        result: SyncResult,
        ctx: &mut Context<'_, M, T>,
    ) -> bool {
        let works = self.wal.synced(sync, result, ctx);
        if !works {
            ctx.halt("disk failed");
        }
        works
    }

    /// The next item whose records are durable.
    pub(crate) fn released(&mut self) -> Option<W> {
        self.waiting.pop_durable(self.wal.durable())
    }

    /// Whether something waits.
    pub(crate) fn is_busy(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// All items that wait.
    pub(crate) fn waiting(&mut self) -> impl Iterator<Item = &mut W> {
        self.waiting.iter_mut()
    }
}
