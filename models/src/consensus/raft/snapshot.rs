//! Log compaction and InstallSnapshot (§7, dissertation §5): taking snapshots, sending them in chunks, and installing
//! them.
//!
//! A follower replies to each chunk with the number of bytes received, so an interrupted transfer resumes. If the
//! follower's log contains the snapshot's last entry, the later entries are retained.

use std::sync::Arc;

use sim_core::{Context, Peer};

use super::config::Bug;
use super::lazy_apply::LazyState;
use super::log::Log;
use super::log::entry::{Index, Position, Term};
use super::membership::Membership;
use super::message::{Chunk, Message, Timer};
use super::node::RaftNode;
use super::progress::Replication;
use super::storage::Deferred;
use crate::kit::KvStore;

/// A snapshot of the state machine at one log position.
#[derive(Clone, Debug, PartialEq)]
pub struct Snapshot {
    /// Last log position included in the snapshot.
    pub position: Position,
    /// Membership as of `position`.
    pub membership: Arc<Membership>,
    /// Serialised state machine, including client sessions.
    pub state: Arc<[u8]>,
}

/// The leader's state of a snapshot transfer to one follower.
#[derive(Debug)]
pub(super) struct OutgoingSnapshot {
    pub(super) snapshot: Arc<Snapshot>,
    pub(super) offset: u64,
    /// Whether a chunk is in flight.
    pub(super) waiting: bool,
    /// Whether a chunk was resent since the follower last acknowledged progress. If so, the follower may have lost its
    /// partial snapshot.
    pub(super) resent: bool,
}

