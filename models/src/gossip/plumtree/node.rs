//! A Plumtree node: broadcast, tree repair, and maintenance of the HyParView views.

use std::sync::Arc;

use sim_core::lists::CollectVec as _;
use sim_core::node::{Context, Node};
use sim_core::peer::Peer;
use sim_core::recording::Glance;
use sim_core::sorted::{SortedMap, SortedSet};
use sim_core::time::{Span, Time};

use crate::detector::Watch;
use crate::gossip::plumtree::Plumtree;
use crate::gossip::plumtree::message::{Hops, Message, Timer};
use crate::gossip::plumtree::port::Port;
use crate::gossip::plumtree::views::Views;
use crate::life::{Heard, first_number};

/// Boot configuration shared by all nodes.
#[derive(Debug)]
pub struct Shared {
    pub(super) settings: Plumtree,
}

/// One member of the broadcast tree.
#[derive(Debug)]
pub struct PlumtreeNode {
    pub(super) shared: Arc<Shared>,
    views: Views,
    /// A failure detector for each neighbour, fed by its keep-alives.
    watches: SortedMap<u32, Watch>,
    /// Sequence number of the last keep-alive sent.
    beats: u64,
    /// The neighbours that receive only announcements.
    pub(super) lazy: SortedSet<u32>,
    /// Received payloads by ID, each with its hop count and its sender.
    have: SortedMap<u64, (u16, Option<u32>)>,
    /// For each missing payload, the neighbours that announced it (in arrival order) and their hop counts.
    announced: SortedMap<u64, Vec<(u32, Hops)>>,
    /// ID of the last payload that this node originated.
    name: u64,
    /// IDs of recently received random-walk messages, and the last ID that this node assigned.
    walked: Heard,
    number: u64,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for PlumtreeNode {
    type Config = Arc<Shared>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] =
        &["payload", "ihave", "graft", "prune", "keepalive", "membership"];

    fn boot(shared: &Arc<Shared>, ctx: &mut Ctx<'_>) -> PlumtreeNode {
        PlumtreeNode::start(shared, ctx)
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.receive(from, message, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        self.remind(timer, ctx);
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }
}

impl PlumtreeNode {
    /// Adds the number of payloads and each neighbour's link type (eager or lazy) to the snapshot.
    pub(super) fn glance(&self, glance: &mut Glance) {
        glance.put("payloads", self.have.len());
        for peer in &self.views.active {
            let link = if self.lazy.contains(peer) { "announcements" } else { "payloads" };
            glance.item("neighbours", Peer::node(*peer), link);
        }
    }

    /// Boots a Plumtree node, either standalone or embedded in another model's node.
    pub fn start(shared: &Arc<Shared>, ctx: &mut impl Port) -> PlumtreeNode {
        let (settings, me) = (&shared.settings, ctx.me().raw());
        let name = first_number(ctx.rng());
        let phase = ctx.rng().unit();
        // At the start of the run, nodes join one after another. A restarted node joins immediately.
        let at = Time::ZERO + Span(settings.tree.join_gap.0.saturating_mul(u64::from(me)));
        ctx.arm(Timer::Join, at.since(ctx.now()));
        ctx.arm(Timer::Keepalive, settings.tree.keepalive.times(phase));
        ctx.arm(Timer::Shuffle, settings.tree.shuffle.times(phase));
        let first = (Time::ZERO + settings.from).since(ctx.now()) + settings.every.times(phase);
        if me < settings.origins && settings.broadcasts_at(ctx.now() + first) {
            ctx.arm(Timer::Broadcast, first);
        }
        PlumtreeNode {
            shared: Arc::clone(shared),
            views: Views::default(),
            watches: SortedMap::new(),
            beats: 0,
            lazy: SortedSet::new(),
            have: SortedMap::new(),
            announced: SortedMap::new(),
            name,
            walked: Heard::default(),
            number: name,
        }
    }

