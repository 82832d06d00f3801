//! Messages between neighbours in the chain: updates flow to the successor, and acknowledgements to the predecessor
//! (§3.1).
//!
//! After each reconfiguration, neighbours first compare their logs. Within the chain, a server's log is a prefix of its
//! predecessor's (the Update Propagation Invariant). A server that rejoins after its removal discards any updates that
//! no other server has.

use sim_core::Peer;

use super::message::{Message, Update};
use super::server::{Ctx, Server};
use crate::kit::KvStore;
use crate::kit::replicated_log::{Log, Position};

/// Maximum number of updates per message.
const MAX_BATCH: u64 = 256;

/// Replication progress of a server's successor.
#[derive(Debug)]
pub(super) struct SuccessorProgress {
    /// Number of updates sent to the successor.
    sent: u64,
    /// Number of updates that the successor is known to have, which need no retransmission.
    acked: u64,
    /// The value of `acked` at the previous retransmission check.
    prev_acked: u64,
    /// Number of updates that a joining successor has on disk.
    copied: u64,
    /// Number of updates that a joining successor must copy before the tail stops replying to clients.
    goal: u64,
}

impl Server {
    /// Sends the predecessor a summary of this server's log to request the missing updates, unless already connected.
    pub(super) fn connect(&mut self, ctx: &mut Ctx<'_>) {
        match self.order.predecessor(self.me) {
            Some(predecessor) if !self.is_connected => {
                let history = self.log.history();
                ctx.send(predecessor, Message::Connect { epoch: self.order.epoch, history });
            }
            _ => {}
        }
    }

    /// Handles the successor's log summary: finds where the logs diverge, and streams updates from there.
    pub(super) fn on_connect(&mut self, from: Peer, history: &[Position], ctx: &mut Ctx<'_>) {
        if self.order.successor(self.me) != Some(from) {
            return;
        }
        let index = self.log.fork_point(history).index;
        ctx.send(from, Message::Connected { epoch: self.order.epoch, index });
        self.successor = Some(SuccessorProgress {
            sent: index,
            acked: index,
            prev_acked: index,
            copied: 0,
            goal: self.log.end(),
        });
        self.stream(ctx);
    }

    /// Handles the predecessor's reply that both logs match up to `index`, and discards any later entries.
    pub(super) fn on_connected(&mut self, index: u64, ctx: &mut Ctx<'_>) {
        if std::mem::replace(&mut self.is_connected, true) {
            return;
        }
        if index < self.log.end() {
            self.rewind(index, ctx);
        }
        self.on_forward(index, Vec::new(), ctx);
    }

    /// Sends the successor all durable updates that have not been sent yet.
    pub(super) fn stream(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.applied <= self.log.end());
        let (Some(next), Some(to)) = (&mut self.successor, self.order.successor(self.me)) else { return };
        while next.sent < self.applied {
            let after = next.sent;
            let entries = self.log.entries_after(after, MAX_BATCH.min(self.applied - after) as usize);
            next.sent += entries.len() as u64;
            let update = |(index, entry)| Update { entry, id: self.pending_requests.get(&index).copied() };
            let updates: Vec<_> = (after + 1..).zip(entries).map(update).collect();
            ctx.send(to, Message::Forward { epoch: self.order.epoch, after, updates });
        }
    }

    /// Handles updates from the predecessor. Buffers them if they arrive out of order.
    pub(super) fn on_forward(&mut self, after: u64, updates: Vec<Update>, ctx: &mut Ctx<'_>) {
        let end = self.log.end();
        let is_repeated = after + updates.len() as u64 <= end;
        let early = self.out_of_order.entry(after).or_default();
        if updates.len() > early.len() {
            *early = updates;
        }
        if !self.is_connected {
            return;
        }
        while let Some(first) = self.out_of_order.first_entry().filter(|first| *first.key() <= self.log.end())
        {
            let (after, updates) = first.remove_entry();
            let known = self.log.end() - after;
            updates.into_iter().skip(known as usize).for_each(|update| self.append(update, ctx));
        }
        if self.log.end() > end {
            self.journal.wait(self.log.end(), ctx);
        } else if is_repeated {
            // These updates are duplicates, so the earlier acknowledgement may have been lost. Send it again.
            self.send_ack(ctx);
        }
    }

    /// Discards all log entries after index `to`, and rebuilds the state machine if any discarded entry was already
    /// applied.
    fn rewind(&mut self, to: u64, ctx: &mut Ctx<'_>) {
        assert!(to < self.log.end());
        ctx.mark("log rewound");
        self.log.truncate(to);
        self.journal.waiting().for_each(|end| *end = to.min(*end));
        self.journal.append(ctx, |out| Log::write_truncation(to, out));
        self.journal.wait(to, ctx);
        self.writes_until_rewound = self.journal.waiting().count();
        self.pending_requests.split_off(&(to + 1));
        self.processed = self.processed.min(to);
        if self.applied > to {
            (self.machine, self.applied) = (KvStore::new(true), 0);
            self.apply(to);
        }
    }

    /// Acknowledges to the predecessor the updates that the tail has processed. A joining server acknowledges the
    /// updates that it has copied.
    pub(super) fn send_ack(&self, ctx: &mut Ctx<'_>) {
        let is_newcomer = self.order.newcomer == Some(self.me);
        if is_newcomer && (!self.is_connected || self.writes_until_rewound > 0) {
            // Acknowledge nothing yet: until it is compared with the predecessor's log, this log may end with updates
            // that no other server has. Until their removal is durable, a restart brings them back.
            return;
        }
        if let Some(predecessor) = self.order.predecessor(self.me) {
            let index = if is_newcomer { self.applied } else { self.processed };
            ctx.send(predecessor, Message::Ack { epoch: self.order.epoch, index });
        }
    }

    /// Records that the tail has processed all updates up to `index`, and passes the acknowledgement upstream.
    pub(super) fn mark_processed(&mut self, index: u64, ctx: &mut Ctx<'_>) {
        if index > self.processed {
            self.processed = index;
            self.pending_requests = self.pending_requests.split_off(&(index + 1));
            self.send_ack(ctx);
        }
    }

    /// Handles the successor's acknowledgement of all updates up to `index`.
    pub(super) fn on_ack(&mut self, from: Peer, index: u64, ctx: &mut Ctx<'_>) {
        if self.order.successor(self.me) != Some(from) {
            return;
        }
        let was_copied = self.is_copied();
        if let Some(next) = &mut self.successor {
            next.acked = next.acked.max(index);
            if self.order.newcomer == Some(from) {
                next.copied = next.copied.max(index);
                let is_near = next.copied >= next.goal;
                self.handover_index = self.handover_index.or(is_near.then_some(self.applied));
            }
        }
        if self.order.newcomer != Some(from) {
            self.mark_processed(index, ctx);
        } else if self.is_copied() && !was_copied {
            self.send_heartbeat(ctx);
        }
    }

    /// Returns whether the joining server has every update acknowledged to clients, so that it can become the tail.
    pub(super) fn is_copied(&self) -> bool {
        let copied = self.successor.as_ref().map_or(0, |next| next.copied);
        self.handover_index.is_some_and(|needed| copied >= needed)
    }

    /// Resends the connection request if it is unanswered, and resends updates if the successor has acknowledged
    /// nothing new since this function last ran.
    pub(super) fn retransmit(&mut self, ctx: &mut Ctx<'_>) {
        self.connect(ctx);
        if let Some(next) = &mut self.successor {
            if next.acked == next.prev_acked {
                next.sent = next.acked;
            }
            next.prev_acked = next.acked;
        }
        self.stream(ctx);
    }
}
