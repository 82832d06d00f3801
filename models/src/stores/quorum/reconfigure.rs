//! Membership changes: the protocol that adds and removes the nodes listed in the `admin` setting.
//!
//! The joining or leaving node leads its own change. The first remaining member leads the removal of a permanently
//! failed node. The leader advances the ring one [`Epoch`] at a time and waits for every node to acknowledge. A node
//! acknowledges once it has persisted the epoch, answered all requests begun in earlier epochs, and streamed the data
//! that moves. So no two nodes are more than one epoch apart, and adjacent epochs are compatible.
//!
//! A node that is down blocks a change; a node that crashes during a change resumes it. A restarted node may have been
//! removed while it was down, so it coordinates no requests until half of the other nodes have reported their epoch.
//!
//! Not modelled: concurrent changes, and electing the leader of a change.

use std::collections::BTreeSet;

use sim_core::{Peer, Time};

use super::config::Action;
use super::message::{Epoch, Message, Timer};
use super::node::{Ctx, QuorumNode};

/// A node's state in the membership-change protocol.
#[derive(Debug, Default)]
pub(super) struct Reconfiguration {
    /// Nodes that have not yet acknowledged the current epoch. `None` unless this node is leading a change.
    awaiting_acks: Option<BTreeSet<Peer>>,
    /// Nodes waiting for this node to acknowledge the current epoch.
    acks_to_send: BTreeSet<Peer>,
    /// Nodes that have reported their epoch since this node restarted. `None` once half of the other nodes have
    /// reported.
    epoch_reports: Option<BTreeSet<Peer>>,
}

impl QuorumNode {
    /// Resumes any membership change that was in progress before the node restarted.
    pub(super) fn resume_reconfiguration(&mut self, ctx: &mut Ctx<'_>) {
        if self.shared.quorum.admin.is_empty() {
            return;
        }
        if let Some(change) = self.epoch.streaming_change() {
            self.start_streaming(change, ctx);
        }
        if ctx.now() > Time::ZERO && self.shared.nodes > 1 {
            self.reconfiguration.epoch_reports = Some(BTreeSet::new());
            return self.query_epoch(ctx);
        }
        self.lead_change(ctx);
    }

    /// Returns false after a restart until half of the other nodes have reported their epoch.
    pub(super) fn is_epoch_confirmed(&self) -> bool {
        self.reconfiguration.epoch_reports.is_none()
    }

    fn query_epoch(&mut self, ctx: &mut Ctx<'_>) {
        for node in (0..self.shared.nodes).map(Peer::node).filter(|node| *node != self.me) {
            ctx.send(node, Message::Ring { epoch: self.epoch });
        }
        ctx.arm(Timer::Lead, self.shared.quorum.stream_retry_interval);
    }

    /// Counts a node's epoch report towards confirming the ring after a restart.
    fn count_epoch_report(&mut self, from: Peer, ctx: &mut Ctx<'_>) {
        let others = self.shared.nodes as usize - 1;
        let Some(reported) = &mut self.reconfiguration.epoch_reports else { return };
        reported.insert(from);
        if 2 * reported.len() >= others {
            self.reconfiguration.epoch_reports = None;
            self.lead_change(ctx);
        }
    }

    /// Starts or resumes the current membership change if this node is its leader.
    fn lead_change(&mut self, ctx: &mut Ctx<'_>) {
        let change = self.epoch.change();
        let Some(line) = self.shared.quorum.admin.get(change).copied() else { return };
        if self.shared.leader(change) != self.me
            || self.reconfiguration.awaiting_acks.is_some()
            || !self.is_epoch_confirmed()
        {
            return;
        }
        let begins = Time::ZERO + line.at;
        if self.epoch.is_settled() && ctx.now() < begins {
            return ctx.arm(Timer::Lead, begins.since(ctx.now()));
        }
        self.announce_epoch(ctx);
    }

    /// Broadcasts the current epoch and starts waiting for acknowledgements.
    fn announce_epoch(&mut self, ctx: &mut Ctx<'_>) {
        let all = self.shared.followers(self.epoch);
        self.reconfiguration.awaiting_acks = Some(all.into_iter().collect());
        self.reconfiguration.acks_to_send.insert(self.me);
        self.send_epoch_to_unacked(ctx);
        self.maybe_ack_epoch(ctx);
    }

    fn send_epoch_to_unacked(&mut self, ctx: &mut Ctx<'_>) {
        for node in self.reconfiguration.awaiting_acks.iter().flatten().filter(|node| **node != self.me) {
            ctx.send(*node, Message::Ring { epoch: self.epoch });
        }
        ctx.arm(Timer::Lead, self.shared.quorum.stream_retry_interval);
    }