/// A snapshot that a follower has partly received.
#[derive(Debug)]
pub(super) struct IncomingSnapshot {
    position: Position,
    bytes: Vec<u8>,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl RaftNode {
    /// Takes a snapshot if `every_entries` entries have been applied since the last snapshot.
    pub(super) fn compact_if_due(&mut self, ctx: &mut Ctx<'_>) {
        let Some(settings) = self.shared.raft.snapshots else { return };
        let covered = self.snapshot.as_ref().map_or(0, |snapshot| snapshot.position.index);
        if self.applied - covered < settings.every_entries {
            return;
        }
        let Some(position) = self.log.position(self.applied) else { return };
        let mut state = Vec::new();
        self.machine().save(&mut state);
        let membership = self.membership_at(self.applied);
        let snapshot = Arc::new(Snapshot { position, membership, state: state.into() });
        ctx.mark("snapshot taken");
        // Retain recent entries in memory for lagging followers. The disk needs only the entries after the snapshot.
        let keep = self.applied.saturating_sub(settings.keep_entries);
        let mut tail = self.log.clone();
        tail.compact(self.applied);
        self.storage.checkpoint(&snapshot, (self.term, self.vote), &tail, ctx);
        self.log.compact(keep.max(self.log.base().index));
        self.compact_memberships();
        self.snapshot = Some(snapshot);
    }

    /// Starts sending the snapshot to a follower that needs compacted entries.
    pub(super) fn start_snapshot(&mut self, slot: usize, ctx: &mut Ctx<'_>) {
        let (Some(snapshot), Some(leading)) = (self.snapshot.clone(), self.leading.as_mut()) else { return };
        let progress = &mut leading.progress[slot];
        progress.in_flight.clear();
        progress.state =
            Replication::Snapshot(OutgoingSnapshot { snapshot, offset: 0, waiting: false, resent: false });
        ctx.mark("snapshot sent");
        self.send_chunk(slot, ctx);
    }

    /// Sends the next chunk, unless a chunk is already in flight.
    pub(super) fn send_chunk(&mut self, slot: usize, ctx: &mut Ctx<'_>) {
        let size = self.shared.raft.snapshots.map_or(4096, |snapshots| snapshots.chunk_bytes);
        let term = self.term;
        let Some(leading) = self.leading.as_mut() else { return };
        let progress = &mut leading.progress[slot];
        let Replication::Snapshot(sending @ OutgoingSnapshot { waiting: false, .. }) = &mut progress.state
        else {
            return;
        };
        sending.waiting = true;
        let state = &sending.snapshot.state;
        let start = (sending.offset as usize).min(state.len());
        let end = state.len().min(start + size as usize);
        let chunk = Chunk {
            term,
            position: sending.snapshot.position,
            membership: sending.snapshot.membership.clone(),
            offset: start as u64,
            total: state.len() as u64,
            bytes: state[start..end].to_vec(),
        };
        ctx.send(progress.peer, Message::Snapshot(Box::new(chunk)));
    }

    /// Handles a snapshot chunk from the current leader, and installs the snapshot once it is complete.
    pub(super) fn on_chunk(&mut self, from: Peer, chunk: &Chunk, ctx: &mut Ctx<'_>) {
        assert!(self.leading.is_none());
        let index = chunk.position.index;
        if index <= self.commit {
            // The snapshot covers only entries that are already committed here, so skip it.
            return self.reply_to_chunk(from, index, chunk.total, true, ctx);
        }
        let fits = |incoming: &&mut IncomingSnapshot| incoming.position == chunk.position;
        let incoming = match self.incoming.as_mut().filter(fits) {
            Some(incoming) => incoming,
            None => {
                ctx.mark("snapshot begun");
                self.incoming.insert(IncomingSnapshot { position: chunk.position, bytes: Vec::new() })
            }
        };
        if incoming.bytes.len() as u64 == chunk.offset {
            incoming.bytes.extend_from_slice(&chunk.bytes);
        }
        let received = incoming.bytes.len() as u64;
        if received < chunk.total {
            return self.reply_to_chunk(from, index, received, false, ctx);
        }
        let Some(incoming) = self.incoming.take() else { return };
        let Some(machine) = KvStore::load(self.shared.raft.sessions, &incoming.bytes) else { return };
        let (position, membership) = (chunk.position, chunk.membership.clone());
        self.install(Arc::new(Snapshot { position, membership, state: incoming.bytes.into() }), machine, ctx);
        self.reply_to_chunk(from, index, received, true, ctx);
    }

    fn reply_to_chunk(&mut self, to: Peer, index: Index, received: u64, installed: bool, ctx: &mut Ctx<'_>) {
        let term = self.term;
        let reply = Message::SnapshotReply { term, index, received, installed };
        if installed {
            self.defer(Deferred::Send(to, Box::new(reply)), ctx);
        } else {
            ctx.send(to, reply);
        }
    }

    /// Replaces the state machine with a snapshot. Later entries are retained if the log contains the snapshot's last
    /// entry (§7).
    fn install(&mut self, snapshot: Arc<Snapshot>, machine: KvStore, ctx: &mut Ctx<'_>) {
        assert!(snapshot.position.index > self.commit, "a snapshot never undoes a commit");
        ctx.mark("snapshot installed");
        let position = snapshot.position;
        if self.log.term(position.index) == Some(position.term) {
            self.log.compact(position.index);
        } else {
            self.storage.truncate(position.index + 1);
            self.pending.clear();
            self.orphans.clear();
            self.log = Log::after_snapshot(position);
        }
        let latest = self.memberships.last().cloned();
        self.memberships.retain(|(index, _)| *index > position.index && *index <= self.log.last_index());
        self.memberships.insert(0, (position.index, snapshot.membership.clone()));
        if self.shared.raft.bug == Some(Bug::KeepsMembership)
            && let Some((at, stale)) = latest
            && at > self.commit
            && at <= position.index
        {
            self.memberships.insert(1, (position.index, stale));
        }
        self.state = LazyState::new(machine, position.index);
        self.commit = self.commit.max(position.index);
        self.applied = position.index;
        while self.pending.front().is_some_and(|(index, ..)| *index <= position.index) {
            self.pending.pop_front();
        }
        self.storage.checkpoint(&snapshot, (self.term, self.vote), &self.log, ctx);
        self.snapshot = Some(snapshot);
        self.apply(ctx);
    }

    /// Handles a follower's reply to a snapshot chunk.
    pub(super) fn on_snapshot_reply(
        &mut self,
        from: Peer,
        index: Index,
        received: u64,
        installed: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let now = ctx.now();
        let Some((slot, progress)) = self.progress_of(from) else { return };
        progress.last_heard = now;
        if installed {
            if progress.sending().is_some_and(|sending| sending.snapshot.position.index <= index) {
                progress.state = Replication::Replicate;
            }
            return self.update_match(slot, index, ctx);
        }
        let Some(sending) = progress.sending() else { return };
        // A `received` count above the current offset acknowledges the chunk in flight. A count below the offset is a
        // stale reply, unless the follower lost its partial snapshot. Accept such a count only once per resend, so that
        // only one chunk is in flight at a time.
        let further = received > sending.offset;
        if sending.snapshot.position.index == index
            && (further || received < sending.offset && sending.resent)
        {
            (sending.offset, sending.waiting, sending.resent) = (received, false, false);
            self.send_chunk(slot, ctx);
        }
    }

    /// Resends the unacknowledged chunk on a heartbeat. Switches to a newer snapshot if no bytes have been acknowledged
    /// yet.
    pub(super) fn resend_chunk(&mut self, slot: usize, ctx: &mut Ctx<'_>) {
        let newest = self.snapshot.clone();
        let Some(leading) = self.leading.as_mut() else { return };
        let Some(sending) = leading.progress[slot].sending() else { return };
        if let Some(newest) = newest
            && newest.position.index > sending.snapshot.position.index
            && sending.offset == 0
        {
            sending.snapshot = newest;
        }
        (sending.waiting, sending.resent) = (false, true);
        self.send_chunk(slot, ctx);
    }

    /// Returns the position of the snapshot being received, and the number of bytes received so far.
    pub(super) fn incoming_snapshot(&self) -> Option<(Position, usize)> {
        self.incoming.as_ref().map(|incoming| (incoming.position, incoming.bytes.len()))
    }

    /// Returns the index and term of the latest snapshot, for views and tests.
    #[must_use]
    pub fn snapshot_position(&self) -> Option<(Index, Term)> {
        self.snapshot.as_ref().map(|snapshot| (snapshot.position.index, snapshot.position.term))
    }
}