    /// Handles a Plumtree or HyParView message.
    pub fn receive(&mut self, from: Peer, message: Message, ctx: &mut impl Port) {
        let peer = from.raw();
        if let (Message::Keepalive(number), Some(watch)) = (&message, self.watches.get_mut(&peer)) {
            watch.heartbeat(*number, ctx.now());
        }
        match message {
            Message::Join => {
                self.add(peer, ctx);
                ctx.send(from, Message::Accept);
                let walk = self.shared.settings.tree.walk_active;
                for &other in self.views.active.iter().filter(|other| **other != peer) {
                    self.number += 1;
                    ctx.send(Peer::node(other), Message::ForwardJoin(peer, walk, self.number));
                }
            }
            Message::ForwardJoin(new, left, number) => {
                if self.walked.is_new(number) {
                    self.forward_join(peer, new, left, ctx);
                }
            }
            Message::Neighbor(must) => {
                let room = self.views.active.len() < self.shared.settings.tree.active as usize;
                if must || room || self.views.active.contains(&peer) {
                    self.add(peer, ctx);
                    ctx.send(from, Message::Accept);
                } else {
                    ctx.send(from, Message::Refuse);
                }
            }
            Message::Accept => self.add(peer, ctx),
            Message::Refuse | Message::Keepalive(_) => self.stray(from, &message, ctx),
            Message::Disconnect => self.drop_neighbor(peer, true, ctx),
            Message::Shuffle(first, peers, left, number) => {
                if self.walked.is_new(number) {
                    self.shuffled(peer, first, peers, left, ctx);
                }
            }
            Message::ShuffleReply(peers) => self.reserve(peers, ctx),
            Message::Payload(name, hops, _) => self.payload(peer, name, hops, ctx),
            Message::IHave(name, hops) => self.announced(peer, name, hops, ctx),
            Message::Graft(name) => {
                self.lazy.remove(&peer);
                if let Some((hops, _)) = self.have.get(&name).copied() {
                    self.send_payload(peer, name, hops + 1, ctx);
                }
            }
            Message::Link => {
                self.lazy.remove(&peer);
            }
            Message::Prune => {
                if self.views.active.contains(&peer) {
                    self.lazy.insert(peer);
                }
            }
        }
    }

    /// Handles a Plumtree or HyParView timer.
    pub fn remind(&mut self, timer: Timer, ctx: &mut impl Port) {
        match timer {
            Timer::Join => self.join(ctx),
            Timer::Keepalive => self.keepalive(ctx),
            Timer::Shuffle => {
                let me = ctx.me().raw();
                let settings = &self.shared.settings;
                let mut peers = self.views.sample(settings.tree.shuffled, ctx.rng());
                peers.push(me);
                if let Some(to) = self.views.any_active([me, me], ctx.rng()) {
                    self.number += 1;
                    let steps = settings.tree.walk_active;
                    ctx.send(Peer::node(to), Message::Shuffle(me, peers, steps, self.number));
                }
                ctx.arm(Timer::Shuffle, settings.tree.shuffle);
            }
            Timer::Broadcast => {
                self.broadcast(ctx);
                let settings = &self.shared.settings;
                if settings.broadcasts_at(ctx.now() + settings.every) {
                    ctx.arm(Timer::Broadcast, settings.every);
                }
            }
            Timer::Missing(name) => self.fetch(name, ctx),
        }
    }

    /// Returns the ID that this node's next broadcast will have.
    #[must_use]
    pub fn name_next(&self) -> u64 {
        self.name + 1
    }

    /// Originates a broadcast.
    pub fn broadcast(&mut self, ctx: &mut impl Port) {
        self.name = self.name_next();
        self.deliver(None, self.name, 0, ctx);
    }

    /// Returns whether this node has the payload with the given ID.
    #[must_use]
    pub fn has(&self, name: u64) -> bool {
        self.have.contains_key(&name)
    }

    /// Returns the active and passive views.
    #[must_use]
    pub fn views(&self) -> &Views {
        &self.views
    }

