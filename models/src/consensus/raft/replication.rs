//! The leader's side of log replication (§5.3): batched and pipelined appends (dissertation §10.2.1), backtracking
//! after a conflict, commitment (§5.4.2) and check quorum (dissertation §6.2).
//!
//! The leader writes entries to its disk and sends them to followers in parallel. Its own copy counts towards a quorum
//! once it is durable.

use sim_core::{Context, Peer, Reply, SimDuration, Time};

use super::config::Bug;
use super::log::entry::{Entry, Index, Payload};
use super::membership::catch_up::CatchUp;
use super::membership::{Membership, QuorumKind};
use super::message::{Message, Timer};
use super::node::{RaftNode, Role};
use super::progress::{LeaderState, Progress, Replication, batch};

type Ctx<'a> = Context<'a, Message, Timer>;

impl RaftNode {
    /// Updates the set of tracked followers to the latest membership, keeping the progress of those that remain.
    pub(super) fn update_followers(&mut self, now: Time) {
        let (membership, last) = (self.membership().clone(), self.log.last_index());
        let Some(leading) = self.leading.as_mut() else { return };
        leading.progress.retain(|progress| membership.everyone().any(|peer| peer == progress.peer));
        for peer in membership.everyone().filter(|peer| *peer != self.me) {
            if !leading.progress.iter().any(|progress| progress.peer == peer) {
                leading.progress.push(Progress::unknown(peer, last, now));
            }
        }
        for progress in &mut leading.progress {
            let learns = !membership.is_voter(progress.peer);
            progress.catch_up = learns.then(|| progress.catch_up.unwrap_or(CatchUp::new(last, now)));
        }
        leading.rebuild_slots();
        leading.recount(self.commit);
    }

    pub(super) fn progress_of(&mut self, peer: Peer) -> Option<(usize, &mut Progress)> {
        self.leading.as_mut()?.progress_of_mut(peer)
    }

    /// Appends a new entry of the current term to the leader's log and disk. Returns its index.
    #[inline(always)]
    pub(super) fn append_entry(&mut self, payload: Payload, ctx: &mut Ctx<'_>) -> Index {
        assert_eq!(self.role, Role::Leader);
        let index = self.log.last_index() + 1;
        if let Payload::Membership(membership) = &payload {
            self.memberships.push((index, membership.clone()));
        }
        let entry = Entry::shared(index, self.term, payload);
        self.storage.append(std::iter::once(&entry), index, ctx);
        self.log.append(entry);
        if self.shared.raft.bug == Some(Bug::AppliesEarly) {
            self.apply(ctx);
        }
        index
    }

    /// Syncs newly appended entries and sends them to the followers, immediately or when the batch window ends.
    #[inline(always)]
    pub(super) fn sync_and_replicate(&mut self, ctx: &mut Ctx<'_>) {
        let gather = self.shared.raft.batch_window;
        self.storage.sync(ctx);
        if gather == SimDuration::ZERO {
            self.broadcast_append(ctx);
        } else if let Some(leading) = self.leading.as_mut().filter(|leading| !leading.batching) {
            leading.batching = true;
            ctx.arm(Timer::Gather, gather);
        }
        if self.storage.skips_sync_wait() {
            self.advance_commit(ctx);
        }
    }

    /// Sends every follower the entries that it is missing.
    #[inline(always)]
    pub(super) fn broadcast_append(&mut self, ctx: &mut Ctx<'_>) {
        let count = self.leading.as_ref().map_or(0, |leading| leading.progress.len());
        for slot in 0..count {
            self.maybe_send_append(slot, ctx);
        }
    }

    /// Sends one follower its missing entries, if any, up to the in-flight limit.
    #[inline(always)]
    pub(super) fn maybe_send_append(&mut self, slot: usize, ctx: &mut Ctx<'_>) {
        let next = self
            .leading
            .as_ref()
            .and_then(|leading| leading.progress.get(slot))
            .map(|progress| progress.next);
        if next.is_some_and(|next| next <= self.log.last_index()) {
            self.send_appends(slot, ctx);
        }
    }

