//! Membership changes requested by admin commands, either one server at a time (dissertation §4.1) or by joint
//! consensus (§6, dissertation §4.3).
//!
//! New servers first catch up as learners (dissertation §4.2.1). A removed leader steps down once its removal commits
//! (dissertation §4.2.2).
//!
//! A change starts only after the previous change is committed and the leader has committed an entry of its own term.
//! Without the second condition, two leaders could commit with disjoint quorums (Ongaro's note to the raft-dev list,
//! 2015).

use std::sync::Arc;

use sim_core::{Context, Peer};

use super::admin::{Action, MembershipChange};
use super::catch_up::CatchUpStatus;
use super::{Membership, QuorumKind};
use crate::consensus::raft::config::Bug;
use crate::consensus::raft::log::entry::Payload;
use crate::consensus::raft::message::{Message, Timer};
use crate::consensus::raft::node::RaftNode;

type Ctx<'a> = Context<'a, Message, Timer>;

impl RaftNode {
    /// Takes the next step of the pending admin commands, if one is due. Called on every leader heartbeat.
    pub(crate) fn run_admin_commands(&mut self, ctx: &mut Ctx<'_>) {
        if self.shared.raft.admin.is_empty() || self.leading.is_none() || self.is_transferring() {
            return;
        }
        if !self.may_change_membership() {
            return;
        }
        let membership = self.membership().clone();
        if membership.is_joint() {
            return self.propose_membership(
                Membership { outgoing: Vec::new(), ..Membership::clone(&membership) },
                ctx,
            );
        }
        let shared = self.shared.clone();
        let mine = |by: Option<u32>| by.is_none_or(|node| shared.members[node as usize] == self.me);
        let mut left = shared.raft.admin.iter().enumerate().skip(membership.lines_done as usize);
        let Some((position, command)) = left.find(|(_, command)| mine(command.by)) else { return };
        if ctx.now().0 < command.at.0 {
            return;
        }
        let done = position as u32 + 1;
        let same = Membership { lines_done: done, ..Membership::clone(&membership) };
        match &command.action {
            Action::Transfer(_) => {
                let index = self.log.last_index() + 1;
                if let Some(leading) = self.leading.as_mut() {
                    leading.handover = Some(index);
                }
                self.propose_membership(same, ctx);
            }
            Action::AddLearner(node) => {
                let (peer, mut next) = (shared.members[*node as usize], same);
                if !membership.everyone().any(|known| known == peer) {
                    insert_sorted(&mut next.learners, peer);
                }
                self.propose_membership(next, ctx);
            }
            action => match self.target_membership(action, &same) {
                Some(target) => self.step_towards(target, &membership, ctx),
                None => {
                    ctx.mark("change refused");
                    self.propose_membership(same, ctx);
                }
            },
        }
    }

    /// Returns whether a membership change may start: the previous change and an entry of this term must be committed.
    fn may_change_membership(&self) -> bool {
        let latest = self.memberships.last().map_or(0, |(index, _)| *index);
        let own_term = self.leading.as_ref().is_some_and(|leading| self.commit >= leading.first_index);
        latest <= self.commit && (own_term || self.shared.raft.bug == Some(Bug::ChangesEarly))
    }

    /// Returns the membership that `action` should produce, or `None` if it would have no voters.
    fn target_membership(&self, action: &Action, now: &Membership) -> Option<Membership> {
        let peer = |node: &u32| self.shared.members[*node as usize];
        let mut target = now.clone();
        let mut remove = |peer: Peer| {
            target.voters.retain(|voter| *voter != peer);
            target.learners.retain(|learner| *learner != peer);
        };
        match action {
            Action::AddServer(node) => insert_sorted(&mut target.voters, peer(node)),
            Action::RemoveServer(node) => remove(peer(node)),
            Action::RemoveLeader => remove(self.me),
            Action::SetVoters(nodes) => {
                target.voters.clear();
                nodes.iter().for_each(|node| insert_sorted(&mut target.voters, peer(node)));
            }
            Action::AddLearner(_) | Action::Transfer(_) => {}
        }
        (!target.voters.is_empty()).then_some(target)
    }