    /// Sends `Join` to a random node with a lower index, since those nodes join first. Node 0 sends nothing at time
    /// zero, and contacts node 1 after that.
    fn join(&mut self, ctx: &mut impl Port) {
        let me = ctx.me().raw();
        if me == 0 && ctx.now() == Time::ZERO {
            return;
        }
        let contact = if me == 0 { 1 } else { ctx.rng().below(u64::from(me)) as u32 };
        ctx.send(Peer::node(contact), Message::Join);
    }

    fn add(&mut self, peer: u32, ctx: &mut impl Port) {
        let (me, limit) = (ctx.me().raw(), self.shared.settings.tree.active);
        let left = self.views.add_active(peer, me, limit, ctx.rng());
        if peer != me {
            self.watches.insert(peer, Watch::new(&self.shared.settings.tree.detector, ctx.now()));
        }
        if let Some(left) = left {
            ctx.send(Peer::node(left), Message::Disconnect);
            self.forget(left);
            self.views.add_passive(left, me, self.shared.settings.tree.passive, ctx.rng());
        }
    }

    /// Removes a peer from the active view and discards all per-neighbour state for it.
    fn forget(&mut self, peer: u32) {
        self.views.active.retain(|known| *known != peer);
        self.watches.remove(&peer);
        self.lazy.remove(&peer);
        for by in self.announced.values_mut() {
            by.retain(|(announcer, _)| *announcer != peer);
        }
    }

    /// Drops a neighbour that disconnected or is suspected, and tries to replace it from the passive view. A neighbour
    /// that is still alive moves to the passive view.
    fn drop_neighbor(&mut self, peer: u32, lives: bool, ctx: &mut impl Port) {
        if !self.views.active.contains(&peer) {
            return;
        }
        self.forget(peer);
        if lives {
            self.views.add_passive(peer, ctx.me().raw(), self.shared.settings.tree.passive, ctx.rng());
        }
        self.promote(ctx);
    }

    /// Asks a random passive peer to become a neighbour, if the active view is not full.
    fn promote(&mut self, ctx: &mut impl Port) {
        if self.views.active.len() >= self.shared.settings.tree.active as usize {
            return;
        }
        let pick = ctx.rng().below(self.views.passive.len() as u64) as usize;
        // Remove the peer from the passive view, so that a dead peer is not tried again. A peer that refuses is added
        // back.
        if !self.views.passive.is_empty() {
            let peer = self.views.passive.swap_remove(pick);
            ctx.send(Peer::node(peer), Message::Neighbor(self.views.active.is_empty()));
        } else if self.views.active.is_empty() {
            self.join(ctx);
        }
    }

    /// Returns a peer that refused to the passive view, and replies `Disconnect` to a keep-alive from a non-neighbour.
    fn stray(&mut self, from: Peer, message: &Message, ctx: &mut impl Port) {
        let peer = from.raw();
        if matches!(message, Message::Refuse) {
            self.views.add_passive(peer, ctx.me().raw(), self.shared.settings.tree.passive, ctx.rng());
        } else if !self.views.active.contains(&peer) {
            ctx.send(from, Message::Disconnect);
        }
    }

    fn forward_join(&mut self, from: u32, new: u32, left: u8, ctx: &mut impl Port) {
        let me = ctx.me().raw();
        if new == me {
            return;
        }
        if left == 0 || self.views.active.len() <= 1 {
            ctx.send(Peer::node(new), Message::Neighbor(true));
            return;
        }
        if left == self.shared.settings.tree.walk_passive {
            self.views.add_passive(new, me, self.shared.settings.tree.passive, ctx.rng());
        }
        match self.views.any_active([from, new], ctx.rng()) {
            Some(next) => {
                self.number += 1;
                ctx.send(Peer::node(next), Message::ForwardJoin(new, left - 1, self.number));
            }
            None => ctx.send(Peer::node(new), Message::Neighbor(true)),
        }
    }

