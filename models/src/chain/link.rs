//! Messages between neighbours: updates go to the successor, and acknowledgements to the predecessor (§3.1).
//!
//! Each order of the chain begins with a comparison of logs. Within the chain, a server's log is the beginning of its
//! predecessor's: the Update Propagation Invariant. A server that returns after its removal may have updates that nobody else
//! has, and discards them.

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;

use super::message::{Message, Update};
use super::server::{Ctx, Server};
use crate::kit::KvStore;
use crate::kit::replicated_log::Position;

/// Most updates of a message.
const BATCH: u64 = 256;

/// What a server knows of its successor.
#[derive(Debug)]
pub(super) struct Next {
    /// Number of updates that were sent to it.
    sent: u64,
    /// Number of updates that need not be sent again.
    has: u64,
    /// The same at the latest look.
    had: u64,
    /// Number of updates that a newcomer has on disk.
    copied: u64,
    /// Number of updates that a newcomer copies before the tail stops answering.
    goal: u64,
}

impl Server {
    /// Asks the predecessor for what this server lacks.
    pub(super) fn connect(&mut self, ctx: &mut Ctx<'_>) {
        match self.order.predecessor(self.me) {
            Some(predecessor) if !self.is_connected => {
                let history = self.log.history();
                ctx.send(predecessor, Message::Connect { epoch: self.order.epoch, history });
            }
            _ => {}
        }
    }

    /// The successor says what it has.
    pub(super) fn on_connect(&mut self, from: Peer, history: &[Position], ctx: &mut Ctx<'_>) {
        if self.order.successor(self.me) != Some(from) {
            return;
        }
        let index = self.log.fork(history).index;
        ctx.send(from, Message::Connected { epoch: self.order.epoch, index });
        self.next = Some(Next { sent: index, has: index, had: index, copied: 0, goal: self.log.end() });
        self.stream(ctx);
    }

    /// The predecessor says up to where both logs are equal.
    pub(super) fn on_connected(&mut self, index: u64, ctx: &mut Ctx<'_>) {
        if std::mem::replace(&mut self.is_connected, true) {
            return;
        }
        if index < self.log.end() {
            self.rewind(index, ctx);
        }
        self.on_forward(index, Vec::new(), ctx);
    }

    /// Sends the successor what is on disk here and has not been sent to it.
    pub(super) fn stream(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.applied <= self.log.end());
        let (Some(next), Some(to)) = (&mut self.next, self.order.successor(self.me)) else { return };
        while next.sent < self.applied {
            let after = next.sent;
            let entries = self.log.behind(after, BATCH.min(self.applied - after) as usize);
            next.sent += entries.len() as u64;
            let update = |(index, entry)| Update { entry, id: self.asked.get(&index).copied() };
            let updates = (after + 1..).zip(entries).map(update).collect_vec();
            ctx.send(to, Message::Forward { epoch: self.order.epoch, after, updates });
        }
    }

    /// Updates arrive.
    pub(super) fn on_forward(&mut self, after: u64, updates: Vec<Update>, ctx: &mut Ctx<'_>) {
        let end = self.log.end();
        let is_repeated = after + updates.len() as u64 <= end;
        let early = self.early.entry(after).or_default();
        if updates.len() > early.len() {
            *early = updates;
        }
        if !self.is_connected {
            return;
        }
        while let Some(first) = self.early.first_entry().filter(|first| *first.key() <= self.log.end()) {
            let (after, updates) = first.remove_entry();
            let known = self.log.end() - after;
            updates.into_iter().skip(known as usize).for_each(|update| self.append(update, ctx));
        }
        if self.log.end() > end {
            self.journal.wait(self.log.end(), ctx);
        } else if is_repeated {
            // The acknowledgement may have been lost.
            self.confirm(ctx);
        }
    }

    /// Removes everything behind an index.
    fn rewind(&mut self, to: u64, ctx: &mut Ctx<'_>) {
        assert!(to < self.log.end());
        ctx.mark("log rewound");
        self.log.truncate(to);
        self.journal.waiting().for_each(|end| *end = to.min(*end));
        self.asked.split_off(&(to + 1));
        self.processed = self.processed.min(to);
        if self.applied > to {
            (self.machine, self.applied) = (KvStore::new(true), 0);
            self.apply(to);
        }
    }

    /// Tells the predecessor what the tail has processed; a newcomer tells what it has copied.
    pub(super) fn confirm(&self, ctx: &mut Ctx<'_>) {
        let is_newcomer = self.order.newcomer == Some(self.me);
        if is_newcomer && !self.is_connected {
            // Its log may end with updates that nobody else has.
            return;
        }
        if let Some(predecessor) = self.order.predecessor(self.me) {
            let index = if is_newcomer { self.applied } else { self.processed };
            ctx.send(predecessor, Message::Ack { epoch: self.order.epoch, index });
        }
    }

    /// The tail has processed the updates up to an index.
    pub(super) fn process(&mut self, index: u64, ctx: &mut Ctx<'_>) {
        if index > self.processed {
            self.processed = index;
            self.asked = self.asked.split_off(&(index + 1));
            self.confirm(ctx);
        }
    }

    /// The successor has updates on disk.
    pub(super) fn on_ack(&mut self, from: Peer, index: u64, ctx: &mut Ctx<'_>) {
        if self.order.successor(self.me) != Some(from) {
            return;
        }
        let was_copied = self.is_copied();
        if let Some(next) = &mut self.next {
            next.has = next.has.max(index);
            if self.order.newcomer == Some(from) {
                next.copied = next.copied.max(index);
                let is_near = next.copied >= next.goal;
                self.handed = self.handed.or(is_near.then_some(self.applied));
            }
        }
        if self.order.newcomer != Some(from) {
            self.process(index, ctx);
        } else if self.is_copied() && !was_copied {
            self.report(ctx);
        }
    }

    /// Whether the newcomer has every update that clients were told of, so that it can be the tail.
    pub(super) fn is_copied(&self) -> bool {
        let copied = self.next.as_ref().map_or(0, |next| next.copied);
        self.handed.is_some_and(|needed| copied >= needed)
    }

    /// Repeats what neighbours have not answered since the last time.
    pub(super) fn repeat(&mut self, ctx: &mut Ctx<'_>) {
        self.connect(ctx);
        if let Some(next) = &mut self.next {
            if next.has == next.had {
                next.sent = next.has;
            }
            next.had = next.has;
        }
        self.stream(ctx);
    }
}
