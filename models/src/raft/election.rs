//! Leader election (§5.2, §5.4.1): timeouts, votes, pre-vote (dissertation §9.6) and leader stickiness (dissertation
//! §4.2.3).
//!
//! The election timer is re-armed lazily. Each message from the leader only moves the deadline; the timer checks the
//! deadline when it fires.

use sim_core::node::Context;
use sim_core::peer::Peer;
use sim_core::time::{Span, Time};

use super::config::Bug;
use super::entry::{Index, Payload, Term};
use super::membership::Purpose;
use super::message::{Message, Timer};
use super::node::{RaftNode, Role};
use super::progress::Leading;
use super::storage::Deferred;

type Ctx<'a> = Context<'a, Message, Timer>;

impl RaftNode {
    /// Restarts the election timeout with a new random duration.
    #[inline]
    pub(super) fn reset_deadline(&mut self, ctx: &mut Ctx<'_>) {
        let timeout = self.shared.raft.election_timeout.sample(ctx.rng());
        let timeout = if ctx.unusual("early election") { timeout.times(0.1) } else { timeout };
        self.wait(timeout, ctx);
    }

    /// Sets the election deadline to `timeout` from now.
    #[inline]
    pub(super) fn wait(&mut self, timeout: Span, ctx: &mut Ctx<'_>) {
        self.deadline = ctx.now() + timeout;
        if self.armed.is_none_or(|armed| armed > self.deadline) {
            self.armed = Some(self.deadline);
            ctx.arm(Timer::Election, timeout);
        }
    }

    pub(super) fn on_election_timer(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        // The `Timeout` intervention fires the timer early.
        let is_forced = self.armed.take().is_some_and(|due| now < due);
        if self.role == Role::Leader {
            return;
        }
        if now < self.deadline && !is_forced {
            self.armed = Some(self.deadline);
            return ctx.arm(Timer::Election, self.deadline.since(now));
        }
        self.give_up_asking(now);
        if !self.may_stand() {
            self.leader = None;
            return self.reset_deadline(ctx);
        }
        if self.shared.raft.pre_vote { self.ask_around(ctx) } else { self.stand(false, ctx) }
    }

    /// Returns whether this server may campaign. A removed server may campaign until its removal commits, because the
    /// cluster may still need it (dissertation §4.2.2).
    fn may_stand(&self) -> bool {
        if !self.is_eligible(self.me) {
            return false;
        }
        let (since, latest) = self.memberships.last().expect("there is one from the start");
        latest.is_voter(self.me) || (*since > self.commit && self.membership_at(since - 1).is_voter(self.me))
    }

    /// Returns whether the `eligible` setting allows `peer` to become leader.
    pub(super) fn is_eligible(&self, peer: Peer) -> bool {
        let place = self.shared.members.iter().position(|member| *member == peer);
        self.shared.raft.is_eligible(place.unwrap_or(usize::MAX))
    }

    /// Starts a pre-vote, which checks whether this server could win without incrementing the term.
    fn ask_around(&mut self, ctx: &mut Ctx<'_>) {
        assert_ne!(self.role, Role::Leader);
        self.role = Role::PreCandidate;
        self.leader = None;
        self.votes.clear();
        ctx.status("pre-candidate", self.term);
        ctx.mark("pre-vote started");
        self.reset_deadline(ctx);
        self.canvass(self.term + 1, true, false, ctx);
        let me = self.me;
        self.count_vote(me, ctx);
    }

    /// Starts an election: increments the term and requests votes.
    pub(super) fn stand(&mut self, transfer: bool, ctx: &mut Ctx<'_>) {
        assert_ne!(self.role, Role::Leader);
        self.enter(self.term + 1, Some(self.me));
        self.role = Role::Candidate;
        self.votes.clear();
        ctx.status("candidate", self.term);
        ctx.mark("election started");
        self.storage.promise(self.term, self.vote, ctx);
        self.reset_deadline(ctx);
        self.canvass(self.term, false, transfer, ctx);
        let own = Deferred::OwnVote(self.term);
        self.defer(own, ctx);
    }

    fn canvass(&mut self, term: Term, pre: bool, transfer: bool, ctx: &mut Ctx<'_>) {
        let (me, last, membership) = (self.me, self.log.last(), self.membership().clone());
        // Wait until the log is durable. Otherwise a crash could shorten the log that the votes were granted for.
        let durable = self.storage.durable_index(last.index) >= last.index;
        let at_once = pre || (self.shared.raft.parallel_vote && durable);
        for peer in membership.all_voters().filter(|peer| *peer != me) {
            let (last_index, last_term) = (last.index, last.term);
            let message = Message::Vote { term, last_index, last_term, pre, transfer };
            if at_once {
                ctx.send(peer, message)
            } else {
                self.defer(Deferred::Send(peer, Box::new(message)), ctx)
            }
        }
    }

    /// Returns whether a candidate's log is at least as up to date as the local log (§5.4.1).
    fn is_up_to_date(&self, theirs: (Term, Index)) -> bool {
        let last = self.log.last();
        theirs >= (last.term, last.index) || self.shared.raft.bug == Some(Bug::IgnoresLogs)
    }

    /// Returns whether this server is the leader or heard from a leader within the minimum election timeout.
    fn is_loyal(&self, now: Time) -> bool {
        let recent = self.contact.is_some_and(|contact| now.since(contact) < self.least_timeout());
        recent || self.role == Role::Leader
    }