    fn shuffled(&mut self, from: u32, first: u32, peers: Vec<u32>, left: u8, ctx: &mut impl Port) {
        if left > 0
            && let Some(next) = self.views.any_active([from, first], ctx.rng())
        {
            self.number += 1;
            return ctx.send(Peer::node(next), Message::Shuffle(first, peers, left - 1, self.number));
        }
        let back = self.views.sample((0, peers.len() as u32), ctx.rng());
        if first != ctx.me().raw() {
            ctx.send(Peer::node(first), Message::ShuffleReply(back));
        }
        self.reserve(peers, ctx);
    }

    fn reserve(&mut self, peers: Vec<u32>, ctx: &mut impl Port) {
        let (me, limit) = (ctx.me().raw(), self.shared.settings.tree.passive);
        for peer in peers {
            self.views.add_passive(peer, me, limit, ctx.rng());
        }
    }

    fn keepalive(&mut self, ctx: &mut impl Port) {
        let now = ctx.now();
        let suspects = self.watches.iter().filter(|(_, watch)| watch.suspects(now));
        let suspects: Vec<u32> = suspects.map(|(peer, _)| *peer).collect_vec();
        for peer in suspects {
            ctx.mark("neighbour given up");
            ctx.measure("suspected", i64::from(peer));
            self.drop_neighbor(peer, false, ctx);
        }
        self.beats += 1;
        for &peer in &self.views.active {
            ctx.send(Peer::node(peer), Message::Keepalive(self.beats));
        }
        self.promote(ctx);
        ctx.arm(Timer::Keepalive, self.shared.settings.tree.keepalive);
    }

    fn send_payload(&self, to: u32, name: u64, hops: u16, ctx: &mut impl Port) {
        ctx.mark("payload sent");
        let bytes = self.shared.settings.payload.0 as u32;
        ctx.send(Peer::node(to), Message::Payload(name, hops, bytes));
    }

    /// Delivers a new payload: stores it, forwards it to eager neighbours and announces it to lazy ones.
    fn deliver(&mut self, from: Option<u32>, name: u64, hops: u16, ctx: &mut impl Port) {
        self.have.insert(name, (hops, from));
        ctx.mark("applied");
        ctx.measure("applied", name as i64);
        ctx.measure("hops", i64::from(hops));
        let told = Hops(self.shared.settings.tree.threshold.map(|_| hops + 1));
        for &peer in self.views.active.iter().filter(|peer| Some(**peer) != from) {
            if self.lazy.contains(&peer) {
                ctx.send(Peer::node(peer), Message::IHave(name, told));
            } else {
                self.send_payload(peer, name, hops + 1, ctx);
            }
        }
    }

    fn payload(&mut self, from: u32, name: u64, hops: u16, ctx: &mut impl Port) {
        if let Some((_, first)) = self.have.get(&name) {
            // A duplicate from the original sender does not show a redundant link, so do not prune it.
            if self.shared.settings.tree.prune && *first != Some(from) {
                self.lazy.insert(from);
                ctx.send(Peer::node(from), Message::Prune);
            }
            return;
        }
        let announced = self.announced.remove(&name);
        if announced.is_some() {
            ctx.disarm(Timer::Missing(name));
        }
        self.lazy.remove(&from);
        self.deliver(Some(from), name, hops, ctx);
        self.shorten(from, hops, &announced.unwrap_or_default(), ctx);
    }

    fn announced(&mut self, from: u32, name: u64, hops: Hops, ctx: &mut impl Port) {
        if self.have.contains_key(&name) {
            return;
        }
        let by = self.announced.entry(name).or_default();
        if by.is_empty() {
            ctx.arm(Timer::Missing(name), self.shared.settings.tree.missing);
        }
        by.push((from, hops));
    }

    /// Requests a missing payload from the next neighbour that announced it, and grafts that link into the tree.
    fn fetch(&mut self, name: u64, ctx: &mut impl Port) {
        let Some(by) = self.announced.get_mut(&name).filter(|by| !by.is_empty()) else { return };
        let (from, _) = by.remove(0);
        self.lazy.remove(&from);
        ctx.mark("grafted");
        ctx.send(Peer::node(from), Message::Graft(name));
        ctx.arm(Timer::Missing(name), self.shared.settings.tree.refetch);
    }
}
