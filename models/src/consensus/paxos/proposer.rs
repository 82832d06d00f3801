//! The Paxos proposer. It becomes leader by running phase 1 for all instances at once, then runs phase 2 for each
//! command (§3).

use std::collections::BTreeMap;

use sim_core::{Peer, SimDuration};

use super::config::{Bug, Proposers, Reads};
use super::message::{Ballot, Instance, Message, Timer, Value, Vote};
use super::read::PendingRead;
use super::server::{Ctx, Server};
use crate::kit::Voters;

/// Maximum number of values that a leader retransmits at a time.
const MAX_BATCH: usize = 256;

/// A server's state as a proposer.
#[derive(Debug)]
pub(super) enum Role {
    /// Not proposing.
    Follower,
    /// Running phase 1.
    Candidate(Campaign),
    /// Phase 1 is complete, so the server may propose values.
    Leader(LeaderState),
}

/// A candidate's state during phase 1.
#[derive(Debug)]
pub(super) struct Campaign {
    ballot: Ballot,
    first: Instance,
    pub(super) promised: Voters,
    /// For each instance, the accepted proposal with the highest ballot reported so far.
    pub(super) votes: BTreeMap<Instance, Vote>,
}

/// A leader's state during phase 2.
#[derive(Debug)]
pub(super) struct LeaderState {
    pub(super) ballot: Ballot,
    /// The next instance without a proposal.
    next: Instance,
    /// The value of `next` at the previous heartbeat. Proposals before it are due for retransmission.
    prev_next: Instance,
    /// The last instance that may have been chosen in a lower ballot.
    pub(super) adopted: Instance,
    /// Proposals that are not yet known to be chosen.
    pub(super) proposals: BTreeMap<Instance, Proposal>,
    pub(super) reads: Vec<PendingRead>,
    pub(super) latest_read: u64,
    /// The completed phase 1. Only the player reads it.
    pub(super) campaign: Campaign,
}

/// A proposed value and the acceptors that have accepted it.
#[derive(Debug)]
pub(super) struct Proposal {
    pub(super) value: Value,
    accepted: Voters,
}

impl Role {
    /// Returns the ballot of a candidate or leader, or `None` for a follower.
    pub(super) fn ballot(&self) -> Option<Ballot> {
        match self {
            Role::Follower => None,
            Role::Candidate(campaign) => Some(campaign.ballot),
            Role::Leader(leading) => Some(leading.ballot),
        }
    }

    pub(super) fn name(&self) -> &'static str {
        match self {
            Role::Follower => "acceptor",
            Role::Candidate(_) => "candidate",
            Role::Leader(_) => "leader",
        }
    }
}

impl Server {
    /// Returns whether any client is waiting for a command that this server must propose or has proposed.
    pub(super) fn has_work(&self) -> bool {
        !self.queue.is_empty() || !self.proposed.is_empty()
    }

    /// Resets the election timer if the settings use a single leader.
    pub(super) fn await_leader(&mut self, ctx: &mut Ctx<'_>) {
        if self.shared.settings.proposers == Proposers::Leader {
            self.reset_election_timer(ctx);
        }
    }

    /// Arms the election timer with a random timeout.
    fn reset_election_timer(&mut self, ctx: &mut Ctx<'_>) {
        let timeout = self.shared.settings.election_timeout.sample(ctx.rng());
        let timeout = if ctx.unusual("early election") { timeout.times(0.1) } else { timeout };
        self.campaign_after(timeout, ctx);
    }

    fn campaign_after(&mut self, wait: SimDuration, ctx: &mut Ctx<'_>) {
        self.election_deadline = Some(ctx.now() + wait);
        ctx.arm(Timer::Stand, wait);
    }

    /// Handles a message from a proposer with `ballot`: steps down if necessary and resets the election timer.
    pub(super) fn follow(&mut self, from: Peer, ballot: Ballot, ctx: &mut Ctx<'_>) {
        self.observe_ballot(ballot, ctx);
        if from != self.me {
            self.await_leader(ctx);
        }
    }

