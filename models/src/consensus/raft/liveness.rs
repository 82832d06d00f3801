//! The progress that Raft promises: a connected quorum that can elect a leader commits, and its members catch up.

use sim_core::Peer;
use sim_core::records::progress::{LogProgress, MemberProgress};

use super::config::Raft;
use super::membership::QuorumKind;
use super::node::{RaftNode, Role};
use super::progress::Replication;
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};

impl ProgressProbe<RaftNode> for Raft {
    fn promise(&self) -> Promise {
        Promise::Log
    }

    fn progress(&self, nodes: &[(Peer, &RaftNode)], scope: &Scope<'_>) -> Observed {
        observe(nodes, scope)
    }
}

impl RaftNode {
    /// Returns the index of the last applied entry, if this server is a voter or a learner.
    pub(super) fn position(&self) -> Option<u64> {
        self.membership().everyone().any(|member| member == self.me).then_some(self.applied)
    }
}

pub(super) fn observe(nodes: &[(Peer, &RaftNode)], scope: &Scope<'_>) -> Observed {
    let servers = || nodes.iter().map(|(_, node)| *node);
    let can_commit = |node: &&RaftNode| {
        node.membership().is_quorum(node.shared.raft.quorums, QuorumKind::Commit, |peer| scope.has(peer))
    };
    let leader = servers().filter(|node| node.role == Role::Leader).max_by_key(|node| node.term);
    let leader = leader.filter(can_commit);
    let Some(head) = leader.or_else(|| servers().filter(can_commit).find(|node| can_win(node, nodes))) else {
        return Observed::NO_QUORUM;
    };
    let membership = head.membership();
    let is_member = |node: &&RaftNode| membership.is_voter(node.me) || membership.learners.contains(&node.me);
    let progress = |node: &RaftNode| {
        let tracked = leader.and_then(|leader| leader.leading.as_ref()?.progress_of(node.me));
        MemberProgress {
            node: node.me,
            applied: node.applied,
            // A follower may know of later commits, but only the leader spreads them.
            due: leader.map_or(0, |leader| leader.commit),
            needs_snapshot: tracked.is_some_and(|tracked| matches!(tracked.state, Replication::Snapshot(_))),
        }
    };
    // Entries of earlier terms commit only with one of the leader's term (§5.4.2).
    let has_work = |leader: &RaftNode| {
        let last = leader.log.last();
        last.term == leader.term && last.index > leader.commit
    };
    Observed::Log(LogProgress {
        is_waiting: leader.is_none_or(has_work),
        members: servers().filter(is_member).map(progress).collect(),
    })
}

/// Returns whether `candidate` may stand for election, and enough of `nodes` may vote for it (§5.4.1).
fn can_win(candidate: &RaftNode, nodes: &[(Peer, &RaftNode)]) -> bool {
    let (raft, membership) = (&candidate.shared.raft, candidate.membership());
    let end = |node: &RaftNode| (node.log.last().term, node.log.last_index());
    let may_vote = |voter: Peer| {
        let slot = nodes.binary_search_by_key(&voter, |(peer, _)| *peer);
        slot.is_ok_and(|slot| end(nodes[slot].1) <= end(candidate))
    };
    raft.is_eligible(candidate.me.index())
        && membership.is_voter(candidate.me)
        && membership.is_quorum(raft.quorums, QuorumKind::Election, may_vote)
}
