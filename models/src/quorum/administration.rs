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

use sim_core::peer::Peer;
use sim_core::sorted::SortedSet;
use sim_core::time::Time;

use super::config::Action;
use super::message::{Epoch, Message, Timer};
use super::node::{Ctx, QuorumNode};

/// A node's state in the membership-change protocol.
#[derive(Debug, Default)]
pub(super) struct Administration {
    /// Nodes that have not yet acknowledged the current epoch. `None` unless this node is leading a change.
    waits_for: Option<SortedSet<Peer>>,
    /// Nodes waiting for this node to acknowledge the current epoch.
    owed: SortedSet<Peer>,
    /// Nodes that have reported their epoch since this node restarted. `None` once half of the other nodes have
    /// reported.
    unsure: Option<SortedSet<Peer>>,
}

impl QuorumNode {
    /// Resumes any membership change that was in progress before the node restarted.
    pub(super) fn resume(&mut self, ctx: &mut Ctx<'_>) {
        if self.shared.quorum.admin.is_empty() {
            return;
        }
        if let Some(change) = self.epoch.moves() {
            self.hand_over(change, ctx);
        }
        if ctx.now() > Time::ZERO && self.shared.nodes > 1 {
            self.administration.unsure = Some(SortedSet::new());
            return self.ask_around(ctx);
        }
        self.lead(ctx);
    }

    /// Returns false after a restart until half of the other nodes have reported their epoch.
    pub(super) fn is_sure(&self) -> bool {
        self.administration.unsure.is_none()
    }

    fn ask_around(&mut self, ctx: &mut Ctx<'_>) {
        for node in (0..self.shared.nodes).map(Peer::node).filter(|node| *node != self.me) {
            ctx.send(node, Message::Ring { epoch: self.epoch });
        }
        ctx.arm(Timer::Lead, self.shared.quorum.move_again);
    }

    /// Counts a node's epoch report towards confirming the ring after a restart.
    fn heard(&mut self, from: Peer, ctx: &mut Ctx<'_>) {
        let others = self.shared.nodes as usize - 1;
        let Some(told) = &mut self.administration.unsure else { return };
        told.insert(from);
        if 2 * told.len() >= others {
            self.administration.unsure = None;
            self.lead(ctx);
        }
    }

    /// Starts or resumes the current membership change if this node is its leader.
    fn lead(&mut self, ctx: &mut Ctx<'_>) {
        let change = self.epoch.change();
        let Some(line) = self.shared.quorum.admin.get(change).copied() else { return };
        if self.shared.leader(change) != self.me || self.administration.waits_for.is_some() || !self.is_sure()
        {
            return;
        }
        let begins = Time::ZERO + line.at;
        if self.epoch.is_settled() && ctx.now() < begins {
            return ctx.arm(Timer::Lead, begins.since(ctx.now()));
        }
        self.announce(ctx);
    }

    /// Broadcasts the current epoch and starts waiting for acknowledgements.
    fn announce(&mut self, ctx: &mut Ctx<'_>) {
        let all = self.shared.followers(self.epoch);
        self.administration.waits_for = Some(all.into_iter().collect());
        self.administration.owed.insert(self.me);
        self.urge(ctx);
        self.follow(ctx);
    }

    fn urge(&mut self, ctx: &mut Ctx<'_>) {
        for node in self.administration.waits_for.iter().flatten().filter(|node| **node != self.me) {
            ctx.send(*node, Message::Ring { epoch: self.epoch });
        }
        ctx.arm(Timer::Lead, self.shared.quorum.move_again);
    }

    /// Handles `Timer::Lead`: resends unanswered epoch messages or starts the next change.
    pub(super) fn on_lead(&mut self, ctx: &mut Ctx<'_>) {
        if !self.is_sure() {
            self.ask_around(ctx);
        } else if self.administration.waits_for.is_some() {
            self.urge(ctx);
        } else {
            self.lead(ctx);
        }
    }

    /// Handles another node's epoch: adopts and acknowledges it, or corrects the sender if it is stale.
    pub(super) fn on_ring(&mut self, from: Peer, epoch: Epoch, ctx: &mut Ctx<'_>) {
        if epoch < self.epoch {
            return ctx.send(from, Message::Ring { epoch: self.epoch });
        }
        self.enter(epoch, ctx);
        self.heard(from, ctx);
        self.administration.owed.insert(from);
        self.follow(ctx);
        self.lead(ctx);
    }

    /// Moves to a newer epoch, persists it, and starts any data transfer that it requires.
    fn enter(&mut self, epoch: Epoch, ctx: &mut Ctx<'_>) {
        if epoch <= self.epoch {
            return;
        }
        self.epoch = epoch;
        self.administration.waits_for = None;
        self.administration.owed.clear();
        self.storage.keep_epoch(epoch, ctx);
        self.moving.clear();
        let begun = self.shared.quorum.admin.get(epoch.change()).filter(|_| !epoch.is_settled());
        if let Some(Action::Remove(gone)) = begun.map(|line| line.action) {
            self.wait_no_more(Peer::node(gone), ctx);
        }
        if let Some(change) = epoch.moves() {
            self.hand_over(change, ctx);
        }
    }

    /// Acknowledges the current epoch once older requests are answered and, with `move_first`, the data transfer is
    /// complete.
    pub(super) fn follow(&mut self, ctx: &mut Ctx<'_>) {
        if self.administration.owed.is_empty() {
            return;
        }
        let carried = self.moving.is_empty() || !self.shared.quorum.move_first;
        let answered = self.operations.values().all(|op| op.is_done() || op.epoch >= self.epoch);
        if !(carried && answered) {
            return;
        }
        let (epoch, me) = (self.epoch, self.me);
        let owed = std::mem::take(&mut self.administration.owed);
        for to in owed.iter().filter(|to| **to != me) {
            self.storage.send(*to, Message::Followed { epoch }, ctx);
        }
        if owed.contains(&me) {
            self.on_followed(me, epoch, ctx);
        }
    }

    /// Handles an epoch acknowledgement. Advances to the next epoch once all nodes have acknowledged.
    pub(super) fn on_followed(&mut self, from: Peer, epoch: Epoch, ctx: &mut Ctx<'_>) {
        self.heard(from, ctx);
        let Some(waits_for) = &mut self.administration.waits_for else { return };
        if epoch != self.epoch {
            return;
        }
        waits_for.remove(&from);
        if !waits_for.is_empty() {
            return;
        }
        self.administration.waits_for = None;
        ctx.disarm(Timer::Lead);
        let change = self.epoch.change();
        let line = self.shared.quorum.admin.get(change).filter(|_| self.shared.leader(change) == self.me);
        let due = line.is_some_and(|line| Time::ZERO + line.at <= ctx.now());
        if self.epoch.is_settled() && !due {
            return self.lead(ctx);
        }
        if self.epoch.is_settled() {
            ctx.mark("membership changing");
        }
        self.enter(self.epoch.next(), ctx);
        if self.epoch.is_settled() {
            ctx.mark("membership changed");
        }
        self.announce(ctx);
    }

    /// Returns whether this node can serve a request begun in `epoch`, which may be at most one epoch old.
    pub(super) fn fits(&self, from: Peer, epoch: Epoch, ctx: &mut Ctx<'_>) -> bool {
        if self.epoch.0.abs_diff(epoch.0) > 1 {
            // Exchange epochs so that the stale node catches up.
            ctx.send(from, Message::Ring { epoch: self.epoch });
        }
        self.epoch.0 <= epoch.0 + 1
    }
}
