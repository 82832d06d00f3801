//! A Plumtree node: broadcast, tree repair, and maintenance of the HyParView views.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sim_core::{Context, Node, Peer, SimDuration, Time};

use crate::epidemic::gossip::plumtree::Plumtree;
use crate::epidemic::gossip::plumtree::message::{Hops, Message, Timer};
use crate::epidemic::gossip::plumtree::transport::Transport;
use crate::epidemic::gossip::plumtree::views::Views;
use crate::interface::StateView;
use crate::interface::facts::Knowledge;
use crate::kit::detector::PeerMonitor;
use crate::kit::incarnation::{DuplicateFilter, initial_id};

/// Boot configuration shared by all nodes.
#[derive(Debug)]
pub struct NodeConfig {
    pub(super) settings: Plumtree,
}

/// One member of the broadcast tree.
#[derive(Debug)]
pub struct PlumtreeNode {
    pub(super) shared: Arc<NodeConfig>,
    views: Views,
    /// A failure detector for each neighbour, fed by its keep-alives.
    monitors: BTreeMap<u32, PeerMonitor>,
    /// Sequence number of the last keep-alive sent.
    keepalive_seq: u64,
    /// The neighbours that receive only announcements.
    pub(super) lazy: BTreeSet<u32>,
    /// Received payloads by ID, each with its hop count, its sender and the number of duplicates modulo 2¹⁶.
    received: BTreeMap<u64, (u16, Option<u32>, u16)>,
    /// ID of the payload that this node received or originated last.
    latest: Option<u64>,
    /// For each missing payload, the neighbours that announced it (in arrival order) and their hop counts.
    announced: BTreeMap<u64, Vec<(u32, Hops)>>,
    /// ID of the last payload that this node originated.
    last_payload_id: u64,
    /// Time at which it did so.
    last_broadcast_at: Option<Time>,
    /// IDs of recently received random-walk messages, used to ignore duplicates.
    seen_walks: DuplicateFilter,
    last_walk_id: u64,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for PlumtreeNode {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] =
        &["payload", "ihave", "graft", "prune", "keepalive", "membership"];

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> PlumtreeNode {
        PlumtreeNode::start(shared, ctx)
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.receive(from, message, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        self.handle_timer(timer, ctx);
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }
}

impl PlumtreeNode {
    /// Adds the number of payloads and each neighbour's link type (eager or lazy) to the view.
    pub(super) fn glance(&self, view: &mut StateView<'_>) {
        view.put("payloads", self.received.len());
        for peer in &self.views.active {
            let link = if self.lazy.contains(peer) { "announcements" } else { "payloads" };
            view.item("neighbours", Peer::node(*peer), link);
        }
        if let Some((id, (.., duplicates))) = self.latest.and_then(|id| self.received.get_key_value(&id)) {
            view.show(&Knowledge::new(*id).duplicates((*duplicates).into()));
        }
    }

    /// Boots a Plumtree node, either standalone or embedded in another model's node.
    pub fn start(shared: &Arc<NodeConfig>, ctx: &mut impl Transport) -> PlumtreeNode {
        let (settings, me) = (&shared.settings, ctx.me().raw());
        let id = initial_id(ctx.rng());
        let phase = ctx.rng().unit();
        // At the start of the run, nodes join one after another. A restarted node joins immediately.
        let at = Time::ZERO + SimDuration(settings.tree.join_gap.0.saturating_mul(u64::from(me)));
        ctx.arm(Timer::Join, at.since(ctx.now()));
        ctx.arm(Timer::Keepalive, settings.tree.keepalive.times(phase));
        ctx.arm(Timer::Shuffle, settings.tree.shuffle_interval.times(phase));
        let first = (Time::ZERO + settings.from).since(ctx.now()) + settings.interval.times(phase);
        if me < settings.origins && settings.broadcasts_at(ctx.now() + first) {
            ctx.arm(Timer::Broadcast, first);
        }
        PlumtreeNode {
            shared: Arc::clone(shared),
            views: Views::default(),
            monitors: BTreeMap::new(),
            keepalive_seq: 0,
            lazy: BTreeSet::new(),
            received: BTreeMap::new(),
            latest: None,
            announced: BTreeMap::new(),
            last_payload_id: id,
            last_broadcast_at: None,
            seen_walks: DuplicateFilter::default(),
            last_walk_id: id,
        }
    }