    /// Handles `Timer::Lead`: resends unanswered epoch messages or starts the next change.
    pub(super) fn on_lead(&mut self, ctx: &mut Ctx<'_>) {
        if !self.is_epoch_confirmed() {
            self.query_epoch(ctx);
        } else if self.reconfiguration.awaiting_acks.is_some() {
            self.send_epoch_to_unacked(ctx);
        } else {
            self.lead_change(ctx);
        }
    }

    /// Handles another node's epoch: adopts and acknowledges it, or corrects the sender if it is stale.
    pub(super) fn on_ring(&mut self, from: Peer, epoch: Epoch, ctx: &mut Ctx<'_>) {
        if epoch < self.epoch {
            return ctx.send(from, Message::Ring { epoch: self.epoch });
        }
        self.enter_epoch(epoch, ctx);
        self.count_epoch_report(from, ctx);
        self.reconfiguration.acks_to_send.insert(from);
        self.maybe_ack_epoch(ctx);
        self.lead_change(ctx);
    }

    /// Moves to a newer epoch, persists it, and starts any data transfer that it requires.
    fn enter_epoch(&mut self, epoch: Epoch, ctx: &mut Ctx<'_>) {
        if epoch <= self.epoch {
            return;
        }
        self.epoch = epoch;
        self.reconfiguration.awaiting_acks = None;
        self.reconfiguration.acks_to_send.clear();
        self.storage.persist_epoch(epoch, ctx);
        self.streaming.clear();
        let begun = self.shared.quorum.admin.get(epoch.change()).filter(|_| !epoch.is_settled());
        if let Some(Action::Remove(gone)) = begun.map(|line| line.action) {
            self.on_node_down(Peer::node(gone), ctx);
        }
        if let Some(change) = epoch.streaming_change() {
            self.start_streaming(change, ctx);
        }
    }

    /// Acknowledges the current epoch if all requests begun in earlier epochs have been answered. With `stream_before_serving`,
    /// all keys must also have been streamed to their new replicas.
    pub(super) fn maybe_ack_epoch(&mut self, ctx: &mut Ctx<'_>) {
        if self.reconfiguration.acks_to_send.is_empty() {
            return;
        }
        let streamed = self.streaming.is_empty() || !self.shared.quorum.stream_before_serving;
        let answered = self.operations.values().all(|op| op.is_done() || op.epoch >= self.epoch);
        if !(streamed && answered) {
            return;
        }
        let (epoch, me) = (self.epoch, self.me);
        let owed = std::mem::take(&mut self.reconfiguration.acks_to_send);
        for to in owed.iter().filter(|to| **to != me) {
            self.storage.send_after_sync(*to, Message::Followed { epoch }, ctx);
        }
        if owed.contains(&me) {
            self.on_epoch_ack(me, epoch, ctx);
        }
    }

    /// Handles an epoch acknowledgement. Advances to the next epoch once all nodes have acknowledged.
    pub(super) fn on_epoch_ack(&mut self, from: Peer, epoch: Epoch, ctx: &mut Ctx<'_>) {
        self.count_epoch_report(from, ctx);
        let Some(waits_for) = &mut self.reconfiguration.awaiting_acks else { return };
        if epoch != self.epoch {
            return;
        }
        waits_for.remove(&from);
        if !waits_for.is_empty() {
            return;
        }
        self.reconfiguration.awaiting_acks = None;
        ctx.disarm(Timer::Lead);
        let change = self.epoch.change();
        let line = self.shared.quorum.admin.get(change).filter(|_| self.shared.leader(change) == self.me);
        let due = line.is_some_and(|line| Time::ZERO + line.at <= ctx.now());
        if self.epoch.is_settled() && !due {
            return self.lead_change(ctx);
        }
        if self.epoch.is_settled() {
            ctx.mark("membership changing");
        }
        self.enter_epoch(self.epoch.next(), ctx);
        if self.epoch.is_settled() {
            ctx.mark("membership changed");
        }
        self.announce_epoch(ctx);
    }

    /// Returns whether this node can serve a request begun in `epoch`: false if `epoch` is two or more behind this
    /// node's epoch.
    pub(super) fn check_epoch(&self, from: Peer, epoch: Epoch, ctx: &mut Ctx<'_>) -> bool {
        if self.epoch.0.abs_diff(epoch.0) > 1 {
            // Exchange epochs so that the stale node catches up.
            ctx.send(from, Message::Ring { epoch: self.epoch });
        }
        self.epoch.0 <= epoch.0 + 1
    }
}
