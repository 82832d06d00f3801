//! The follower's side of log replication (§5.3). Also applies committed entries and replies to waiting clients, on
//! every server.

use std::sync::Arc;

use sim_core::{Answer, Context, Peer, Reply};

use super::config::Bug;
use super::log::entry::{Batch, Entry, Index, Payload, Term};
use super::message::{Message, Timer};
use super::node::{RaftNode, Role};
use super::storage::Deferred;
use crate::interface::facts::{Refusal, RefusalReason};

type Ctx<'a> = Context<'a, Message, Timer>;

/// Maximum number of out-of-order appends that a follower buffers.
const MAX_BUFFERED_APPENDS: usize = 64;

/// An append that arrived before its predecessors.
#[derive(Debug)]
pub(super) struct BufferedAppend {
    previous: (Index, Term),
    entries: Batch,
    commit: Index,
    round: u64,
}

impl RaftNode {
    /// Handles AppendEntries from the current leader.
    pub(super) fn on_append(
        &mut self,
        from: Peer,
        previous: (Index, Term),
        entries: Option<Batch>,
        commit: Index,
        round: u64,
        ctx: &mut Ctx<'_>,
    ) {
        assert_eq!(self.role, Role::Follower);
        let (previous_index, previous_term) = previous;
        if let Some((conflict_index, conflict_term)) = self.find_conflict(previous_index, previous_term) {
            // Buffer out-of-order entries. If the missing entries were lost, the next heartbeat detects the gap.
            if let Some(entries) = entries
                && conflict_term == 0
                && self.matched_leader
                && self.buffered_appends.len() < MAX_BUFFERED_APPENDS
            {
                return self.buffered_appends.push(BufferedAppend { previous, entries, commit, round });
            }
            let term = self.term;
            self.refusal = Some(Refusal::new(from, term, RefusalReason::Mismatch(previous_index)));
            let refusal = Message::Refused { term, previous_index, conflict_term, conflict_index, round };
            return self.defer(Deferred::Send(from, Box::new(refusal)), ctx);
        }
        let count = entries.as_ref().map_or(0, |entries| entries.len());
        if let Some(entries) = entries {
            self.append_from_leader(entries, ctx);
        } else if self.shared.raft.bug == Some(Bug::CutsOnHeartbeat) {
            self.truncate(previous_index.max(self.commit) + 1, ctx);
        }
        self.matched_leader = true;
        let matched = previous_index + count as u64;
        let term = self.term;
        self.defer(Deferred::Accept { to: from, term, matched, round }, ctx);
        // Commit only up to `matched`: later local entries may be from another leader.
        let unchecked = self.shared.raft.bug == Some(Bug::CommitsUnchecked);
        let known = commit.min(if unchecked { self.log.last_index() } else { matched });
        if known > self.commit || self.shared.raft.bug == Some(Bug::AppliesEarly) {
            self.commit = self.commit.max(known);
            self.apply(ctx);
        }
        if count == 0 {
            self.storage.mark_durable(ctx);
        }
        let last = self.log.last_index();
        if let Some(slot) = self.buffered_appends.iter().position(|early| early.previous.0 <= last) {
            let BufferedAppend { previous, entries, commit, round } = self.buffered_appends.swap_remove(slot);
            self.on_append(from, previous, Some(entries), commit, round, ctx);
        }
    }

    /// Checks the local log against the leader's previous `index` and `term`, and returns `None` if they match. If the
    /// local entry has another term, returns (first local index of that term, that term). If the log is too short,
    /// returns `(last index + 1, 0)`.
    fn find_conflict(&self, index: Index, term: Term) -> Option<(Index, Term)> {
        if index <= self.commit.min(self.log.last_index()) {
            // Committed entries always match, even if they have been compacted.
            return None;
        }
        match self.log.term(index) {
            Some(local_term) if local_term == term => None,
            _ if self.shared.raft.bug == Some(Bug::SkipsPrevious) && index <= self.log.last_index() => None,
            Some(local_term) => Some((self.log.first_of_term(local_term), local_term)),
            None => Some((self.log.last_index() + 1, 0)),
        }
    }

    /// Returns how many leading `entries` are already in the log.
    fn first_unknown(&self, entries: &[Arc<Entry>]) -> usize {
        if self.shared.raft.bug == Some(Bug::CutsAlways) {
            return entries.iter().position(|entry| entry.index > self.log.base().index).unwrap_or(0);
        }
        let known = |entry: &&Arc<Entry>| {
            entry.index <= self.log.base().index || self.log.term(entry.index) == Some(entry.term)
        };
        // Usually all entries are new, so this stops at the first.
        entries.iter().take_while(known).count()
    }

