//! Leader election (§5.2, §5.4.1): timeouts, votes, pre-vote (dissertation §9.6) and leader stickiness (dissertation
//! §4.2.3). `transfer` implements leadership transfer.
//!
//! The election timer is re-armed lazily. Each message from the leader only moves the deadline; the timer checks the
//! deadline when it fires.

pub(crate) mod transfer;

use sim_core::{Context, Peer, SimDuration, Time};

use super::config::Bug;
use super::log::entry::{Index, Payload, Term};
use super::membership::QuorumKind;
use super::message::{Message, Timer};
use super::node::{RaftNode, Role};
use super::progress::LeaderState;
use super::storage::Deferred;
use crate::interface::facts::{Refusal, RefusalReason};

type Ctx<'a> = Context<'a, Message, Timer>;

impl RaftNode {
    /// Restarts the election timeout with a new random duration.
    #[inline(always)]
    pub(super) fn reset_election_timeout(&mut self, ctx: &mut Ctx<'_>) {
        let timeout = self.shared.raft.election_timeout.sample(ctx.rng());
        let timeout = if ctx.unusual("early election") { timeout.times(0.1) } else { timeout };
        self.set_election_deadline(timeout, ctx);
    }

    /// Sets the election deadline to `timeout` from now.
    #[inline]
    pub(super) fn set_election_deadline(&mut self, timeout: SimDuration, ctx: &mut Ctx<'_>) {
        self.election_deadline = ctx.now() + timeout;
        if self.election_timer_at.is_none_or(|armed| armed > self.election_deadline) {
            self.election_timer_at = Some(self.election_deadline);
            ctx.arm(Timer::Election, timeout);
        }
    }

    pub(super) fn on_election_timer(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        // If the timer fires before it is due, a `Timeout` intervention forced it.
        let is_forced = self.election_timer_at.take().is_some_and(|due| now < due);
        if self.role == Role::Leader {
            return;
        }
        if now < self.election_deadline && !is_forced {
            self.election_timer_at = Some(self.election_deadline);
            return ctx.arm(Timer::Election, self.election_deadline.since(now));
        }
        self.expire_follower_reads(now);
        if !self.promotable() {
            self.leader = None;
            return self.reset_election_timeout(ctx);
        }
        if self.shared.raft.pre_vote { self.pre_campaign(ctx) } else { self.campaign(false, ctx) }
    }

    /// Returns whether this server may campaign. A removed server may campaign until its removal commits, because the
    /// cluster may still need it (dissertation §4.2.2).
    pub(super) fn promotable(&self) -> bool {
        if !self.is_eligible(self.me) {
            return false;
        }
        let (since, latest) = self.memberships.last().expect("there is one from the start");
        latest.is_voter(self.me) || (*since > self.commit && self.membership_at(since - 1).is_voter(self.me))
    }

    /// Returns whether the `eligible` setting allows `peer` to become leader.
    pub(super) fn is_eligible(&self, peer: Peer) -> bool {
        let index = self.shared.members.iter().position(|member| *member == peer);
        self.shared.raft.is_eligible(index.unwrap_or(usize::MAX))
    }

    /// Starts a pre-vote, which checks whether this server could win an election. A pre-vote does not increment the
    /// term.
    pub(super) fn pre_campaign(&mut self, ctx: &mut Ctx<'_>) {
        assert_ne!(self.role, Role::Leader);
        self.role = Role::PreCandidate;
        self.leader = None;
        self.votes.clear();
        ctx.status("pre-candidate", self.term);
        ctx.mark("pre-vote started");
        self.reset_election_timeout(ctx);
        self.request_votes(self.term + 1, true, false, ctx);
        let me = self.me;
        self.poll(me, ctx);
    }

    /// Starts an election: increments the term and requests votes.
    pub(super) fn campaign(&mut self, transfer: bool, ctx: &mut Ctx<'_>) {
        assert_ne!(self.role, Role::Leader);
        self.reset(self.term + 1, Some(self.me));
        self.role = Role::Candidate;
        self.votes.clear();
        ctx.status("candidate", self.term);
        ctx.mark("election started");
        self.storage.save_hard_state(self.term, self.vote, ctx);
        self.reset_election_timeout(ctx);
        self.request_votes(self.term, false, transfer, ctx);
        let self_vote = Deferred::OwnVote(self.term);
        self.defer(self_vote, ctx);
    }