    /// Notes that `ballot` was seen in a message. Steps down if it is higher than the ballot of this candidate or
    /// leader (§2.2).
    pub(super) fn observe_ballot(&mut self, ballot: Ballot, ctx: &mut Ctx<'_>) {
        self.highest_seen = self.highest_seen.max(ballot);
        if self.role.ballot().is_none_or(|current| current >= ballot) {
            return;
        }
        ctx.mark("outbid");
        ctx.status("acceptor", ballot);
        ctx.disarm(Timer::Heartbeat);
        if let Role::Leader(leading) = std::mem::replace(&mut self.role, Role::Follower) {
            leading.reads.into_iter().for_each(|reading| self.submit(reading.request, ctx));
        }
        self.await_leader(ctx);
        if self.shared.settings.proposers == Proposers::Any && self.has_work() {
            self.is_backing_off = true;
            let pause = self.shared.settings.backoff.sample(ctx.rng());
            self.campaign_after(pause, ctx);
        }
    }

    /// Starts phase 1a with a new ballot, for all instances not known to be chosen.
    pub(super) fn campaign(&mut self, ctx: &mut Ctx<'_>) {
        let count = u64::from(self.shared.count);
        let ballot = (self.highest_seen / count + 1) * count + self.me.index() as u64;
        assert!(ballot > self.promised);
        let first = self.chosen + 1;
        let votes = self.votes.iter_from(first).map(|(instance, vote)| (instance, vote.clone())).collect();
        self.role = Role::Candidate(Campaign { ballot, first, promised: Voters::default(), votes });
        ctx.mark("election started");
        ctx.status("candidate", ballot);
        self.reset_election_timer(ctx);
        self.broadcast(Message::Prepare { ballot, first }, ctx);
    }

    /// Handles an acceptor's promise, and becomes leader once a majority has promised.
    pub(super) fn on_promise(
        &mut self,
        from: Peer,
        ballot: Ballot,
        first: Instance,
        votes: Vec<(Instance, Vote)>,
        ctx: &mut Ctx<'_>,
    ) {
        let Role::Candidate(campaign) = &mut self.role else { return };
        if (ballot, first) != (campaign.ballot, campaign.first) {
            return;
        }
        campaign.promised.insert(from);
        for (instance, vote) in votes {
            if campaign.votes.get(&instance).is_none_or(|known| known.ballot < vote.ballot) {
                campaign.votes.insert(instance, vote);
            }
        }
        // Wait until this server's own promise is durable. Otherwise it could reuse the ballot after a restart.
        let (promised, has_own_promise) = (campaign.promised.len(), campaign.promised.contains(self.me));
        if has_own_promise && self.is_majority(promised) {
            self.become_leader(ctx);
        }
    }

    /// Becomes leader after phase 1. Proposes the accepted values again, and fills the gaps with no-ops.
    fn become_leader(&mut self, ctx: &mut Ctx<'_>) {
        let Role::Candidate(campaign) = std::mem::replace(&mut self.role, Role::Follower) else {
            unreachable!("only a candidate becomes leader")
        };
        assert!(self.is_majority(campaign.promised.len()));
        let Campaign { ballot, first, ref votes, .. } = campaign;
        let last = votes.last_key_value().filter(|_| self.shared.settings.bug != Some(Bug::IgnoresAccepted));
        ctx.mark("leader elected");
        ctx.status("leader", ballot);
        ctx.disarm(Timer::Stand);
        self.election_deadline = None;
        let adopted = last.map_or(first - 1, |(last, _)| *last);
        let value = |instance| votes.get(&instance).and_then(|vote| vote.value.clone());
        let values: Vec<Value> = (first..=adopted).map(value).collect();
        self.role = Role::Leader(LeaderState {
            ballot,
            next: first,
            prev_next: first,
            adopted,
            proposals: BTreeMap::new(),
            reads: Vec::new(),
            latest_read: 0,
            campaign,
        });
        self.send_heartbeat(ctx);
        self.propose(values, ctx);
        self.process_queue(ctx);
    }