    /// Sends batches to a follower until it has been sent the whole log or replication pauses.
    #[inline(never)]
    fn send_appends(&mut self, slot: usize, ctx: &mut Ctx<'_>) {
        let (last, term, commit) = (self.log.last_index(), self.term, self.commit);
        let (max_entries, in_flight_max) =
            (self.shared.raft.batch_entries_max, self.shared.raft.in_flight_max as usize);
        let Some(leading) = self.leading.as_mut() else { return };
        let round = leading.rounds.latest();
        let LeaderState { progress, batch: latest, .. } = leading.as_mut();
        let progress = &mut progress[slot];
        while progress.next <= last {
            let is_paused = match progress.state {
                Replication::Probe { is_paused } => is_paused,
                Replication::Replicate => progress.in_flight.len() >= in_flight_max,
                Replication::Snapshot(_) => true,
            };
            if is_paused {
                return;
            }
            let previous_index = progress.next - 1;
            let Some(previous_term) = self.log.term(previous_index) else {
                return self.start_snapshot(slot, ctx);
            };
            let max_entries = if ctx.unusual("small batch") { 1 } else { max_entries };
            let Some(batch) = batch(latest, &self.log, progress.next, max_entries) else { return };
            let end = previous_index + batch.len() as u64;
            let entries = Some(batch);
            let append = Message::Append { term, previous_index, previous_term, commit, round, entries };
            ctx.send(progress.peer, append);
            if let Replication::Probe { is_paused } = &mut progress.state {
                *is_paused = true;
                return;
            }
            progress.in_flight.push_back(end);
            progress.next = end + 1;
        }
    }

    pub(super) fn on_heartbeat_timer(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        if self.leading.is_none() {
            return;
        }
        if self.shared.raft.check_quorum && !self.quorum_active(now) {
            ctx.mark("quorum lost");
            return self.become_follower(self.term, ctx);
        }
        if self.shared.raft.bug == Some(Bug::LeaderDrops) {
            self.truncate_log(self.commit + 1);
        }
        ctx.arm(Timer::Heartbeat, self.shared.raft.heartbeat);
        self.renew_lease(now);
        self.send_heartbeats(ctx);
        // A leader that is a quorum by itself may get no replies, so check here whether the heartbeat round for reads
        // is complete.
        self.check_rounds(ctx);
        self.check_transfer(ctx);
        self.run_admin_commands(ctx);
        self.yield_to_priority(ctx);
        self.storage.mark_durable(ctx);
    }

    /// Returns whether a quorum has responded within the last election timeout.
    fn quorum_active(&self, now: Time) -> bool {
        let (timeout, quorums) = (self.mean_election_timeout(), self.shared.raft.quorums);
        let Some(leading) = self.leading.as_ref() else { return false };
        let is_active = |peer: Peer| {
            let progress = leading.progress_of(peer);
            peer == self.me || progress.is_some_and(|progress| now.since(progress.last_heard) <= timeout)
        };
        self.membership().is_quorum(quorums, QuorumKind::Commit, is_active)
    }

    /// Sends each follower an empty append, which carries the commit index and checks that the follower has all entries
    /// sent so far.
    pub(super) fn send_heartbeats(&mut self, ctx: &mut Ctx<'_>) {
        let count = self.leading.as_ref().map_or(0, |leading| leading.progress.len());
        for slot in 0..count {
            let Some(leading) = self.leading.as_mut() else { return };
            let round = leading.rounds.latest();
            let progress = &mut leading.progress[slot];
            // Assume that a probe unanswered since the last heartbeat was lost.
            if let Replication::Probe { is_paused } = &mut progress.state {
                *is_paused = false;
            }
            let previous = progress.next - 1;
            let known = if progress.sending().is_some() { None } else { self.log.term(previous) };
            let (previous_index, previous_term) = known.map_or((0, 0), |term| (previous, term));
            let (term, commit, entries) = (self.term, self.commit, None);
            let peer = progress.peer;
            ctx.send(peer, Message::Append { term, previous_index, previous_term, commit, round, entries });
            if progress.sending().is_some() {
                self.resend_chunk(slot, ctx);
            } else if known.is_none() {
                self.start_snapshot(slot, ctx);
            }
        }
    }

    /// Handles a successful append reply: the follower's log matches up to `matched`.
    #[inline(always)]
    pub(super) fn on_accepted(&mut self, from: Peer, matched: Index, round: u64, ctx: &mut Ctx<'_>) {
        assert_eq!(self.role, Role::Leader);
        let now = ctx.now();
        let Some((slot, progress)) = self.progress_of(from) else { return };
        progress.last_heard = now;
        progress.round = progress.round.max(round);
        // A heartbeat sent during a snapshot transfer checks no log position, so ignore `matched`.
        if progress.sending().is_none() {
            self.update_match(slot, matched, ctx);
        }
        self.check_rounds(ctx);
    }