    /// Appends the leader's new entries, replacing any existing entries from the first one's index on.
    #[inline(always)]
    fn append_from_leader(&mut self, entries: Batch, ctx: &mut Ctx<'_>) {
        let known = self.first_unknown(&entries);
        let Some(first) = entries.get(known).map(|entry| entry.index) else { return };
        if first > self.log.last_index() + 1 {
            return;
        }
        if first <= self.log.last_index() {
            self.truncate(first, ctx);
        }
        let fresh = &entries[known..];
        self.storage.append(fresh.iter(), first - 1 + fresh.len() as u64, ctx);
        // A single entry moves into the log, because counting references is atomic and slow.
        match entries {
            Batch::One(entry) => self.append_to_log(entry),
            Batch::Many(entries) => {
                entries[known..].iter().for_each(|entry| self.append_to_log(entry.clone()))
            }
        }
    }

    #[inline(always)]
    fn append_to_log(&mut self, entry: Arc<Entry>) {
        if let Payload::Membership(membership) = &entry.payload {
            self.memberships.push((entry.index, membership.clone()));
        }
        self.log.append(entry);
    }

    /// Deletes the entries from index `first` on.
    fn truncate(&mut self, first: Index, ctx: &mut Ctx<'_>) {
        if first > self.log.last_index() {
            return;
        }
        ctx.mark("log truncated");
        self.truncate_log(first);
        // Other servers may still commit the truncated entries. Keep the client requests for those entries waiting
        // until their indexes are committed.
        let kept = self.pending.partition_point(|(index, ..)| *index < first);
        self.orphans.extend(self.pending.drain(kept..));
        self.orphans.make_contiguous().sort_by_key(|(index, ..)| *index);
        while self.memberships.len() > 1 && self.memberships.last().is_some_and(|(at, _)| *at >= first) {
            self.memberships.pop();
        }
    }

    /// Applies committed entries and replies to the clients waiting for them.
    #[inline(always)]
    pub(super) fn apply(&mut self, ctx: &mut Ctx<'_>) {
        let last = self.log.last_index();
        let early = self.shared.raft.bug == Some(Bug::AppliesEarly);
        let end = if early { last } else { self.commit.min(last) };
        if self.pending.is_empty() && self.orphans.is_empty() {
            // No client is waiting, so defer applying the entries until the state is read.
            self.applied = self.applied.max(end);
        } else {
            self.apply_and_reply(end, ctx);
        }
        self.serve_reads(ctx);
        if self.shared.raft.snapshots.is_some() {
            self.compact_if_due(ctx);
        }
    }

    #[inline(never)]
    fn apply_and_reply(&mut self, end: Index, ctx: &mut Ctx<'_>) {
        while self.applied < end {
            let Some(entry) = self.log.get(self.applied + 1) else { break };
            self.applied += 1;
            let (at, term) = (self.applied, entry.term);
            let has_waiter =
                !self.orphans.is_empty() || self.pending.front().is_some_and(|(index, ..)| *index <= at);
            let answer = if has_waiter { self.state.apply_with_result(&self.log, at) } else { None };
            if !self.orphans.is_empty() {
                self.resolve_orphans((at, term), answer.as_ref(), ctx);
            }
            while let Some(&(index, _, id)) = self.pending.front()
                && index <= at
            {
                self.pending.pop_front();
                if let Some(answer) = answer.as_ref().filter(|_| index == at) {
                    ctx.reply(id, Reply::Done(answer.clone()));
                }
            }
        }
    }

    /// Resolves client requests whose entries were truncated, once their index commits. If a different entry committed
    /// there, redirects the client.
    fn resolve_orphans(
        &mut self,
        (committed, in_term): (Index, Term),
        answer: Option<&Answer>,
        ctx: &mut Ctx<'_>,
    ) {
        let elsewhere = self.leader.filter(|leader| *leader != ctx.me());
        while let Some((index, term, id)) = self.orphans.pop_front_if(|(index, ..)| *index <= committed) {
            if index == committed {
                match answer {
                    _ if term != in_term => ctx.reply(id, Reply::Redirect(elsewhere)),
                    Some(answer) => ctx.reply(id, Reply::Done(answer.clone())),
                    None => {}
                }
            }
        }
    }
}
