//! Leader-only state, including the replication progress of each follower.

use std::collections::VecDeque;

use sim_core::peer::Peer;
use sim_core::time::Time;

use super::catch_up::{Chase, Trial};
use super::entry::{Batch, Index};
use super::log::Log;
use super::read::Rounds;
use super::snapshot::Sending;
use super::transfer::Transfer;

/// State that a server has only while it is the leader.
#[derive(Debug)]
pub(super) struct Leading {
    pub(super) progress: Vec<Progress>,
    /// Maps a node's index to its slot in `progress`; out of range for nodes that have none.
    places: Vec<u32>,
    /// Index of this leader's first entry. Once that entry is applied, the leader's commit index is known to be
    /// current.
    pub(super) first_index: Index,
    pub(super) rounds: Rounds,
    /// Whether the batch window timer is running.
    pub(super) gathering: bool,
    pub(super) transfer: Option<Transfer>,
    /// Index of the entry whose commit starts a leadership transfer requested by an admin command.
    pub(super) handover: Option<Index>,
    /// Earliest time for a leadership transfer to a voter of higher priority.
    pub(super) yield_after: Time,
    /// The current admin command's wait for learners to catch up.
    pub(super) trial: Option<Trial>,
    /// Number of followers whose match index exceeds the commit index. Cached because every append reply needs it.
    pub(super) further: usize,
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
    pub(super) heard: Time,
    /// Latest heartbeat round that the follower acknowledged.
    pub(super) round: u64,
    /// Catch-up progress of a learner; `None` for a voter.
    pub(super) chase: Option<Chase>,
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
    Snapshot(Sending),
}

impl Leading {
    pub(super) fn new(first_index: Index) -> Leading {
        Leading {
            progress: Vec::new(),
            places: Vec::new(),
            first_index,
            rounds: Rounds::default(),
            gathering: false,
            transfer: None,
            handover: None,
            yield_after: Time::ZERO,
            trial: None,
            further: 0,
            batch: None,
        }
    }

    /// Returns the progress of `peer` in constant time, which matters because a reply can look up every voter.
    pub(super) fn of(&self, peer: Peer) -> Option<&Progress> {
        self.progress.get(*self.places.get(peer.index())? as usize)
    }

    pub(super) fn of_mut(&mut self, peer: Peer) -> Option<(usize, &mut Progress)> {
        let place = *self.places.get(peer.index())? as usize;
        Some((place, self.progress.get_mut(place)?))
    }

    /// Counts the followers whose match index exceeds `commit`.
    pub(super) fn count_further(&self, commit: Index) -> usize {
        self.progress.iter().filter(|progress| progress.matched > commit).count()
    }

    /// Recomputes `further` after the commit index or the membership has changed.
    pub(super) fn recount(&mut self, commit: Index) {
        self.further = self.count_further(commit);
    }

    pub(super) fn note_places(&mut self) {
        self.places.clear();
        for (place, progress) in self.progress.iter().enumerate() {
            let index = progress.peer.index();
            if index >= self.places.len() {
                self.places.resize(index + 1, u32::MAX);
            }
            self.places[index] = place as u32;
        }
    }
}

/// Returns up to `most` entries starting at `from`, reusing the cached batch `latest` if it is the same range.
#[inline(always)]
pub(super) fn batch(latest: &mut Option<Batch>, log: &Log, from: Index, most: u32) -> Option<Batch> {
    let entries = (log.last_index() + 1 - from).min(u64::from(most)) as usize;
    let fits = |batch: &&Batch| batch[0].index == from && batch.len() == entries;
    if let Some(batch) = latest.as_ref().filter(fits) {
        return Some(batch.clone());
    }
    *latest = log.batch(from, most);
    latest.clone()
}

impl Progress {
    /// Returns the snapshot transfer in progress, if any.
    pub(super) fn sending(&mut self) -> Option<&mut Sending> {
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
            heard: now,
            round: 0,
            chase: None,
        }
    }
}
