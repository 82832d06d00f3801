//! Failure detection for quorum nodes: heartbeats, evaluated by a [`crate::kit::detector`].
//!
//! A coordinator sends each request to "the first N healthy nodes" (Dynamo §4.6) and does not wait for suspected nodes.
//! If too few remain and no substitutes are allowed, it rejects the request immediately.
//!
//! Suspicions are recorded in the same way as in [`crate::epidemic::detector_benchmark`]. Not modelled: agreement on
//! which nodes are down. Each node has its own view, which may be wrong.

use sim_core::{Peer, SimDuration};

use super::coordinator::PendingOp;
use super::message::{Message, Timer};
use super::node::{Ctx, QuorumNode};
use crate::kit::detector::PeerMonitor;

impl QuorumNode {
    /// Starts monitoring all other nodes that store data, and starts sending heartbeats if this node stores data.
    pub(super) fn start_watching(&mut self, ctx: &mut Ctx<'_>) {
        let shared = self.shared.clone();
        let Some(liveness) = &shared.quorum.liveness else { return };
        let now = ctx.now();
        let holders = shared.holders();
        for node in holders.iter().filter(|node| **node != self.me) {
            self.watches.insert(*node, (PeerMonitor::new(&liveness.detector, now), false));
            ctx.measure("watches", i64::from(node.raw()));
            self.arm_suspicion(*node, ctx);
        }
        if holders.contains(&self.me) {
            arm_heartbeat(liveness.interval, ctx);
        }
    }

    /// Sends a heartbeat to all other nodes. Sequence numbers come from the clock, so they keep increasing across
    /// restarts.
    pub(super) fn send_heartbeats(&mut self, ctx: &mut Ctx<'_>) {
        let shared = self.shared.clone();
        let Some(liveness) = &shared.quorum.liveness else { return };
        let number = heartbeat_number(liveness.interval, ctx);
        for node in (0..shared.nodes).map(Peer::node).filter(|node| *node != self.me) {
            ctx.send(node, Message::Heartbeat { number });
        }
        arm_heartbeat(liveness.interval, ctx);
    }

    pub(super) fn on_heartbeat(&mut self, from: Peer, number: u64, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        let Some((watch, suspected)) = self.watches.get_mut(&from) else { return };
        watch.heartbeat(number, now);
        if watch.suspects(now) {
            return;
        }
        if std::mem::take(suspected) {
            ctx.mark("trusted again");
            ctx.measure("trusted", i64::from(from.raw()));
            self.send_hints(Some(from), ctx);
        }
        self.arm_suspicion(from, ctx);
    }

    fn arm_suspicion(&self, node: Peer, ctx: &mut Ctx<'_>) {
        if let Some((watch, _)) = self.watches.get(&node) {
            ctx.arm(Timer::Suspect(node), watch.deadline().since(ctx.now()));
        }
    }

    /// Marks `node` as suspected if its heartbeat is overdue.
    pub(super) fn on_suspicion(&mut self, node: Peer, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        let Some((watch, suspected)) = self.watches.get_mut(&node) else { return };
        if watch.suspects(now) && !*suspected {
            *suspected = true;
            ctx.mark("suspected");
            ctx.measure("suspected", i64::from(node.raw()));
            self.on_node_down(node, ctx);
        }
    }

    /// Returns whether `node` is considered up: neither permanently removed nor suspected by the failure detector.
    pub(super) fn considers_up(&self, node: Peer, ctx: &Ctx<'_>) -> bool {
        !self.shared.is_removed(node, self.epoch.begun())
            && self.watches.get(&node).is_none_or(|(watch, _)| !watch.suspects(ctx.now()))
    }

    /// Drops suspected nodes from the operation's targets, adding substitutes if allowed. Returns whether the targets
    /// can still form a quorum.
    pub(super) fn skip_suspected(&self, op: &mut PendingOp, ctx: &Ctx<'_>) -> bool {
        op.stand_ins.clear();
        if op.contacted.iter().all(|node| self.considers_up(*node, ctx)) {
            return true;
        }
        let down: Vec<Peer> =
            op.contacted.iter().filter(|node| !self.considers_up(**node, ctx)).copied().collect();
        op.contacted.retain(|node| !down.contains(node));
        // Substitutes store little data, so a read uses them only if too few replicas remain.
        let has_quorum = op.is_read_round() && self.is_quorum(op, op.level(), &op.contacted);
        if self
            .shared
            .quorum
            .sloppy
            .is_some_and(|sloppy| sloppy.hints_count_toward_quorum || !op.is_read_round())
            && !has_quorum
        {
            let others = self.fallbacks(op, down.len(), ctx);
            op.contacted.extend_from_slice_copy(&others);
            op.stand_ins = down.into_iter().zip(others).collect();
        }
        self.is_quorum(op, op.level(), &op.contacted)
    }
}

/// Returns the current time in heartbeat intervals, rounded to the nearest because a timer may fire slightly early.
fn heartbeat_number(every: SimDuration, ctx: &Ctx<'_>) -> u64 {
    (ctx.now().0 + every.0 / 2) / every.0
}

/// Arms the heartbeat timer for the next multiple of the interval.
fn arm_heartbeat(every: SimDuration, ctx: &mut Ctx<'_>) {
    let next = (heartbeat_number(every, ctx) + 1) * every.0;
    ctx.arm(Timer::Heartbeat, SimDuration(next - ctx.now().0));
}
