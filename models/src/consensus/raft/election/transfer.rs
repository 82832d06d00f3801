//! Leadership transfer (dissertation §3.10). The leader stops accepting writes and brings the target up to date. It
//! then sends `TimeoutNow`, which makes the target start an election.
//!
//! If the transfer does not succeed within an election timeout, the leader accepts writes again. A leader that has sent
//! `TimeoutNow` serves no more lease reads in that term.

use sim_core::{Context, Peer, Time};

use crate::consensus::raft::config::Bug;
use crate::consensus::raft::log::entry::{Index, Term};
use crate::consensus::raft::message::{Message, Timer};
use crate::consensus::raft::node::{RaftNode, Role};

type Ctx<'a> = Context<'a, Message, Timer>;

/// A leadership transfer in progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transfer {
    target: Peer,
    until: Time,
    sent_timeout_now: bool,
}

impl RaftNode {
    /// Returns whether a leadership transfer is in progress.
    #[inline]
    pub(crate) fn is_transferring(&self) -> bool {
        self.leading.as_ref().is_some_and(|leading| leading.transfer.is_some())
    }

    /// Starts a leadership transfer to `target` or, if `None`, to the most up-to-date eligible voter.
    pub(crate) fn transfer_leadership(&mut self, target: Option<Peer>, ctx: &mut Ctx<'_>) {
        assert_eq!(self.role, Role::Leader);
        let until = ctx.now() + self.mean_election_timeout();
        let membership = self.membership().clone();
        let shared = self.shared.clone();
        let may_lead = |peer: Peer| {
            let index = shared.members.iter().position(|member| *member == peer);
            membership.voters.contains(&peer) && shared.raft.is_eligible(index.unwrap_or(usize::MAX))
        };
        let Some(leading) = self.leading.as_mut() else { return };
        let voters = leading.progress.iter().filter(|progress| may_lead(progress.peer));
        let chosen = match target {
            Some(target) => voters.map(|progress| progress.peer).find(|peer| *peer == target),
            None => voters.max_by_key(|p| (p.matched, std::cmp::Reverse(p.peer))).map(|p| p.peer),
        };
        let Some(target) = chosen else { return ctx.mark("transfer refused") };
        leading.transfer = Some(Transfer { target, until, sent_timeout_now: false });
        if shared.raft.bug != Some(Bug::KeepsLease) {
            leading.rounds.pause_leases();
        }
        ctx.mark("transfer started");
        self.check_transfer(ctx);
    }

    fn priority_of(&self, peer: Peer) -> u32 {
        let index = self.shared.members.iter().position(|member| *member == peer);
        index.and_then(|index| self.shared.raft.priority.get(index)).copied().unwrap_or(0)
    }

    /// Transfers leadership to a responsive, up-to-date voter of higher priority, if there is one. Attempts are ten
    /// election timeouts apart, because each one pauses clients.
    pub(crate) fn yield_to_priority(&mut self, ctx: &mut Ctx<'_>) {
        let (now, fresh) = (ctx.now(), self.shared.raft.heartbeat.times(3.0));
        let my_priority = self.priority_of(self.me);
        let Some(leading) = self.leading.as_ref() else { return };
        let busy = leading.transfer.is_some() || leading.handover.is_some() || now < leading.yield_after;
        if self.shared.raft.priority.is_empty() || busy || self.commit < leading.first_index {
            return;
        }
        let membership = self.membership();
        let candidates = leading.progress.iter().filter(|progress| {
            progress.matched >= self.commit
                && now.since(progress.last_heard) <= fresh
                && membership.voters.contains(&progress.peer)
                && self.is_eligible(progress.peer)
        });
        let best = candidates.map(|progress| progress.peer).max_by_key(|peer| self.priority_of(*peer));
        let Some(best) = best.filter(|best| self.priority_of(*best) > my_priority) else { return };
        let after = now + self.mean_election_timeout().times(10.0);
        if let Some(leading) = self.leading.as_mut() {
            leading.yield_after = after;
        }
        ctx.mark("priority yielded");
        self.transfer_leadership(Some(best), ctx);
    }

    /// Returns the target of the leadership transfer in progress.
    pub(crate) fn transferee(&self) -> Option<Peer> {
        Some(self.leading.as_ref()?.transfer?.target)
    }

    /// Sends `TimeoutNow` once the transfer's target has caught up, or aborts the transfer at its deadline.
    #[inline(always)]
    pub(crate) fn check_transfer(&mut self, ctx: &mut Ctx<'_>) {
        if self.is_transferring() {
            self.advance_transfer(ctx);
        }
    }

    #[cold]
    fn advance_transfer(&mut self, ctx: &mut Ctx<'_>) {
        let (now, term, last): (Time, Term, Index) = (ctx.now(), self.term, self.log.last_index());
        let Some(leading) = self.leading.as_mut() else { return };
        let Some(transfer) = leading.transfer.as_mut() else { return };
        if now >= transfer.until {
            leading.rounds.resume_leases();
            leading.transfer = None;
            return ctx.mark("transfer given up");
        }
        let target = transfer.target;
        let ready = leading.progress.iter().any(|p| p.peer == target && p.matched == last);
        if ready && !transfer.sent_timeout_now {
            transfer.sent_timeout_now = true;
            // `TimeoutNow` may arrive arbitrarily late and overrides leader stickiness, so leases are unsafe for the
            // rest of the term (dissertation §6.4.1).
            if self.shared.raft.bug != Some(Bug::KeepsLease) {
                leading.rounds.end_leases();
            }
            ctx.send(target, Message::TimeoutNow { term });
        }
    }

    /// Handles `TimeoutNow` from the leader by starting an election immediately.
    pub(crate) fn on_timeout_now(&mut self, from: Peer, term: Term, ctx: &mut Ctx<'_>) {
        let from_leader = term == self.term && self.leader == Some(from);
        let may_lead = self.membership().is_voter(self.me) && self.is_eligible(self.me);
        if from_leader && self.role == Role::Follower && may_lead {
            ctx.mark("transfer taken");
            self.campaign(true, ctx);
        }
    }
}
