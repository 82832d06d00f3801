//! Cluster membership and quorum calculation: voters, learners, and the outgoing voters of a joint change (§6,
//! dissertation §4.2–4.3).
//!
//! `admin` has the administrator's commands, `reconfigure` executes them, and `catch_up` brings new servers up to date.

pub(crate) mod admin;
pub(crate) mod catch_up;
mod reconfigure;

use std::fmt;

use sim_core::Peer;

use super::config::Quorums;
use super::types::Index;

/// A cluster configuration, as stored in a log entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Membership {
    /// Voting members, sorted.
    pub voters: Vec<Peer>,
    /// Voters of the old configuration during a joint change; otherwise empty.
    pub outgoing: Vec<Peer>,
    /// Non-voting members that receive the log, sorted.
    pub learners: Vec<Peer>,
    /// Number of admin commands completed as of this configuration.
    pub lines_done: u32,
}

/// The decision that a quorum is needed for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuorumKind {
    /// To elect a leader.
    Election,
    /// To commit an entry, or to confirm leadership.
    Commit,
}

impl Membership {
    /// Creates a membership with `voters` and no learners.
    #[must_use]
    pub fn of(voters: Vec<Peer>) -> Membership {
        Membership { voters, ..Membership::default() }
    }

    /// Returns whether a joint change is in progress.
    #[must_use]
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Returns whether `peer` is a voter in the new or the outgoing configuration.
    #[must_use]
    pub fn is_voter(&self, peer: Peer) -> bool {
        self.voters.contains(&peer) || self.outgoing.contains(&peer)
    }

    /// Returns the new and outgoing voters, without duplicates.
    pub fn all_voters(&self) -> impl Iterator<Item = Peer> + '_ {
        let before = self.outgoing.iter().filter(|peer| !self.voters.contains(peer));
        self.voters.iter().chain(before).copied()
    }

    /// Returns all voters and learners, without duplicates.
    pub fn everyone(&self) -> impl Iterator<Item = Peer> + '_ {
        let learners = self.learners.iter().filter(|peer| !self.is_voter(**peer)).copied();
        self.all_voters().chain(learners)
    }

    /// Returns the quorum size for a configuration with `voters` voters.
    pub(super) fn quorum_size(voters: usize, quorums: Option<Quorums>, purpose: QuorumKind) -> usize {
        match (quorums, purpose) {
            (None, _) => voters / 2 + 1,
            (Some(quorums), QuorumKind::Election) => quorums.election as usize,
            (Some(quorums), QuorumKind::Commit) => quorums.commit as usize,
        }
    }

    /// Returns whether the voters that satisfy `agrees` form a quorum. A joint change needs a quorum of both
    /// configurations.
    pub fn is_quorum(
        &self,
        quorums: Option<Quorums>,
        purpose: QuorumKind,
        agrees: impl Fn(Peer) -> bool,
    ) -> bool {
        let holds = |side: &[Peer]| {
            let count = side.iter().filter(|peer| agrees(**peer)).count();
            count >= Membership::quorum_size(side.len(), quorums, purpose)
        };
        holds(&self.voters) && (!self.is_joint() || holds(&self.outgoing))
    }

    /// Returns the highest log index that a commit quorum has reached. `of` returns the log index that a given voter
    /// has reached.
    pub fn quorum_index(
        &self,
        quorums: Option<Quorums>,
        scratch: &mut Vec<Index>,
        of: impl Fn(Peer) -> Index,
    ) -> Index {
        let mut side = |voters: &[Peer]| {
            let size = Membership::quorum_size(voters.len(), quorums, QuorumKind::Commit);
            if size > voters.len() {
                return 0;
            }
            scratch.clear();
            scratch.extend(voters.iter().map(|peer| of(*peer)));
            scratch.sort_unstable();
            scratch[voters.len() - size]
        };
        let now = side(&self.voters);
        if self.is_joint() { now.min(side(&self.outgoing)) } else { now }
    }
}

impl fmt::Display for Membership {
    /// Formats as `{n0 n1 n2}`, plus `+ learners {n3}` if there are any. A joint change is `{n0 n1}→{n0 n1 n2}`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_joint() {
            write!(f, "{{{}}}→", names(&self.outgoing))?;
        }
        write!(f, "{{{}}}", names(&self.voters))?;
        if !self.learners.is_empty() {
            write!(f, " + learners {{{}}}", names(&self.learners))?;
        }
        Ok(())
    }
}

/// Joins node names with spaces: `n0 n3 n4`.
fn names(peers: &[Peer]) -> String {
    peers.iter().map(Peer::to_string).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use sim_core::Peer;

    use super::{Membership, QuorumKind};
    use crate::consensus::raft::config::Quorums;

    fn peers(list: &[u32]) -> Vec<Peer> {
        list.iter().map(|index| Peer::node(*index)).collect()
    }

    #[test]
    fn majorities_of_both_sides() {
        let joint = Membership { outgoing: peers(&[0, 1, 2]), ..Membership::of(peers(&[2, 3, 4])) };
        let holds =
            |who: &[u32]| joint.is_quorum(None, QuorumKind::Commit, |peer| peers(who).contains(&peer));
        assert!(holds(&[0, 2, 3]) && holds(&[0, 1, 3, 4]));
        assert!(!holds(&[2, 3, 4]) && !holds(&[0, 1, 2]) && !holds(&[0, 4]));
        assert_eq!(joint.to_string(), "{n0 n1 n2}→{n2 n3 n4}");
        assert_eq!(joint.all_voters().count(), 5);
    }

    #[test]
    fn the_index_a_quorum_has_reached() {
        let of = |peer: Peer| [9, 7, 5, 3, 1][peer.index()];
        let five = Membership::of(peers(&[0, 1, 2, 3, 4]));
        let mut scratch = Vec::new();
        assert_eq!(five.quorum_index(None, &mut scratch, of), 5);
        let two = Some(Quorums { election: 4, commit: 2 });
        assert_eq!(five.quorum_index(two, &mut scratch, of), 7);
        let joint = Membership { outgoing: peers(&[2, 3, 4]), ..Membership::of(peers(&[0, 1, 2])) };
        assert_eq!(joint.quorum_index(None, &mut scratch, of), 3);
    }
}