    /// Handles a Plumtree or HyParView message.
    pub fn receive(&mut self, from: Peer, message: Message, ctx: &mut impl Transport) {
        let peer = from.raw();
        if let (Message::Keepalive(number), Some(watch)) = (&message, self.monitors.get_mut(&peer)) {
            watch.heartbeat(*number, ctx.now());
        }
        match message {
            Message::Join => {
                self.add_neighbor(peer, ctx);
                ctx.send(from, Message::Accept);
                let walk = self.shared.settings.tree.walk_active;
                for &other in self.views.active.iter().filter(|other| **other != peer) {
                    self.last_walk_id += 1;
                    ctx.send(Peer::node(other), Message::ForwardJoin(peer, walk, self.last_walk_id));
                }
            }
            Message::ForwardJoin(new, left, number) => {
                if self.seen_walks.is_new(number) {
                    self.forward_join(peer, new, left, ctx);
                }
            }
            Message::Neighbor(high_priority) => {
                let has_capacity = self.views.active.len() < self.shared.settings.tree.active as usize;
                if high_priority || has_capacity || self.views.active.contains(&peer) {
                    self.add_neighbor(peer, ctx);
                    ctx.send(from, Message::Accept);
                } else {
                    ctx.send(from, Message::Refuse);
                }
            }
            Message::Accept => self.add_neighbor(peer, ctx),
            Message::Refuse | Message::Keepalive(_) => self.on_non_neighbor(from, &message, ctx),
            Message::Disconnect => self.drop_neighbor(peer, true, ctx),
            Message::Shuffle(first, peers, left, number) => {
                if self.seen_walks.is_new(number) {
                    self.on_shuffle(peer, first, peers, left, ctx);
                }
            }
            Message::ShuffleReply(peers) => self.add_passive_peers(peers, ctx),
            Message::Payload(id, hops, _) => self.on_payload(peer, id, hops, ctx),
            Message::IHave(id, hops) => self.announced(peer, id, hops, ctx),
            Message::Graft(id) => {
                self.lazy.remove(&peer);
                if let Some((hops, ..)) = self.received.get(&id).copied() {
                    self.send_payload(peer, id, hops + 1, ctx);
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
    pub fn handle_timer(&mut self, timer: Timer, ctx: &mut impl Transport) {
        match timer {
            Timer::Join => self.join(ctx),
            Timer::Keepalive => self.keepalive(ctx),
            Timer::Shuffle => {
                let me = ctx.me().raw();
                let settings = &self.shared.settings;
                let mut peers = self.views.sample(settings.tree.shuffle_size, ctx.rng());
                peers.push(me);
                if let Some(to) = self.views.any_active([me, me], ctx.rng()) {
                    self.last_walk_id += 1;
                    let steps = settings.tree.walk_active;
                    ctx.send(Peer::node(to), Message::Shuffle(me, peers, steps, self.last_walk_id));
                }
                ctx.arm(Timer::Shuffle, settings.tree.shuffle_interval);
            }
            Timer::Broadcast => {
                self.broadcast(ctx);
                let settings = &self.shared.settings;
                if settings.broadcasts_at(ctx.now() + settings.interval) {
                    ctx.arm(Timer::Broadcast, settings.interval);
                }
            }
            Timer::Missing(id) => self.fetch(id, ctx),
        }
    }

    /// Returns the ID that this node's next broadcast will have.
    #[must_use]
    pub fn next_payload_id(&self) -> u64 {
        self.last_payload_id + 1
    }

    /// Originates a broadcast.
    pub fn broadcast(&mut self, ctx: &mut impl Transport) {
        self.last_payload_id = self.next_payload_id();
        self.last_broadcast_at = Some(ctx.now());
        self.deliver(None, self.last_payload_id, 0, ctx);
    }

    /// Returns the time and the ID of the last payload that this node originated.
    pub(super) fn last_broadcast(&self) -> Option<(Time, u64)> {
        Some((self.last_broadcast_at?, self.last_payload_id))
    }

    pub(super) fn payload_count(&self) -> usize {
        self.received.len()
    }

    /// Returns whether this node has the payload with the given ID.
    #[must_use]
    pub fn has(&self, id: u64) -> bool {
        self.received.contains_key(&id)
    }

    /// Returns the active and passive views.
    #[must_use]
    pub fn views(&self) -> &Views {
        &self.views
    }

    /// Sends `Join` to a random node with a lower index, since those nodes join first. Node 0 has no such node: it
    /// sends nothing at time zero, and contacts node 1 if it has to join later.
    fn join(&mut self, ctx: &mut impl Transport) {
        let me = ctx.me().raw();
        if me == 0 && ctx.now() == Time::ZERO {
            return;
        }
        let contact = if me == 0 { 1 } else { ctx.rng().below(u64::from(me)) as u32 };
        ctx.send(Peer::node(contact), Message::Join);
    }

    fn add_neighbor(&mut self, peer: u32, ctx: &mut impl Transport) {
        let (me, limit) = (ctx.me().raw(), self.shared.settings.tree.active);
        let left = self.views.add_active(peer, me, limit, ctx.rng());
        if peer != me {
            self.monitors.insert(peer, PeerMonitor::new(&self.shared.settings.tree.detector, ctx.now()));
        }
        if let Some(left) = left {
            ctx.send(Peer::node(left), Message::Disconnect);
            self.remove_neighbor(left);
            self.views.add_passive(left, me, self.shared.settings.tree.passive, ctx.rng());
        }
    }

    /// Removes a peer from the active view and discards all per-neighbour state for it.
    fn remove_neighbor(&mut self, peer: u32) {
        self.views.active.retain(|known| *known != peer);
        self.monitors.remove(&peer);
        self.lazy.remove(&peer);
        for by in self.announced.values_mut() {
            by.retain(|(announcer, _)| *announcer != peer);
        }
    }

    /// Drops a neighbour that disconnected or is suspected, and tries to replace it from the passive view. A neighbour
    /// that is still alive moves to the passive view.
    fn drop_neighbor(&mut self, peer: u32, is_alive: bool, ctx: &mut impl Transport) {
        if !self.views.active.contains(&peer) {
            return;
        }
        self.remove_neighbor(peer);
        if is_alive {
            self.views.add_passive(peer, ctx.me().raw(), self.shared.settings.tree.passive, ctx.rng());
        }
        self.promote(ctx);
    }

    /// Asks a random passive peer to become a neighbour, if the active view is not full.
    fn promote(&mut self, ctx: &mut impl Transport) {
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

    /// Handles `Refuse` by putting the sender back into the passive view. Replies to a keep-alive with `Disconnect` if
    /// the sender is not a neighbour.
    fn on_non_neighbor(&mut self, from: Peer, message: &Message, ctx: &mut impl Transport) {
        let peer = from.raw();
        if matches!(message, Message::Refuse) {
            self.views.add_passive(peer, ctx.me().raw(), self.shared.settings.tree.passive, ctx.rng());
        } else if !self.views.active.contains(&peer) {
            ctx.send(from, Message::Disconnect);
        }
    }

    fn forward_join(&mut self, from: u32, new: u32, left: u8, ctx: &mut impl Transport) {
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
                self.last_walk_id += 1;
                ctx.send(Peer::node(next), Message::ForwardJoin(new, left - 1, self.last_walk_id));
            }
            None => ctx.send(Peer::node(new), Message::Neighbor(true)),
        }
    }

    fn on_shuffle(&mut self, from: u32, first: u32, peers: Vec<u32>, left: u8, ctx: &mut impl Transport) {
        if left > 0
            && let Some(next) = self.views.any_active([from, first], ctx.rng())
        {
            self.last_walk_id += 1;
            return ctx.send(Peer::node(next), Message::Shuffle(first, peers, left - 1, self.last_walk_id));
        }
        let back = self.views.sample((0, peers.len() as u32), ctx.rng());
        if first != ctx.me().raw() {
            ctx.send(Peer::node(first), Message::ShuffleReply(back));
        }
        self.add_passive_peers(peers, ctx);
    }

    fn add_passive_peers(&mut self, peers: Vec<u32>, ctx: &mut impl Transport) {
        let (me, limit) = (ctx.me().raw(), self.shared.settings.tree.passive);
        for peer in peers {
            self.views.add_passive(peer, me, limit, ctx.rng());
        }
    }

    fn keepalive(&mut self, ctx: &mut impl Transport) {
        let now = ctx.now();
        let suspects = self.monitors.iter().filter(|(_, watch)| watch.suspects(now));
        let suspects: Vec<u32> = suspects.map(|(peer, _)| *peer).collect();
        for peer in suspects {
            ctx.mark("neighbour given up");
            ctx.measure("suspected", i64::from(peer));
            self.drop_neighbor(peer, false, ctx);
        }
        self.keepalive_seq += 1;
        for &peer in &self.views.active {
            ctx.send(Peer::node(peer), Message::Keepalive(self.keepalive_seq));
        }
        self.promote(ctx);
        ctx.arm(Timer::Keepalive, self.shared.settings.tree.keepalive);
    }

    fn send_payload(&self, to: u32, id: u64, hops: u16, ctx: &mut impl Transport) {
        ctx.mark("payload sent");
        let bytes = self.shared.settings.payload.0 as u32;
        ctx.send(Peer::node(to), Message::Payload(id, hops, bytes));
    }

    /// Delivers a new payload: stores it, forwards it to eager neighbours and announces it to lazy ones.
    fn deliver(&mut self, from: Option<u32>, id: u64, hops: u16, ctx: &mut impl Transport) {
        self.received.insert(id, (hops, from, 0));
        self.latest = Some(id);
        ctx.mark("applied");
        ctx.measure("applied", id as i64);
        ctx.measure("hops", i64::from(hops));
        let next_hops = Hops(self.shared.settings.tree.threshold.map(|_| hops + 1));
        for &peer in self.views.active.iter().filter(|peer| Some(**peer) != from) {
            if self.lazy.contains(&peer) {
                ctx.send(Peer::node(peer), Message::IHave(id, next_hops));
            } else {
                self.send_payload(peer, id, hops + 1, ctx);
            }
        }
    }

    fn on_payload(&mut self, from: u32, id: u64, hops: u16, ctx: &mut impl Transport) {
        if let Some((_, first, duplicates)) = self.received.get_mut(&id) {
            *duplicates = duplicates.wrapping_add(1);
            self.latest = Some(id);
            // Prune the link as redundant, unless the duplicate comes from the neighbour that delivered the first copy.
            if self.shared.settings.tree.prune && *first != Some(from) {
                self.lazy.insert(from);
                ctx.send(Peer::node(from), Message::Prune);
            }
            return;
        }
        let announced = self.announced.remove(&id);
        if announced.is_some() {
            ctx.disarm(Timer::Missing(id));
        }
        self.lazy.remove(&from);
        self.deliver(Some(from), id, hops, ctx);
        self.optimize_path(from, hops, &announced.unwrap_or_default(), ctx);
    }

    fn announced(&mut self, from: u32, id: u64, hops: Hops, ctx: &mut impl Transport) {
        if self.received.contains_key(&id) {
            return;
        }
        let by = self.announced.entry(id).or_default();
        if by.is_empty() {
            ctx.arm(Timer::Missing(id), self.shared.settings.tree.graft_timeout);
        }
        by.push((from, hops));
    }

    /// Requests a missing payload from the next neighbour that announced it, and grafts that link into the tree.
    fn fetch(&mut self, id: u64, ctx: &mut impl Transport) {
        let Some(by) = self.announced.get_mut(&id).filter(|by| !by.is_empty()) else { return };
        let (from, _) = by.remove(0);
        self.lazy.remove(&from);
        ctx.mark("grafted");
        ctx.send(Peer::node(from), Message::Graft(id));
        ctx.arm(Timer::Missing(id), self.shared.settings.tree.graft_retry_timeout);
    }
}
