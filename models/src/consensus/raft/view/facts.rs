//! A Raft server's facts for the consensus diagram.

use sim_core::Peer;

use super::members::configuration_label;
use crate::consensus::diagram::{FOLLOWERS_SHOWN, label, tallied};
use crate::consensus::raft::log::entry::Payload;
use crate::consensus::raft::membership::{Membership, QuorumKind};
use crate::consensus::raft::node::{RaftNode, Role};
use crate::consensus::raft::progress::LeaderState;
use crate::interface::StateView;
use crate::interface::facts::{ElectionTimer, FollowerProgress, ReplicatedEntry, ReplicatedLog, Tally, Vote};

/// A log of at most this many entries shows them all, so that the diagram can find where two logs diverge.
const WHOLE_LOG_MAX: u64 = 32;

impl RaftNode {
    pub(super) fn show_facts(&self, view: &mut StateView<'_>) {
        let last = self.log.last_index();
        view.show(&ReplicatedLog::new(last, self.commit).compacted(self.log.base().index));
        self.show_configuration(view);
        let shown = if last <= WHOLE_LOG_MAX { 1..=last } else { ReplicatedLog::shown(last) };
        for entry in shown.filter_map(|index| self.log.get(index)) {
            view.show_of(entry, || {
                let label = match &entry.payload {
                    Payload::Noop => label(None),
                    Payload::Command(command) => label(Some(command)),
                    Payload::Membership(membership) => configuration_label(membership),
                };
                ReplicatedEntry::new(entry.index, entry.term, label)
            });
        }
        if let Some(candidate) = self.vote {
            view.show(&Vote::new(candidate, self.term));
        }
        if let Some(refusal) = &self.refusal {
            view.show(refusal);
        }
        if let Some(leading) = &self.leading {
            return self.show_replication(leading, view);
        }
        if self.promotable() {
            view.show(&ElectionTimer::new(view, self.election_deadline));
        }
        if self.role != Role::Follower {
            let unit = if self.role == Role::Candidate { "votes" } else { "pre-votes" };
            view.show(&self.tally(unit, QuorumKind::Election, |peer| self.votes.contains(&peer)));
        }
    }

    fn show_replication(&self, leading: &LeaderState, view: &mut StateView<'_>) {
        for progress in leading.progress.iter().take(FOLLOWERS_SHOWN) {
            view.show(&FollowerProgress::new(progress.peer, progress.matched).sends_next(progress.next));
        }
        let last = self.log.last_index();
        let stored = |peer: Peer| match leading.progress_of(peer) {
            _ if peer == self.me => self.storage.durable_index(last),
            progress => progress.map_or(0, |progress| progress.matched),
        };
        for index in tallied(self.commit, last) {
            view.show(
                &self.tally("copies", QuorumKind::Commit, |peer| stored(peer) >= index).for_entry(index),
            );
        }
    }

    /// Counts the voters that agree. A joint change counts the outgoing voters once the new ones have a quorum.
    fn tally(&self, unit: &'static str, purpose: QuorumKind, agrees: impl Fn(Peer) -> bool) -> Tally {
        let count = |side: &[Peer]| {
            let needed = Membership::quorum_size(side.len(), self.shared.raft.quorums, purpose);
            (side.iter().filter(|peer| agrees(**peer)).count(), needed, side.len())
        };
        let membership = self.membership();
        let (count, needed, of) = match count(&membership.voters) {
            (given, needed, _) if membership.is_joint() && given >= needed => count(&membership.outgoing),
            voters => voters,
        };
        Tally::new(unit, count, needed, of)
    }
}