    fn request_votes(&mut self, term: Term, pre: bool, transfer: bool, ctx: &mut Ctx<'_>) {
        let (me, last, membership) = (self.me, self.log.last(), self.membership().clone());
        // Wait until the log is durable. Otherwise a crash could shorten the log that the votes were granted for.
        let durable = self.storage.durable_index(last.index) >= last.index;
        let send_now = pre || (self.shared.raft.parallel_vote && durable);
        for peer in membership.all_voters().filter(|peer| *peer != me) {
            let (last_index, last_term) = (last.index, last.term);
            let message = Message::Vote { term, last_index, last_term, pre, transfer };
            if send_now {
                ctx.send(peer, message)
            } else {
                self.defer(Deferred::Send(peer, Box::new(message)), ctx)
            }
        }
    }

    /// Returns whether a candidate's log is at least as up to date as the local log (§5.4.1).
    fn is_up_to_date(&self, candidate_log: (Term, Index)) -> bool {
        let last = self.log.last();
        candidate_log >= (last.term, last.index) || self.shared.raft.bug == Some(Bug::IgnoresLogs)
    }

    /// Returns whether this server is the leader or heard from a leader within the minimum election timeout.
    fn in_lease(&self, now: Time) -> bool {
        let recent =
            self.leader_contact.is_some_and(|contact| now.since(contact) < self.min_election_timeout());
        recent || self.role == Role::Leader
    }

    /// Returns whether this server may grant votes. A learner may grant them, because the candidate can have a newer
    /// membership in which that learner is a voter.
    fn may_vote(&self) -> bool {
        self.shared.raft.bug != Some(Bug::LearnersRefuse) || self.membership().is_voter(self.me)
    }

    /// Returns the reason why this server would not vote for a candidate with this log in any term.
    fn objection(&self, candidate_log: (Term, Index)) -> Option<RefusalReason> {
        if !self.may_vote() {
            return Some(RefusalReason::NotVoter);
        }
        (!self.is_up_to_date(candidate_log)).then_some(RefusalReason::OutdatedLog)
    }

    /// Replies whether this server would vote for the candidate, without changing any state.
    pub(super) fn on_pre_vote(
        &mut self,
        from: Peer,
        term: Term,
        candidate_log: (Term, Index),
        ctx: &mut Ctx<'_>,
    ) {
        let objection = match self.objection(candidate_log) {
            _ if term <= self.term => Some(RefusalReason::OldTerm),
            None if self.in_lease(ctx.now()) => Some(RefusalReason::HasLeader),
            objection => objection,
        };
        let granted = objection.is_none();
        self.refusal = objection.map(|reason| Refusal::new(from, term, reason));
        let term = if granted { term } else { self.term };
        ctx.send(from, Message::VoteReply { term, granted, pre: true });
    }

    pub(super) fn on_vote(
        &mut self,
        from: Peer,
        term: Term,
        candidate_log: (Term, Index),
        transfer: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let sticky = self.shared.raft.leader_stickiness && !transfer;
        if sticky && term > self.term && self.in_lease(ctx.now()) {
            self.refusal = Some(Refusal::new(from, term, RefusalReason::HasLeader));
            return ctx.mark("vote disregarded");
        }
        // The terms of the initial logs have had their leaders, so a vote in one of them could elect a second.
        let past = self.shared.raft.last_initial_term();
        if term.max(past) > self.term {
            self.become_follower(term.max(past), ctx);
        }
        let objection = match self.vote {
            _ if term < self.term => Some(RefusalReason::OldTerm),
            _ if term == past => Some(RefusalReason::AlreadyVoted),
            Some(vote) if vote != from => Some(RefusalReason::AlreadyVoted),
            _ => self.objection(candidate_log),
        };
        let granted = objection.is_none();
        self.refusal = objection.map(|reason| Refusal::new(from, term, reason));
        if granted {
            if self.vote.is_none() {
                self.vote = Some(from);
                self.storage.save_hard_state(self.term, self.vote, ctx);
            }
            self.reset_election_timeout(ctx);
        }
        let reply = Message::VoteReply { term: self.term, granted, pre: false };
        self.defer(Deferred::Send(from, Box::new(reply)), ctx);
    }

