//! Dissemination of CRDT deltas over a broadcast tree. Each replica is also a [`crate::gossip::plumtree`] node, and
//! each delta is a payload. Plumtree routes payload IDs, and this module stores their contents.
//!
//! The tree sends each payload once. A replica misses it if it is partitioned or down, or requests it after its
//! eviction. Anti-entropy ([`super::gossip`]) repairs these gaps. Not modelled: rebroadcasting updates learned through
//! anti-entropy.

use std::collections::VecDeque;

use sim_core::peer::Peer;
use sim_core::random::Rng;
use sim_core::sorted::SortedMap;
use sim_core::time::{Span, Time};

use super::config::{Crdt, Via};
use super::message::Message;
use super::node::{CrdtNode, Ctx, Out, Timer};
use super::state::Objects;
use crate::gossip::plumtree::message::Message as Told;
use crate::gossip::plumtree::message::Timer as Reminder;
use crate::gossip::plumtree::node::PlumtreeNode;
use crate::gossip::plumtree::port::Port;

/// A Plumtree node and the contents of its recent payloads.
#[derive(Debug)]
pub(super) struct Broadcast {
    node: PlumtreeNode,
    kept: SortedMap<u64, Objects>,
    /// IDs of the stored payloads, oldest first.
    order: VecDeque<u64>,
    keep: usize,
}

/// The transport that a replica gives Plumtree. It forwards timers to the replica, and buffers outgoing messages so
/// that the replica can attach their contents.
struct Through<'a, 'c> {
    ctx: &'a mut Ctx<'c>,
    out: Vec<(Peer, Told)>,
}

impl Port for Through<'_, '_> {
    fn me(&self) -> Peer {
        self.ctx.me()
    }
    fn now(&self) -> Time {
        self.ctx.now()
    }
    fn rng(&mut self) -> &mut Rng {
        self.ctx.rng()
    }
    fn send(&mut self, to: Peer, message: Told) {
        self.out.push((to, message));
    }
    fn arm(&mut self, timer: Reminder, after: Span) {
        self.ctx.arm(Timer::Tree(timer), after);
    }
    fn disarm(&mut self, timer: Reminder) {
        self.ctx.disarm(Timer::Tree(timer));
    }
    fn mark(&mut self, name: &'static str) {
        self.ctx.mark(name);
    }
    fn measure(&mut self, name: &'static str, value: i64) {
        self.ctx.measure(name, value);
    }
}

impl Broadcast {
    fn keep(&mut self, name: u64, delta: Objects) {
        self.kept.insert(name, delta);
        self.order.push_back(name);
        if self.order.len() > self.keep
            && let Some(oldest) = self.order.pop_front()
        {
            self.kept.remove(&oldest);
        }
    }
}

impl CrdtNode {
    /// Joins the broadcast tree if the settings select Plumtree.
    pub(super) fn join_tree(&mut self, crdt: &Crdt, ctx: &mut Ctx<'_>) {
        let Via::Plumtree { tree, .. } = crdt.via else { return };
        let mut port = Through { ctx, out: Vec::new() };
        let node = PlumtreeNode::start(&tree.shared(), &mut port);
        let out = port.out;
        let (kept, order) = (SortedMap::new(), VecDeque::new());
        self.tree = Some(Broadcast { node, kept, order, keep: crdt.keep as usize });
        self.fill(out, ctx);
    }

    fn in_tree(&mut self, ctx: &mut Ctx<'_>, act: impl FnOnce(&mut PlumtreeNode, &mut Through<'_, '_>)) {
        let Some(tree) = &mut self.tree else { return };
        let mut port = Through { ctx, out: Vec::new() };
        act(&mut tree.node, &mut port);
        let out = port.out;
        self.fill(out, ctx);
    }

    /// Attaches contents to Plumtree's outgoing messages and sends them. Payloads and their announcements wait until
    /// the log is durable.
    fn fill(&mut self, out: Vec<(Peer, Told)>, ctx: &mut Ctx<'_>) {
        for (to, message) in out {
            let kept = |name: &u64| self.tree.as_ref().and_then(|tree| tree.kept.get(name)).cloned();
            match &message {
                Told::Payload(name, ..) => {
                    let Some(objects) = kept(name) else { continue };
                    self.leave(Out::Send(to, Message::Tree { message, objects: Some(objects) }), ctx);
                }
                Told::IHave(..) => self.leave(Out::Send(to, Message::Tree { message, objects: None }), ctx),
                _ => ctx.send(to, Message::Tree { message, objects: None }),
            }
        }
    }

    /// Broadcasts a local delta over the tree.
    pub(super) fn broadcast(&mut self, delta: Objects, ctx: &mut Ctx<'_>) {
        if let Some(tree) = &mut self.tree {
            tree.keep(tree.node.name_next(), delta);
        }
        self.in_tree(ctx, |node, port| node.broadcast(port));
    }

    /// Handles a Plumtree message, and merges its payload if it is new.
    pub(super) fn hear_tree(
        &mut self,
        from: Peer,
        message: Told,
        objects: Option<Objects>,
        ctx: &mut Ctx<'_>,
    ) {
        if let (Told::Payload(name, ..), Some(objects), Some(tree)) = (&message, objects, &mut self.tree)
            && !tree.node.has(*name)
        {
            tree.keep(*name, objects.clone());
            if self.change(objects, Some(from), ctx) {
                ctx.mark("merged");
            }
        }
        self.in_tree(ctx, |node, port| node.receive(from, message, port));
    }

    /// Handles a Plumtree timer.
    pub(super) fn remind_tree(&mut self, timer: Reminder, ctx: &mut Ctx<'_>) {
        self.in_tree(ctx, |node, port| node.remind(timer, port));
    }
}