    /// Returns whether this server may grant votes. Learners may, because the candidate can have a newer membership in
    /// which they are voters.
    fn may_vote(&self) -> bool {
        self.shared.raft.bug != Some(Bug::LearnersRefuse) || self.membership().is_voter(self.me)
    }

    /// Replies whether this server would vote for the candidate, without changing any state.
    pub(super) fn on_pre_vote(&mut self, from: Peer, term: Term, theirs: (Term, Index), ctx: &mut Ctx<'_>) {
        let willing = self.may_vote() && !self.is_loyal(ctx.now());
        let granted = term > self.term && self.is_up_to_date(theirs) && willing;
        let term = if granted { term } else { self.term };
        ctx.send(from, Message::VoteReply { term, granted, pre: true });
    }

    pub(super) fn on_vote(
        &mut self,
        from: Peer,
        term: Term,
        theirs: (Term, Index),
        transfer: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let sticky = self.shared.raft.leader_stickiness && !transfer;
        if sticky && term > self.term && self.is_loyal(ctx.now()) {
            return ctx.mark("vote disregarded");
        }
        if term > self.term {
            self.become_follower(term, ctx);
        }
        let free = self.vote.is_none_or(|vote| vote == from);
        let granted = term == self.term && free && self.is_up_to_date(theirs) && self.may_vote();
        if granted {
            if self.vote.is_none() {
                self.vote = Some(from);
                self.storage.promise(self.term, self.vote, ctx);
            }
            self.reset_deadline(ctx);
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
                self.count_vote(from, ctx);
            }
            return;
        }
        if term > self.term {
            return self.become_follower(term, ctx);
        }
        if granted && term == self.term && self.role == Role::Candidate {
            self.count_vote(from, ctx);
        }
    }

    /// Counts a granted vote or pre-vote. On reaching a quorum, becomes leader or starts the real election.
    pub(super) fn count_vote(&mut self, from: Peer, ctx: &mut Ctx<'_>) {
        if !self.votes.contains(&from) {
            self.votes.push(from);
        }
        let votes = &self.votes;
        let quorums = self.shared.raft.quorums;
        if !self.membership().is_quorum(quorums, Purpose::Election, |peer| votes.contains(&peer)) {
            return;
        }
        match self.role {
            Role::PreCandidate => self.stand(false, ctx),
            Role::Candidate => self.lead(ctx),
            Role::Follower | Role::Leader => {}
        }
    }

    /// Takes over as leader after winning an election.
    fn lead(&mut self, ctx: &mut Ctx<'_>) {
        assert_eq!(self.role, Role::Candidate);
        assert_eq!(self.vote, Some(self.me));
        assert!(self.leading.is_none());
        let now = ctx.now();
        self.role = Role::Leader;
        self.leader = Some(self.me);
        ctx.status("leader", self.term);
        ctx.mark("leader elected");
        let silence = now.since(self.contact.unwrap_or(self.booted));
        ctx.measure("leaderless_ns", i64::try_from(silence.0).unwrap_or(i64::MAX));
        self.leading = Some(Box::new(Leading::new(self.log.last_index() + 1)));
        self.follow_membership(now);
        ctx.arm(Timer::Heartbeat, self.shared.raft.heartbeat);
        if self.shared.raft.no_op {
            self.append_own(Payload::Noop, ctx);
            self.replicate(ctx);
        } else {
            self.send_heartbeats(ctx);
        }
        self.storage.sync(ctx);
        self.advance_commit(ctx);
    }

    /// Moves to a new term and clears the state received from the previous leader.
    fn enter(&mut self, term: Term, vote: Option<Peer>) {
        assert!(term > self.term, "a server votes once in a term");
        (self.term, self.vote, self.leader) = (term, vote, None);
        self.incoming = None;
        self.agreed = false;
        self.early.clear();
    }

    /// Becomes a follower, moving to `term` if it is newer.
    pub(super) fn become_follower(&mut self, term: Term, ctx: &mut Ctx<'_>) {
        assert!(term >= self.term);
        if term > self.term {
            self.enter(term, None);
            // Replies in this term wait for a sync that covers this write, so granting a vote costs one sync instead of
            // two.
            self.storage.promise(term, None, ctx);
        }
        let led = self.role == Role::Leader;
        self.role = Role::Follower;
        ctx.status("follower", self.term);
        if led {
            self.leader = None;
            self.stop_leading(ctx);
            self.reset_deadline(ctx);
        }
    }

    /// Returns whether `from` is a valid leader for `term`. If so, follows it and resets the election timeout.
    #[inline(always)]
    pub(super) fn hears_leader(&mut self, from: Peer, term: Term, ctx: &mut Ctx<'_>) -> bool {
        if term < self.term || (term == self.term && self.role == Role::Leader) {
            return false;
        }
        if term > self.term || self.role != Role::Follower {
            self.become_follower(term, ctx);
        }
        self.leader = Some(from);
        self.contact = Some(ctx.now());
        self.reset_deadline(ctx);
        true
    }

    /// Returns whether this server is the leader of `term`. Steps down if `term` is newer.
    pub(super) fn leads_in(&mut self, term: Term, ctx: &mut Ctx<'_>) -> bool {
        if term > self.term {
            self.become_follower(term, ctx);
        }
        term == self.term && self.role == Role::Leader
    }
}
