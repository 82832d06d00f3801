//! Dissemination of CRDT deltas over a broadcast tree. Each replica is also a [`crate::epidemic::gossip::plumtree`]
//! node, and each delta is a payload. Plumtree routes payload IDs, and this module stores their contents.
//!
//! The tree sends each payload once. A replica misses a payload while the replica is partitioned or down, or if it asks
//! a peer that has already evicted the payload. Anti-entropy ([`super::gossip`]) repairs these gaps. Not modelled:
//! rebroadcasting updates learned through anti-entropy.

use std::collections::{BTreeMap, VecDeque};

use sim_core::{Peer, Rng, SimDuration, Time};

use super::config::{Crdt, Dissemination};
use super::message::Message;
use super::node::{CrdtNode, Ctx, Outgoing, Timer};
use super::state::Objects;
use crate::epidemic::gossip::plumtree::message::{Message as Told, Timer as Reminder};
use crate::epidemic::gossip::plumtree::node::PlumtreeNode;
use crate::epidemic::gossip::plumtree::transport::Transport;

/// A Plumtree node and the contents of its recent payloads.
#[derive(Debug)]
pub(super) struct Broadcast {
    node: PlumtreeNode,
    payloads: BTreeMap<u64, Objects>,
    /// IDs of the stored payloads, oldest first.
    order: VecDeque<u64>,
    keep: usize,
}

/// The transport that a replica gives Plumtree. It sets Plumtree's timers on the replica, and buffers outgoing messages
/// so that the replica can attach each payload's delta.
struct TreeTransport<'a, 'c> {
    ctx: &'a mut Ctx<'c>,
    out: Vec<(Peer, Told)>,
}

impl Transport for TreeTransport<'_, '_> {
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
    fn arm(&mut self, timer: Reminder, after: SimDuration) {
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
        self.payloads.insert(name, delta);
        self.order.push_back(name);
        if self.order.len() > self.keep
            && let Some(oldest) = self.order.pop_front()
        {
            self.payloads.remove(&oldest);
        }
    }
}

impl CrdtNode {
    /// Joins the broadcast tree if the settings select Plumtree.
    pub(super) fn join_tree(&mut self, crdt: &Crdt, ctx: &mut Ctx<'_>) {
        let Dissemination::Plumtree { tree, .. } = crdt.dissemination else { return };
        let mut port = TreeTransport { ctx, out: Vec::new() };
        let node = PlumtreeNode::start(&tree.shared(), &mut port);
        let out = port.out;
        let (kept, order) = (BTreeMap::new(), VecDeque::new());
        self.tree = Some(Broadcast { node, payloads: kept, order, keep: crdt.delta_buffer as usize });
        self.send_tree_messages(out, ctx);
    }

    fn with_tree(
        &mut self,
        ctx: &mut Ctx<'_>,
        act: impl FnOnce(&mut PlumtreeNode, &mut TreeTransport<'_, '_>),
    ) {
        let Some(tree) = &mut self.tree else { return };
        let mut port = TreeTransport { ctx, out: Vec::new() };
        act(&mut tree.node, &mut port);
        let out = port.out;
        self.send_tree_messages(out, ctx);
    }

    /// Sends Plumtree's outgoing messages, attaching the delta to each payload. Payloads and their announcements wait
    /// until the log is durable.
    fn send_tree_messages(&mut self, out: Vec<(Peer, Told)>, ctx: &mut Ctx<'_>) {
        for (to, message) in out {
            let kept = |name: &u64| self.tree.as_ref().and_then(|tree| tree.payloads.get(name)).cloned();
            match &message {
                Told::Payload(name, ..) => {
                    let Some(objects) = kept(name) else { continue };
                    self.send_when_durable(
                        Outgoing::Send(to, Message::Tree { message, objects: Some(objects) }),
                        ctx,
                    );
                }
                Told::IHave(..) => {
                    self.send_when_durable(Outgoing::Send(to, Message::Tree { message, objects: None }), ctx)
                }
                _ => ctx.send(to, Message::Tree { message, objects: None }),
            }
        }
    }

    /// Broadcasts a local delta over the tree.
    pub(super) fn broadcast(&mut self, delta: Objects, ctx: &mut Ctx<'_>) {
        if let Some(tree) = &mut self.tree {
            tree.keep(tree.node.next_payload_id(), delta);
        }
        self.with_tree(ctx, |node, port| node.broadcast(port));
    }

    /// Handles a Plumtree message, and merges its payload if it is new.
    pub(super) fn on_tree_message(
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
            if self.merge_delta(objects, Some(from), ctx) {
                ctx.mark("merged");
            }
        }
        self.with_tree(ctx, |node, port| node.receive(from, message, port));
    }

    /// Handles a Plumtree timer.
    pub(super) fn on_tree_timer(&mut self, timer: Reminder, ctx: &mut Ctx<'_>) {
        self.with_tree(ctx, |node, port| node.handle_timer(timer, port));
    }
}