    pub(super) fn on_vote_reply(
        &mut self,
        from: Peer,
        term: Term,
        granted: bool,
        pre: bool,
        ctx: &mut Ctx<'_>,
    ) {
        if pre && granted {
            if self.role == Role::PreCandidate && term == self.term + 1 {
                self.poll(from, ctx);
            }
            return;
        }
        if term > self.term {
            return self.become_follower(term, ctx);
        }
        if granted && term == self.term && self.role == Role::Candidate {
            self.poll(from, ctx);
        }
    }

    /// Counts a granted vote or pre-vote. On reaching a quorum, becomes leader or starts the real election.
    pub(super) fn poll(&mut self, from: Peer, ctx: &mut Ctx<'_>) {
        if !self.votes.contains(&from) {
            self.votes.push(from);
        }
        let votes = &self.votes;
        let quorums = self.shared.raft.quorums;
        if !self.membership().is_quorum(quorums, QuorumKind::Election, |peer| votes.contains(&peer)) {
            return;
        }
        match self.role {
            Role::PreCandidate => self.campaign(false, ctx),
            // A leader whose term is not on disk could crash, and then win the same term with another log.
            Role::Candidate if self.votes.contains(&self.me) => self.become_leader(ctx),
            Role::Candidate | Role::Follower | Role::Leader => {}
        }
    }

    /// Takes over as leader after winning an election.
    fn become_leader(&mut self, ctx: &mut Ctx<'_>) {
        assert_eq!(self.role, Role::Candidate);
        assert_eq!(self.vote, Some(self.me));
        assert!(self.leading.is_none());
        let now = ctx.now();
        self.role = Role::Leader;
        self.leader = Some(self.me);
        ctx.status("leader", self.term);
        ctx.mark("leader elected");
        let silence = now.since(self.leader_contact.unwrap_or(self.booted));
        ctx.measure("leaderless_ns", i64::try_from(silence.0).unwrap_or(i64::MAX));
        self.report_quorums(ctx);
        self.leading = Some(Box::new(LeaderState::new(self.log.last_index() + 1)));
        self.update_followers(now);
        ctx.arm(Timer::Heartbeat, self.shared.raft.heartbeat);
        if self.shared.raft.no_op {
            self.append_entry(Payload::Noop, ctx);
            self.broadcast_append(ctx);
        } else {
            self.send_heartbeats(ctx);
        }
        self.storage.sync(ctx);
        self.advance_commit(ctx);
    }

    /// Moves to a new term and clears the state received from the previous leader.
    fn reset(&mut self, term: Term, vote: Option<Peer>) {
        assert!(term > self.term, "a server votes once in a term");
        (self.term, self.vote, self.leader) = (term, vote, None);
        self.incoming = None;
        self.matched_leader = false;
        self.buffered_appends.clear();
    }

    /// Becomes a follower, moving to `term` if it is newer.
    pub(super) fn become_follower(&mut self, term: Term, ctx: &mut Ctx<'_>) {
        assert!(term >= self.term);
        if term > self.term {
            self.reset(term, None);
            // Write the new term without starting a sync. Any reply in this term waits for a sync that covers this
            // write, so granting a vote costs one sync instead of two.
            self.storage.save_hard_state(term, None, ctx);
        }
        let was_leader = self.role == Role::Leader;
        self.role = Role::Follower;
        ctx.status("follower", self.term);
        if was_leader {
            self.leader = None;
            self.stop_leading(ctx);
            self.reset_election_timeout(ctx);
        }
    }

    /// Returns whether `from` is a valid leader for `term`. If so, follows it and resets the election timeout.
    #[inline(always)]
    pub(super) fn accept_leader(&mut self, from: Peer, term: Term, ctx: &mut Ctx<'_>) -> bool {
        if term < self.term || (term == self.term && self.role == Role::Leader) {
            return false;
        }
        if term > self.term || self.role != Role::Follower {
            self.become_follower(term, ctx);
        }
        self.leader = Some(from);
        self.leader_contact = Some(ctx.now());
        self.reset_election_timeout(ctx);
        true
    }

    /// Returns whether this server is the leader of `term`. Steps down if `term` is newer.
    pub(super) fn check_leader_term(&mut self, term: Term, ctx: &mut Ctx<'_>) -> bool {
        if term > self.term {
            self.become_follower(term, ctx);
        }
        term == self.term && self.role == Role::Leader
    }
}
