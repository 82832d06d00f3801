//! The primary: it writes entries to disk, sends them to replicas, and answers clients once enough replicas have confirmed.
//!
//! A new primary opens its epoch with an entry of its own, and serves clients once that is confirmed like any write. Until
//! then, a write that it took over may still be replaced by what another database has (compare Raft §5.4.2).

use std::collections::VecDeque;
use std::sync::Arc;

use sim_core::history::Answer;
use sim_core::lists::CollectVec as _;
use sim_core::node::{Reply, RequestId};
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;
use sim_core::time::{Span, Time};

use super::config::{Commit, Fencing, Reads, WaitPoint};
use super::database::{Ctx, Database, told};
use super::message::{Message, Timer};
use crate::kit::Command;
use crate::kit::replicated_log::{Entry, Position};

/// Time after which the primary repeats what a replica has not confirmed.
const RESEND: Span = Span::secs(1);

/// Most entries of a message.
const BATCH: usize = 256;

/// What a database knows as the primary.
#[derive(Debug)]
pub(super) struct Leading {
    /// Index of the entry that opened its epoch.
    opening: u64,
    /// Number of entries that clients can rely on.
    pub(super) settled: u64,
    pub(super) followers: SortedMap<Peer, Follower>,
    /// Entries that are not settled, in order.
    waiting: VecDeque<Waiting>,
    /// It no longer waits for replicas, since they did not confirm in time.
    pub(super) alone: bool,
    /// It hands over, and takes no more requests.
    is_closing: bool,
}

/// What the primary knows of a replica.
#[derive(Debug)]
pub(super) struct Follower {
    /// Number of entries that were sent to it.
    sent: u64,
    /// Number of entries that it has confirmed.
    pub(super) confirmed: u64,
    /// It has answered since the last time that the primary looked.
    answers: bool,
    /// It does not answer, so only the next entries are sent to it, again and again.
    is_silent: bool,
    /// When it answered last.
    heard: Time,
}

#[derive(Debug)]
struct Waiting {
    index: u64,
    since: Time,
    /// The client's request; nothing for the entry that opens an epoch.
    id: Option<RequestId>,
    /// The reply, once the write is applied.
    answer: Option<Answer>,
}

impl Leading {
    /// Whether it serves clients.
    pub(super) fn is_open(&self) -> bool {
        self.settled >= self.opening && !self.is_closing
    }
}