    /// Handles queued client commands. A leader proposes them. A follower starts an election, unless it is backing off
    /// after being preempted.
    pub(super) fn process_queue(&mut self, ctx: &mut Ctx<'_>) {
        while let Role::Leader(leading) = &self.role
            && let Some(pending) = self.queue.pop_front()
        {
            let next = leading.next;
            if self.shared.settings.reads == Reads::ReadIndex && pending.command.operation.call.is_read_only()
            {
                self.read(pending, ctx);
            } else {
                let value = Some(pending.command.clone());
                self.proposed.insert(next, pending);
                self.propose(vec![value], ctx);
            }
        }
        if matches!(self.role, Role::Follower) && !self.queue.is_empty() && !self.is_backing_off {
            self.campaign(ctx);
        }
    }

    /// Runs phase 2a for `values` in the next free instances.
    fn propose(&mut self, values: Vec<Value>, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &mut self.role else { unreachable!("only the leader proposes") };
        if values.is_empty() {
            return;
        }
        let (ballot, first) = (leading.ballot, leading.next);
        for value in &values {
            let proposal = Proposal { value: value.clone(), accepted: Voters::default() };
            leading.proposals.insert(leading.next, proposal);
            leading.next += 1;
        }
        self.broadcast(Message::Accept { ballot, first, values, chosen: self.chosen }, ctx);
    }

    /// Handles an acceptor's phase 2b reply, and applies in order the values that a majority has accepted.
    pub(super) fn on_accepted(
        &mut self,
        from: Peer,
        ballot: Ballot,
        first: Instance,
        count: u64,
        ctx: &mut Ctx<'_>,
    ) {
        let Role::Leader(leading) = &mut self.role else { return };
        if ballot != leading.ballot {
            return;
        }
        for (_, proposal) in leading.proposals.range_mut(first..first + count) {
            proposal.accepted.insert(from);
        }
        let before = self.chosen;
        while let Role::Leader(leading) = &mut self.role
            && let Some(oldest) = leading.proposals.first_entry()
            && (*oldest.key() <= self.chosen || 2 * oldest.get().accepted.len() > self.shared.count as usize)
        {
            let (instance, proposal) = oldest.remove_entry();
            if instance > self.chosen {
                self.choose(proposal.value, ctx);
            }
        }
        if self.chosen > before {
            if self.shared.settings.broadcast_commit {
                let chosen = self.chosen;
                self.others().for_each(|peer| ctx.send(peer, Message::Chosen { ballot, chosen }));
            }
            self.complete_reads(ctx);
            self.process_queue(ctx);
        }
    }

    /// Sends the leader's heartbeat, and retransmits proposals that have been pending since the previous heartbeat.
    pub(super) fn send_heartbeat(&mut self, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &mut self.role else { return };
        ctx.arm(Timer::Heartbeat, self.shared.settings.heartbeat);
        let (ballot, chosen) = (leading.ballot, self.chosen);
        let looked = std::mem::replace(&mut leading.prev_next, leading.next);
        let oldest = leading.proposals.first_key_value().filter(|(instance, _)| **instance < looked);
        let repeated = oldest.map(|(first, oldest)| {
            let values: Vec<_> =
                leading.proposals.values().take(MAX_BATCH).map(|proposal| proposal.value.clone()).collect();
            (oldest.accepted.clone(), Message::Accept { ballot, first: *first, values, chosen })
        });
        for peer in self.others() {
            ctx.send(peer, Message::Heartbeat { ballot, chosen });
            if let Some((accepted, message)) = &repeated
                && !accepted.contains(peer)
            {
                ctx.send(peer, message.clone());
            }
        }
        self.resend_confirms(ctx);
    }
}
