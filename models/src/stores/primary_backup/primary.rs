//! The primary role: writes entries to disk, streams them to replicas, and replies to clients once enough replicas have
//! confirmed.
//!
//! A new primary starts its epoch with an empty entry and serves clients only after that entry is confirmed. Until
//! then, an inherited write may still be overwritten by another database's log (compare Raft §5.4.2).

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use sim_core::{Answer, Peer, Reply, RequestId, SimDuration, Time};

use super::config::{Commit, Fencing, Reads, WaitPoint};
use super::database::{Ctx, Database, make_reply};
use super::message::{Message, Timer};
use crate::kit::Command;
use crate::kit::replicated_log::{Entry, Position, reached_by};

/// Interval at which the primary resends unconfirmed entries.
const RESEND_INTERVAL: SimDuration = SimDuration::secs(1);

/// Maximum number of entries per message.
const MAX_BATCH: usize = 256;

/// State that a database has only while it is the primary.
#[derive(Debug)]
pub(super) struct PrimaryState {
    /// Index of the first entry of this primary's epoch.
    epoch_start: u64,
    /// Commit index: entries up to here may be acknowledged to clients.
    pub(super) committed: u64,
    pub(super) followers: BTreeMap<Peer, Follower>,
    /// Uncommitted entries, in log order.
    waiting: VecDeque<PendingWrite>,
    /// Whether the primary has fallen back to asynchronous replication after the semi-synchronous timeout.
    pub(super) async_fallback: bool,
    /// Whether a switchover is in progress, during which the primary accepts no requests.
    switching_over: bool,
}

/// The primary's view of one replica's progress.
#[derive(Debug)]
pub(super) struct Follower {
    /// Index of the last entry sent.
    sent: u64,
    /// Index of the last entry confirmed.
    pub(super) confirmed: u64,
    /// Whether the replica has replied since the last resend timer.
    replied: bool,
    /// Whether the replica is unresponsive. If so, streaming stops and only the next batch is resent periodically.
    is_silent: bool,
    /// Time of the replica's last confirmation.
    last_heard: Time,
}

#[derive(Debug)]
struct PendingWrite {
    index: u64,
    since: Time,
    /// The client's request; `None` for the entry that starts an epoch.
    id: Option<RequestId>,
    /// The reply, once the write is applied.
    answer: Option<Answer>,
}

impl PrimaryState {
    /// Returns whether the primary accepts requests: its first entry is committed and no switchover is in progress.
    pub(super) fn accepts_requests(&self) -> bool {
        self.committed >= self.epoch_start && !self.switching_over
    }
}

