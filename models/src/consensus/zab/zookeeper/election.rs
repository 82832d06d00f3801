//! Fast leader election, as in `FastLeaderElection.lookForLeader`.

use std::collections::BTreeMap;

use sim_core::{Peer, SimDuration};

use super::config::ms;
use super::message::{Message, Notification, Timer};
use super::peer::{Ctx, QuorumPeer, Stage};
use crate::consensus::zab::message::Candidate;
use crate::consensus::zab::server::Role;

/// The state of a server that is looking for a leader.
#[derive(Debug, Default)]
pub(super) struct Election {
    /// The latest vote of each server in this round, including this server's.
    votes: BTreeMap<Peer, Candidate>,
    /// The vote of each server that has left the election.
    settled: BTreeMap<Peer, Candidate>,
    /// Silence after which this server repeats its vote.
    interval: SimDuration,
    /// Whether a majority agrees with this server, which now waits `finalizeWait` for a better candidate.
    is_finalizing: bool,
}

impl QuorumPeer {
    /// Starts a new round, and votes for this server.
    pub(super) fn look_for_leader(&mut self, ctx: &mut Ctx<'_>) {
        let is_first = self.round == 0;
        let interval = ms(self.shared.settings.min_notification_interval);
        self.stage = Stage::Looking;
        self.election = Election { interval, ..Election::default() };
        self.round += 1;
        self.vote = self.server.candidacy();
        self.server.others().for_each(|peer| self.notify(peer, is_first, ctx));
        self.count_votes(ctx);
    }

    fn notify(&self, peer: Peer, is_first: bool, ctx: &mut Ctx<'_>) {
        let is_looking = self.stage == Stage::Looking;
        ctx.send(
            peer,
            Message::Vote(Notification { round: self.round, vote: self.vote, is_looking, is_first }),
        );
    }

    fn broadcast_vote(&self, ctx: &mut Ctx<'_>) {
        self.server.others().for_each(|peer| self.notify(peer, false, ctx));
    }

    /// Waits for the next notification: `finalizeWait` if a majority agrees with this server's vote.
    fn count_votes(&mut self, ctx: &mut Ctx<'_>) {
        let election = &mut self.election;
        election.votes.insert(self.server.me, self.vote);
        let agree = election.votes.values().filter(|vote| **vote == self.vote).count();
        election.is_finalizing = agree >= self.server.majority();
        let wait =
            if election.is_finalizing { ms(self.shared.settings.finalize_wait) } else { election.interval };
        // Fault injection, as in `Zab`: a better candidate may arrive after a shortened wait.
        let is_early = election.is_finalizing && ctx.unusual("early election");
        ctx.arm(Timer::Poll, if is_early { wait.times(0.1) } else { wait });
        // The player shows the embedded server's votes.
        if let Role::Looking(shown) = &mut self.server.role {
            shown.votes.clone_from(&election.votes);
        }
    }

    pub(super) fn on_notification(&mut self, from: Peer, notification: Notification, ctx: &mut Ctx<'_>) {
        let Notification { round, vote, is_looking, is_first } = notification;
        // A worse vote of the same round gets no reply. If its sender missed this server's vote, it has to wait.
        if is_looking && (self.stage != Stage::Looking || round < self.round || is_first) {
            self.notify(from, false, ctx);
        }
        if self.stage != Stage::Looking {
            return;
        }
        if self.election.is_finalizing && vote <= self.vote {
            return ctx.arm(Timer::Poll, ms(self.shared.settings.finalize_wait));
        }
        if is_looking && round > self.round {
            self.election.votes.clear();
            (self.round, self.vote) = (round, vote.max(self.server.candidacy()));
            self.broadcast_vote(ctx);
        } else if is_looking && round == self.round && vote > self.vote {
            self.vote = vote;
            self.broadcast_vote(ctx);
        }
        if round == self.round {
            self.election.votes.insert(from, vote);
        }
        if !is_looking {
            self.election.settled.insert(from, vote);
            if self.is_established(round, vote) {
                (self.round, self.vote) = (round, vote);
                return self.leave_election(ctx);
            }
        }
        if is_looking && round == self.round {
            self.count_votes(ctx);
        } else {
            self.election.is_finalizing = false;
            ctx.arm(Timer::Poll, self.election.interval);
        }
    }

    /// Returns whether a majority has chosen this leader, and the leader says that it leads (`checkLeader`).
    ///
    /// Servers may have chosen it in different rounds, so settled votes agree if their leader does. `Vote.equals` also
    /// compares the epoch, which `QuorumPeer.updateElectionVote` makes equal as soon as a follower has synchronised.
    fn is_established(&self, round: u64, vote: Candidate) -> bool {
        let Election { votes, settled, .. } = &self.election;
        let voters = votes.values().filter(|other| round == self.round && **other == vote).count();
        let members = settled.values().filter(|other| other.server == vote.server).count();
        let leads = if vote.server == self.server.me {
            round == self.round
        } else {
            settled.get(&vote.server).is_some_and(|own| own.server == vote.server)
        };
        leads && voters.max(members) >= self.server.majority()
    }

    /// Ends the election after the final wait, or else repeats the vote and doubles the interval.
    pub(super) fn on_poll(&mut self, ctx: &mut Ctx<'_>) {
        if self.election.is_finalizing {
            return self.leave_election(ctx);
        }
        let max = ms(self.shared.settings.max_notification_interval);
        self.election.interval = self.election.interval.times(2.0).min(max);
        self.broadcast_vote(ctx);
        self.count_votes(ctx);
    }

    fn leave_election(&mut self, ctx: &mut Ctx<'_>) {
        ctx.disarm(Timer::Poll);
        self.change_role(Stage::Starting, ctx);
    }
}
