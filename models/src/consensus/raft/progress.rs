//! Leader-only state, including the replication progress of each follower.

use std::collections::VecDeque;

use sim_core::{Peer, Time};

use super::election::transfer::Transfer;
use super::log::Log;
use super::log::entry::{Batch, Index};
use super::membership::catch_up::{CatchUp, CatchUpWait};
use super::read::ReadRounds;
use super::snapshot::OutgoingSnapshot;

/// State that a server has only while it is the leader.
#[derive(Debug)]
pub(super) struct LeaderState {
    pub(super) progress: Vec<Progress>,
    /// Maps a node's index to its position in `progress`. For a node that is not in `progress`, the value is out of
    /// range.
    slots: Vec<u32>,
    /// Index of this leader's first entry. Once that entry is applied, the leader's commit index is known to be
    /// current.
    pub(super) first_index: Index,
    pub(super) rounds: ReadRounds,
    /// Whether the batch window timer is running.
    pub(super) batching: bool,
    pub(super) transfer: Option<Transfer>,
    /// When the entry at this index commits, the leader starts the leadership transfer that an admin command requested.
    pub(super) handover: Option<Index>,
    /// Earliest time for a leadership transfer to a voter of higher priority.
    pub(super) yield_after: Time,
    /// The current admin command's wait for learners to catch up.
    pub(super) catch_up_wait: Option<CatchUpWait>,
    /// Number of followers whose match index exceeds the commit index. Cached because every append reply needs it.
    pub(super) ahead_of_commit: usize,
    /// Last batch built, cached because most followers need the same entries.
    pub(super) batch: Option<Batch>,
}

/// The leader's view of one follower's replication progress.
#[derive(Debug)]
pub(super) struct Progress {
    pub(super) peer: Peer,
    /// Highest index known to be replicated on the follower (matchIndex).
    pub(super) matched: Index,
    /// Index of the next entry to send (nextIndex).
    pub(super) next: Index,
    pub(super) state: Replication,
    /// Last index of each unacknowledged append.
    pub(super) in_flight: VecDeque<Index>,
    pub(super) last_heard: Time,
    /// Latest heartbeat round that the follower acknowledged.
    pub(super) round: u64,
    /// Catch-up progress of a learner; `None` for a voter.
    pub(super) catch_up: Option<CatchUp>,
}

/// Replication state of a follower, named as in etcd's raft.
#[derive(Debug)]
pub(super) enum Replication {
    /// The leader searches for the last index at which the logs agree (§5.3), with one append at a time.
    Probe {
        /// Whether a probe is in flight. A reply or the next heartbeat ends the pause.
        is_paused: bool,
    },
    /// The logs agree, and the leader sends appends without waiting for replies (dissertation §10.2.2).
    Replicate,
    /// The follower needs entries that the leader has compacted, and receives a snapshot (dissertation §5.1).
    Snapshot(OutgoingSnapshot),
}

impl LeaderState {
    pub(super) fn new(first_index: Index) -> LeaderState {
        LeaderState {
            progress: Vec::new(),
            slots: Vec::new(),
            first_index,
            rounds: ReadRounds::default(),
            batching: false,
            transfer: None,
            handover: None,
            yield_after: Time::ZERO,
            catch_up_wait: None,
            ahead_of_commit: 0,
            batch: None,
        }
    }

    /// Returns the progress of `peer` in constant time, which matters because a reply can look up every voter.
    pub(super) fn progress_of(&self, peer: Peer) -> Option<&Progress> {
        self.progress.get(*self.slots.get(peer.index())? as usize)
    }

    pub(super) fn progress_of_mut(&mut self, peer: Peer) -> Option<(usize, &mut Progress)> {
        let slot = *self.slots.get(peer.index())? as usize;
        Some((slot, self.progress.get_mut(slot)?))
    }

    /// Counts the followers whose logs are known to match the leader's beyond index `commit`.
    pub(super) fn count_ahead(&self, commit: Index) -> usize {
        self.progress.iter().filter(|progress| progress.matched > commit).count()
    }

    /// Recomputes `ahead_of_commit` after the commit index or the membership has changed.
    pub(super) fn recount(&mut self, commit: Index) {
        self.ahead_of_commit = self.count_ahead(commit);
    }

    pub(super) fn rebuild_slots(&mut self) {
        self.slots.clear();
        for (slot, progress) in self.progress.iter().enumerate() {
            let index = progress.peer.index();
            if index >= self.slots.len() {
                self.slots.resize(index + 1, u32::MAX);
            }
            self.slots[index] = slot as u32;
        }
    }
}

/// Returns up to `max_entries` entries starting at `from`, reusing the cached batch `latest` if it is the same range.
#[inline(always)]
pub(super) fn batch(latest: &mut Option<Batch>, log: &Log, from: Index, max_entries: u32) -> Option<Batch> {
    let entries = (log.last_index() + 1 - from).min(u64::from(max_entries)) as usize;
    if entries == 1 {
        return log.get(from).cloned().map(Batch::One);
    }
    let fits = |batch: &&Batch| batch[0].index == from && batch.len() == entries;
    if let Some(batch) = latest.as_ref().filter(fits) {
        return Some(batch.clone());
    }
    *latest = log.batch(from, max_entries);
    latest.clone()
}

impl Progress {
    /// Returns the snapshot transfer in progress, if any.
    pub(super) fn sending(&mut self) -> Option<&mut OutgoingSnapshot> {
        if let Replication::Snapshot(sending) = &mut self.state { Some(sending) } else { None }
    }

    /// Creates the progress of a follower whose log is unknown. Probing starts at the end of the leader's log.
    pub(super) fn unknown(peer: Peer, last: Index, now: Time) -> Progress {
        Progress {
            peer,
            matched: 0,
            next: last + 1,
            state: Replication::Probe { is_paused: false },
            in_flight: VecDeque::new(),
            last_heard: now,
            round: 0,
            catch_up: None,
        }
    }
}