impl Database {
    /// Becomes the primary after acquiring the lease.
    pub(super) fn promote(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.leading.is_none());
        self.epoch = self.claim.token();
        ctx.mark("promoted");
        ctx.status("primary", self.epoch);
        self.apply(self.log.end());
        (self.primary, self.election, self.matched) = (Some(self.me), None, None);
        self.out_of_order.clear();
        let sent = self.log.end();
        let heard = ctx.now();
        let follower = |peer| {
            (peer, Follower { sent, confirmed: 0, replied: true, is_silent: false, last_heard: heard })
        };
        self.leading = Some(PrimaryState {
            epoch_start: sent + 1,
            committed: 0,
            followers: self.others().map(follower).collect(),
            waiting: VecDeque::new(),
            async_fallback: false,
            switching_over: false,
        });
        ctx.arm(Timer::Resend, RESEND_INTERVAL);
        let at = self.shared.settings.switchover.map(|at| Time::ZERO + at);
        if let Some(at) = at.filter(|at| *at > ctx.now()) {
            ctx.arm(Timer::Switchover, at.since(ctx.now()));
        }
        self.write(None, ctx);
    }

    /// Steps down to replica, and answers the requests that are still waiting with `Reply::Reset`.
    pub(super) fn demote(&mut self, ctx: &mut Ctx<'_>) {
        let Some(leading) = self.leading.take() else { return };
        ctx.mark("demoted");
        ctx.status("replica", self.epoch);
        for id in leading.waiting.into_iter().filter_map(|waiting| waiting.id) {
            // The outcome is unknown: the write is in the log and may still reach the next primary.
            ctx.reply(id, Reply::Reset);
        }
        self.primary = None;
        self.claim.watch(ctx);
        self.replay(ctx);
    }

    /// Starts a planned switchover, or cancels the one in progress. During a switchover, the primary accepts no new
    /// requests and finishes the pending ones. If no replica has the whole log after `loop_wait`, this timer fires
    /// again and the primary resumes service.
    pub(super) fn on_switchover_timer(&mut self, ctx: &mut Ctx<'_>) {
        let Some(leading) = &mut self.leading else { return };
        leading.switching_over = !leading.switching_over;
        if leading.switching_over {
            ctx.arm(Timer::Switchover, self.shared.settings.loop_wait);
            self.hand_over(ctx);
        }
    }

    /// Completes a switchover by releasing the lock, once no write is pending and a replica has the whole log.
    fn hand_over(&mut self, ctx: &mut Ctx<'_>) {
        let end = self.log.end();
        let is_ready = |leading: &PrimaryState| {
            let has_all = leading.followers.values().any(|follower| follower.confirmed >= end);
            leading.switching_over && leading.waiting.is_empty() && has_all
        };
        if self.leading.as_ref().is_some_and(is_ready) {
            ctx.mark("handed over");
            self.handed_over = Some(self.epoch);
            self.claim.release(ctx);
            self.demote(ctx);
        }
    }

    /// Appends a client's write or, if `write` is `None`, the entry that starts an epoch.
    pub(super) fn write(&mut self, write: Option<(RequestId, Command)>, ctx: &mut Ctx<'_>) {
        let (id, command) = write.unzip();
        self.append(Arc::new(Entry { epoch: self.epoch, command }), ctx);
        let index = self.log.end();
        self.journal.wait(index, ctx);
        let Some(leading) = &mut self.leading else { unreachable!("only the primary writes") };
        if leading.waiting.is_empty()
            && let Commit::SemiSynchronous { timeout, .. } = self.shared.settings.commit
        {
            ctx.arm(Timer::Alone, timeout);
        }
        leading.waiting.push_back(PendingWrite { index, since: ctx.now(), id, answer: None });
    }

    /// Sends each responsive replica the durable entries that it has not yet been sent.
    pub(super) fn stream(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.durable <= self.log.end());
        let Some(leading) = &mut self.leading else { return };
        for (peer, follower) in leading.followers.iter_mut().filter(|(_, follower)| !follower.is_silent) {
            while follower.sent < self.durable {
                let after = self.log.position(follower.sent).unwrap_or_default();
                let max_entries = MAX_BATCH.min((self.durable - follower.sent) as usize);
                let entries = self.log.entries_after(follower.sent, max_entries);
                follower.sent += entries.len() as u64;
                ctx.send(*peer, Message::Append { epoch: self.epoch, after, entries });
            }
        }
    }

    /// Resends the next batch to lagging replicas that have not replied since the last resend timer.
    pub(super) fn resend(&mut self, ctx: &mut Ctx<'_>) {
        let Some(leading) = &mut self.leading else { return };
        ctx.arm(Timer::Resend, RESEND_INTERVAL);
        let sends_heartbeats = matches!(self.shared.settings.fencing, Fencing::Replicas { .. });
        for (peer, follower) in &mut leading.followers {
            if follower.confirmed < self.durable && !follower.replied {
                follower.is_silent = true;
                let from = if follower.confirmed > 0 { follower.confirmed } else { leading.epoch_start - 1 };
                let after = self.log.position(from).unwrap_or_default();
                let entries =
                    self.log.entries_after(from, MAX_BATCH.min((self.durable.saturating_sub(from)) as usize));
                ctx.send(*peer, Message::Append { epoch: self.epoch, after, entries });
            } else if sends_heartbeats {
                // Send an empty append as a heartbeat, to get a fresh confirmation.
                let (after, entries) =
                    (self.log.position(follower.confirmed).unwrap_or_default(), Vec::new());
                ctx.send(*peer, Message::Append { epoch: self.epoch, after, entries });
            }
            follower.replied = false;
        }
    }

    /// Returns whether enough replicas have replied recently to satisfy `Fencing::Replicas`. Always true under other
    /// fencing modes.
    pub(super) fn has_replicas(&self, now: Time) -> bool {
        let (Fencing::Replicas { min, max_lag }, Some(leading)) =
            (self.shared.settings.fencing, &self.leading)
        else {
            return true;
        };
        let responsive =
            leading.followers.values().filter(|follower| now.since(follower.last_heard) <= max_lag);
        responsive.count() as u32 >= min
    }

    /// Handles a replica's confirmation of the log up to `index`.
    pub(super) fn on_confirm(&mut self, from: Peer, index: u64, ctx: &mut Ctx<'_>) {
        let Some(follower) = self.leading.as_mut().and_then(|leading| leading.followers.get_mut(&from))
        else {
            return;
        };
        follower.confirmed = follower.confirmed.max(index);
        (follower.replied, follower.last_heard) = (true, ctx.now());
        if std::mem::take(&mut follower.is_silent) {
            follower.sent = follower.confirmed;
        }
        self.stream(ctx);
        self.advance_commit(ctx);
    }

    /// Handles a replica's request for the log by streaming from the last shared position. Sends an empty append if the
    /// replica is up to date.
    pub(super) fn on_missing(&mut self, from: Peer, history: &[Position], ctx: &mut Ctx<'_>) {
        let after = self.log.fork_point(history);
        let Some(follower) = self.leading.as_mut().and_then(|leading| leading.followers.get_mut(&from))
        else {
            return;
        };
        follower.sent = after.index;
        (follower.replied, follower.is_silent) = (true, false);
        if after.index >= self.durable {
            ctx.send(from, Message::Append { epoch: self.epoch, after, entries: Vec::new() });
        }
        self.stream(ctx);
    }

    /// Falls back to asynchronous replication if the oldest pending write has exceeded the semi-synchronous timeout.
    pub(super) fn on_semi_sync_timeout(&mut self, ctx: &mut Ctx<'_>) {
        let Commit::SemiSynchronous { timeout, .. } = self.shared.settings.commit else { return };
        let Some(leading) = &mut self.leading else { return };
        let Some(oldest) = leading.waiting.front() else { return };
        let waited = ctx.now().since(oldest.since);
        if waited < timeout {
            return ctx.arm(Timer::Alone, SimDuration(timeout.0 - waited.0));
        }
        if !std::mem::replace(&mut leading.async_fallback, true) {
            ctx.mark("gave up waiting for replicas");
        }
        self.advance_commit(ctx);
    }

    /// Commits and applies the entries that enough replicas have confirmed, and replies to their clients.
    pub(super) fn advance_commit(&mut self, ctx: &mut Ctx<'_>) {
        let settings = &self.shared.settings;
        let Some(leading) = &mut self.leading else { return };
        let confirmed = leading.followers.values().map(|follower| follower.confirmed);
        let reached = match (&self.standbys, settings.commit.replicas() as usize) {
            (Some(named), _) => {
                let named = named.iter().filter_map(|peer| leading.followers.get(peer));
                named.fold(self.durable, |index, follower| index.min(follower.confirmed))
            }
            (None, 0) => self.durable,
            (None, wanted) => {
                reached_by(wanted, confirmed).expect("no more are wanted than exist").min(self.durable)
            }
        };
        if leading.async_fallback && reached == self.durable {
            leading.async_fallback = false;
            ctx.mark("waits for replicas again");
        }
        let settled = if leading.async_fallback { self.durable } else { reached };
        if settled < leading.epoch_start {
            return;
        }
        leading.committed = leading.committed.max(settled);
        let after_commit =
            matches!(settings.commit, Commit::SemiSynchronous { wait_point: WaitPoint::AfterCommit, .. });
        let visible = if after_commit { self.durable } else { leading.committed };
        for waiting in leading.waiting.iter_mut().take_while(|pending| pending.index <= visible) {
            if waiting.index <= self.applied {
                continue;
            }
            let command = self.log.get(waiting.index).and_then(|entry| entry.command.as_ref());
            waiting.answer = command.and_then(|command| self.machine.apply(command, true));
            self.applied = waiting.index;
        }
        let by_position = settings.reads == Reads::ByPosition;
        while let Some(waiting) = leading.waiting.pop_front_if(|pending| pending.index <= leading.committed) {
            if let (Some(id), Some(answer)) = (waiting.id, waiting.answer) {
                let at = Position { epoch: self.epoch, index: waiting.index };
                ctx.reply(id, make_reply(by_position, answer, at));
            }
        }
        self.serve_reads(ctx);
        self.hand_over(ctx);
    }
}