    /// Advances a follower's match index, sends it more entries, and tries to commit.
    #[inline(always)]
    pub(super) fn update_match(&mut self, slot: usize, matched: Index, ctx: &mut Ctx<'_>) {
        let (now, last) = (ctx.now(), self.log.last_index());
        let Some(leading) = self.leading.as_mut() else { return };
        let progress = &mut leading.progress[slot];
        let (before, further) = (progress.matched, matched > progress.matched);
        progress.matched = before.max(matched);
        if let Replication::Probe { .. } = progress.state {
            progress.state = Replication::Replicate;
            progress.in_flight.clear();
            progress.next = progress.matched + 1;
        } else {
            progress.next = progress.next.max(matched + 1);
            while progress.in_flight.front().is_some_and(|end| *end <= matched) {
                progress.in_flight.pop_front();
            }
        }
        if let Some(chase) = &mut progress.catch_up {
            chase.on_matched(progress.matched, last, now, self.shared.raft.mean_election_timeout());
        }
        let useful = further && progress.matched > self.commit;
        if useful && before <= self.commit {
            leading.ahead_of_commit += 1;
        }
        self.maybe_send_append(slot, ctx);
        if useful {
            self.advance_commit(ctx);
        }
        if further {
            self.check_transfer(ctx);
        }
    }

    /// Handles a rejected append by moving the follower's next index back. `conflict` is (first index of the
    /// conflicting term in the follower's log, that term); see the end of §5.3.
    pub(super) fn on_refused(
        &mut self,
        from: Peer,
        previous: Index,
        conflict: (Index, u64),
        round: u64,
        ctx: &mut Ctx<'_>,
    ) {
        assert_eq!(self.role, Role::Leader);
        let now = ctx.now();
        let Some((slot, progress)) = self.progress_of(from) else { return };
        progress.last_heard = now;
        progress.round = progress.round.max(round);
        let expected = matches!(progress.state, Replication::Replicate) || progress.next == previous + 1;
        let forgot = previous <= progress.matched && conflict.1 == 0 && conflict.0 <= progress.matched;
        if forgot {
            // The follower's log is shorter than what it acknowledged, so it lost its disk.
            progress.matched = 0;
        }
        let stale = previous <= progress.matched || !expected || progress.sending().is_some();
        if let Some(leading) = self.leading.as_mut().filter(|_| forgot) {
            leading.recount(self.commit);
        }
        if !stale {
            let (first, term) = conflict;
            // If the leader also has the conflicting term, the logs may match up to the leader's last entry of that
            // term.
            let end_of_term = self.log.first_of_term(term + 1);
            let has_term = term > 0 && self.log.term(end_of_term - 1) == Some(term);
            let next = if has_term { end_of_term } else { first };
            if let Some((_, progress)) = self.progress_of(from) {
                progress.next = next.min(previous).max(progress.matched + 1);
                progress.state = Replication::Probe { is_paused: false };
                progress.in_flight.clear();
            }
            self.maybe_send_append(slot, ctx);
        }
        self.check_rounds(ctx);
    }

    /// Commits the entries stored by a quorum, provided the last of those entries is from the current term (§5.4.2).
    #[inline(always)]
    pub(super) fn advance_commit(&mut self, ctx: &mut Ctx<'_>) {
        let Some(leading) = self.leading.as_ref() else { return };
        // Fast path: usually too few followers are past the commit index to form a quorum.
        let quorums = self.shared.raft.quorums;
        debug_assert_eq!(leading.ahead_of_commit, leading.count_ahead(self.commit));
        let quorum_size =
            Membership::quorum_size(self.membership().voters.len(), quorums, QuorumKind::Commit);
        if leading.ahead_of_commit + 1 >= quorum_size {
            self.advance_to_quorum(ctx);
        }
    }

    /// Finds the highest index that a quorum has stored. If the entry there is from the current term, commits and
    /// applies the log up to that index.
    #[inline(never)]
    fn advance_to_quorum(&mut self, ctx: &mut Ctx<'_>) {
        let Some(leading) = self.leading.as_ref() else { return };
        let quorums = self.shared.raft.quorums;
        let mut scratch = std::mem::take(&mut self.scratch);
        let (me, durable) = (self.me, self.storage.durable_index(self.log.last_index()));
        let match_index = |peer: Peer| {
            let progress = leading.progress_of(peer);
            if peer == me { durable } else { progress.map_or(0, |progress| progress.matched) }
        };
        let reached = self.membership().quorum_index(quorums, &mut scratch, match_index);
        self.scratch = scratch;
        let any_term = self.shared.raft.bug == Some(Bug::CommitsOldTerms);
        if reached > self.commit && (any_term || self.log.term(reached) == Some(self.term)) {
            self.commit = reached;
            if let Some(leading) = self.leading.as_mut() {
                leading.recount(reached);
            }
            self.apply(ctx);
            self.after_commit(ctx);
        }
    }

    /// Drops the leader state, stops the leader's timers and redirects pending reads.
    pub(super) fn stop_leading(&mut self, ctx: &mut Ctx<'_>) {
        assert_ne!(self.role, Role::Leader);
        ctx.mark("stepped down");
        ctx.disarm(Timer::Heartbeat);
        ctx.disarm(Timer::Gather);
        if let Some(leading) = self.leading.take() {
            for id in leading.rounds.waiting() {
                ctx.reply(id, Reply::Redirect(None));
            }
        }
    }
}