    /// Takes one step from the current membership `now` towards `target`. New servers are first added as learners;
    /// later steps change the voters.
    fn step_towards(&mut self, target: Membership, now: &Membership, ctx: &mut Ctx<'_>) {
        let missing: Vec<Peer> =
            target.voters.iter().copied().filter(|peer| !now.voters.contains(peer)).collect();
        let non_members: Vec<Peer> =
            missing.iter().copied().filter(|peer| !now.learners.contains(peer)).collect();
        if !non_members.is_empty() {
            let mut next = now.clone();
            non_members.into_iter().for_each(|peer| insert_sorted(&mut next.learners, peer));
            return self.propose_membership(next, ctx);
        }
        match self.catch_up_status(&missing, now.lines_done, ctx.now()) {
            CatchUpStatus::CaughtUp => {}
            CatchUpStatus::InProgress => return,
            CatchUpStatus::Failed => {
                ctx.mark("change given up");
                let left = self.without_learners(&missing, now);
                return self.propose_membership(Membership { lines_done: target.lines_done, ..left }, ctx);
            }
        }
        let mut next = target;
        next.learners.retain(|learner| !next.voters.contains(learner));
        if next.voters == now.voters {
            return self.propose_membership(next, ctx);
        }
        if self.shared.raft.membership_change == MembershipChange::Joint {
            next.outgoing.clone_from(&now.voters);
            return self.propose_membership(next, ctx);
        }
        let surplus = now.voters.iter().copied().filter(|peer| !next.voters.contains(peer));
        let mut surplus: Vec<Peer> = surplus.collect();
        // Remove the leader last, because it must step down once removed.
        surplus.sort_by_key(|peer| *peer == self.me);
        if missing.len() + surplus.len() == 1 {
            return self.propose_membership(next, ctx);
        }
        let mut step = now.clone();
        if let Some(peer) = missing.first() {
            insert_sorted(&mut step.voters, *peer);
            step.learners.retain(|learner| learner != peer);
        } else if let Some(peer) = surplus.first() {
            step.voters.retain(|voter| voter != peer);
        }
        self.propose_membership(step, ctx);
    }

    /// Appends a membership entry, which takes effect immediately (dissertation §4.1).
    fn propose_membership(&mut self, next: Membership, ctx: &mut Ctx<'_>) {
        assert!(self.may_change_membership(), "one membership change at a time (D 4.1)");
        let now = self.membership();
        let same =
            (&next.voters, &next.learners, &next.outgoing) == (&now.voters, &now.learners, &now.outgoing);
        if !same {
            ctx.mark("membership changed");
        }
        self.append_entry(Payload::Membership(Arc::new(next)), ctx);
        self.report_quorums(ctx);
        self.update_followers(ctx.now());
        self.sync_and_replicate(ctx);
        // The servers that have acknowledged the current heartbeat round for reads may already form a quorum of the new
        // membership.
        self.check_rounds(ctx);
    }

    /// Tells the metrics whom this leader must reach, unless that is always a majority of all servers.
    pub(crate) fn report_quorums(&self, ctx: &mut Ctx<'_>) {
        let raft = &self.shared.raft;
        if raft.admin.is_empty() && raft.voters.is_none() && raft.quorums.is_none() {
            return;
        }
        let membership = self.membership();
        for (side, voters) in
            [("quorum_voter", &membership.voters), ("quorum_outgoing_voter", &membership.outgoing)]
        {
            voters.iter().for_each(|voter| ctx.measure(side, voter.index() as i64));
        }
        let size = Membership::quorum_size(membership.voters.len(), raft.quorums, QuorumKind::Commit);
        ctx.measure("quorum_voters_needed", size as i64);
    }

    /// Acts on a committed membership entry: steps down if this leader was removed, or starts a requested transfer.
    pub(crate) fn after_commit(&mut self, ctx: &mut Ctx<'_>) {
        if self.memberships.len() == 1 && self.shared.raft.admin.is_empty() {
            return;
        }
        let Some((index, membership)) = self.memberships.last().cloned() else { return };
        if index > self.commit || self.leading.is_none() {
            return;
        }
        if !membership.is_voter(self.me) {
            ctx.mark("leader removed");
            // Send the remaining servers the new commit index first.
            self.send_heartbeats(ctx);
            return self.become_follower(self.term, ctx);
        }
        let asked = self.leading.as_mut().and_then(|leading| leading.handover.take_if(|at| *at <= index));
        if let (Some(_), Some(command)) =
            (asked, self.shared.raft.admin.get((membership.lines_done as usize).wrapping_sub(1)))
            && let Action::Transfer(target) = command.action
        {
            let target = target.map(|node| self.shared.members[node as usize]);
            self.transfer_leadership(target, ctx);
        }
    }
}

/// Inserts `peer` into a sorted list unless it is already present.
fn insert_sorted(list: &mut Vec<Peer>, peer: Peer) {
    if let Err(position) = list.binary_search(&peer) {
        list.insert(position, peer);
    }
}