impl Database {
    /// The lease is this node's: it is the primary.
    pub(super) fn promote(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.leading.is_none());
        self.epoch = self.claim.token();
        ctx.mark("promoted");
        ctx.status("primary", self.epoch);
        self.apply(self.log.end());
        (self.primary, self.race, self.matched) = (Some(self.me), None, None);
        self.early.clear();
        let sent = self.log.end();
        let heard = ctx.now();
        let follower = |peer| (peer, Follower { sent, confirmed: 0, answers: true, is_silent: false, heard });
        self.leading = Some(Leading {
            opening: sent + 1,
            settled: 0,
            followers: self.others().map(follower).collect(),
            waiting: VecDeque::new(),
            alone: false,
            is_closing: false,
        });
        ctx.arm(Timer::Resend, RESEND);
        let at = self.shared.settings.switchover.map(|at| Time::ZERO + at);
        if let Some(at) = at.filter(|at| *at > ctx.now()) {
            ctx.arm(Timer::Switchover, at.since(ctx.now()));
        }
        self.write(None, ctx);
    }

    /// This node is the primary no more.
    pub(super) fn demote(&mut self, ctx: &mut Ctx<'_>) {
        let Some(leading) = self.leading.take() else { return };
        ctx.mark("demoted");
        ctx.status("replica", self.epoch);
        for id in leading.waiting.into_iter().filter_map(|waiting| waiting.id) {
            // The write is in the log, and may yet reach the next primary.
            ctx.reply(id, Reply::Reset);
        }
        self.primary = None;
        self.claim.watch(ctx);
        self.replay(ctx);
    }

    /// A planned switchover begins: clients are sent away, and what they have asked for is finished. If no replica has the
    /// whole log after `loop_wait`, the primary serves clients again.
    pub(super) fn switch(&mut self, ctx: &mut Ctx<'_>) {
        let Some(leading) = &mut self.leading else { return };
        leading.is_closing = !leading.is_closing;
        if leading.is_closing {
            ctx.arm(Timer::Switchover, self.shared.settings.loop_wait);
            self.hand_over(ctx);
        }
    }

    /// Gives the lock back once a replica has the whole log.
    fn hand_over(&mut self, ctx: &mut Ctx<'_>) {
        let end = self.log.end();
        let is_ready = |leading: &Leading| {
            let has_all = leading.followers.values().any(|follower| follower.confirmed >= end);
            leading.is_closing && leading.waiting.is_empty() && has_all
        };
        if self.leading.as_ref().is_some_and(is_ready) {
            ctx.mark("handed over");
            self.handed_over = Some(self.epoch);
            self.claim.release(ctx);
            self.demote(ctx);
        }
    }

    /// Writes an entry: a client's write, or the opening of an epoch.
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
        leading.waiting.push_back(Waiting { index, since: ctx.now(), id, answer: None });
    }

    /// Sends replicas what is durable here and has not been sent to them.
    pub(super) fn stream(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.durable <= self.log.end());
        let Some(leading) = &mut self.leading else { return };
        for (peer, follower) in leading.followers.iter_mut().filter(|(_, follower)| !follower.is_silent) {
            while follower.sent < self.durable {
                let after = self.log.position(follower.sent).unwrap_or_default();
                let most = BATCH.min((self.durable - follower.sent) as usize);
                let entries = self.log.behind(follower.sent, most);
                follower.sent += entries.len() as u64;
                ctx.send(*peer, Message::Append { epoch: self.epoch, after, entries });
            }
        }
    }

    /// Repeats the next entries for replicas that have not answered for a while.
    pub(super) fn resend(&mut self, ctx: &mut Ctx<'_>) {
        let Some(leading) = &mut self.leading else { return };
        ctx.arm(Timer::Resend, RESEND);
        let asks = matches!(self.shared.settings.fencing, Fencing::Replicas { .. });
        for (peer, follower) in &mut leading.followers {
            if follower.confirmed < self.durable && !follower.answers {
                follower.is_silent = true;
                let from = if follower.confirmed > 0 { follower.confirmed } else { leading.opening - 1 };
                let after = self.log.position(from).unwrap_or_default();
                let entries = self.log.behind(from, BATCH.min((self.durable.saturating_sub(from)) as usize));
                ctx.send(*peer, Message::Append { epoch: self.epoch, after, entries });
            } else if asks {
                // It confirms again what it has.
                let (after, entries) =
                    (self.log.position(follower.confirmed).unwrap_or_default(), Vec::new());
                ctx.send(*peer, Message::Append { epoch: self.epoch, after, entries });
            }
            follower.answers = false;
        }
    }

    /// Whether replicas are there as far as the settings ask for them before each write.
    pub(super) fn has_replicas(&self, now: Time) -> bool {
        let (Fencing::Replicas { least, lag }, Some(leading)) = (self.shared.settings.fencing, &self.leading)
        else {
            return true;
        };
        let there = leading.followers.values().filter(|follower| now.since(follower.heard) <= lag);
        there.count() as u32 >= least
    }

    /// A replica has the log up to an index.
    pub(super) fn on_confirm(&mut self, from: Peer, index: u64, ctx: &mut Ctx<'_>) {
        let Some(follower) = self.leading.as_mut().and_then(|leading| leading.followers.get_mut(&from))
        else {
            return;
        };
        follower.confirmed = follower.confirmed.max(index);
        (follower.answers, follower.heard) = (true, ctx.now());
        if std::mem::take(&mut follower.is_silent) {
            follower.sent = follower.confirmed;
        }
        self.stream(ctx);
        self.settle(ctx);
    }

    /// A replica asks for the log: it gets everything behind what both have, or an empty message if that is all.
    pub(super) fn on_missing(&mut self, from: Peer, history: &[Position], ctx: &mut Ctx<'_>) {
        let after = self.log.fork(history);
        let Some(follower) = self.leading.as_mut().and_then(|leading| leading.followers.get_mut(&from))
        else {
            return;
        };
        follower.sent = after.index;
        (follower.answers, follower.is_silent) = (true, false);
        if after.index >= self.durable {
            ctx.send(from, Message::Append { epoch: self.epoch, after, entries: Vec::new() });
        }
        self.stream(ctx);
    }

    /// The oldest write may have waited for replicas for too long.
    pub(super) fn on_patience(&mut self, ctx: &mut Ctx<'_>) {
        let Commit::SemiSynchronous { timeout, .. } = self.shared.settings.commit else { return };
        let Some(leading) = &mut self.leading else { return };
        let Some(oldest) = leading.waiting.front() else { return };
        let waited = ctx.now().since(oldest.since);
        if waited < timeout {
            return ctx.arm(Timer::Alone, Span(timeout.0 - waited.0));
        }
        if !std::mem::replace(&mut leading.alone, true) {
            ctx.mark("gave up waiting for replicas");
        }
        self.settle(ctx);
    }

    /// Applies and answers what enough replicas have confirmed.
    pub(super) fn settle(&mut self, ctx: &mut Ctx<'_>) {
        let settings = &self.shared.settings;
        let Some(leading) = &mut self.leading else { return };
        let mut reached: Vec<u64> =
            leading.followers.values().map(|follower| follower.confirmed).collect_vec();
        reached.sort_unstable();
        reached.reverse();
        let wanted = settings.commit.replicas() as usize;
        let reached = if wanted == 0 { self.durable } else { reached[wanted - 1].min(self.durable) };
        if leading.alone && reached == self.durable {
            leading.alone = false;
            ctx.mark("waits for replicas again");
        }
        let settled = if leading.alone { self.durable } else { reached };
        if settled < leading.opening {
            return;
        }
        leading.settled = leading.settled.max(settled);
        let after_commit =
            matches!(settings.commit, Commit::SemiSynchronous { wait_point: WaitPoint::AfterCommit, .. });
        let visible = if after_commit { self.durable } else { leading.settled };
        for waiting in leading.waiting.iter_mut().take_while(|own| own.index <= visible) {
            if waiting.index <= self.applied {
                continue;
            }
            let command = self.log.get(waiting.index).and_then(|entry| entry.command.as_ref());
            waiting.answer = command.and_then(|command| self.machine.apply(command, true));
            self.applied = waiting.index;
        }
        let by_position = settings.reads == Reads::ByPosition;
        while let Some(waiting) = leading.waiting.pop_front_if(|own| own.index <= leading.settled) {
            if let (Some(id), Some(answer)) = (waiting.id, waiting.answer) {
                let at = Position { epoch: self.epoch, index: waiting.index };
                ctx.reply(id, told(by_position, answer, at));
            }
        }
        self.answer_readers(ctx);
        self.hand_over(ctx);
    }
}
