//! A CRDT replica, which serves clients from its local state and gossips changes to its peers.
//!
//! The replica appends every delta to a write-ahead log, and sends no reply or message about it until it is durable.
//! Otherwise a crash could lose a published update, and another update would reuse its dot. Recovery joins all deltas
//! in the log.
//!
//! A replica deduplicates retries of updates that it applied itself. An addition that a client retries at another
//! replica counts twice. A log record is a delta, optionally followed by the client's request ID or by the replica's
//! new author ID. Not modelled: log compaction.

use std::hash::{Hash, Hasher};

use sim_core::carried::Carried;
use sim_core::disk::{FileId, SyncId, SyncResult};
use sim_core::lists::CollectVec as _;
use sim_core::node::{Context, Node, Reply, Request, RequestId};
use sim_core::peer::Peer;
use sim_core::recording::Glance;
use sim_core::sorted::SortedMap;
use sim_core::value::{Call, Value};

use super::broadcast::Broadcast;
use super::bytes::Stored;
use super::config::{Crdt, Kind, Sends, Via};
use super::gossip::Rumors;
use super::lattice::{Author, Lattice};
use super::message::Message;
use super::spread::{Due, Spread};
use super::state::{Objects, State};
use crate::gossip::plumtree::message::Timer as Reminder;
use crate::kit::SyncQueue;
use crate::life::{Heard, first_number};
use crate::wal::bytes::{Reader, Writer};
use crate::wal::{Recovery, Wal};

/// Boot configuration of a replica.
#[derive(Clone, Debug, PartialEq)]
pub struct CrdtConfig {
    pub(super) crdt: Crdt,
    pub(super) nodes: u32,
}

/// An outgoing message or reply that waits until the log is durable.
#[derive(Debug)]
pub(super) enum Out {
    Send(Peer, Message),
    Reply(RequestId, Reply),
}

/// A replica with a full copy of all objects.
#[derive(Debug)]
pub struct CrdtNode {
    pub(super) crdt: Crdt,
    nodes: u32,
    /// The replica ID that this node puts in its updates. A node that loses its disk takes a new ID, so that it never
    /// reuses dots that peers still have.
    author: Peer,
    objects: Objects,
    spread: Spread,
    pub(super) rumors: Rumors,
    /// Plumtree state, if the settings select a broadcast tree.
    pub(super) tree: Option<Broadcast>,
    /// Serial number of the latest update applied here for each client process. Used to deduplicate retries.
    updated: SortedMap<u32, u32>,
    /// IDs of recently received anti-entropy messages, and the last ID that this node assigned.
    compared: Heard,
    number: u64,
    /// Number of gossip rounds so far.
    turns: u32,
    wal: Wal,
    waiting: SyncQueue<Out>,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

/// Timers of a CRDT replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Timer {
    /// Starts the next gossip round.
    Turn,
    /// A Plumtree timer.
    Tree(Reminder),
}

impl Hash for Timer {
    /// Hashes only Plumtree timers. `Turn` needs no data, because it is the only other timer.
    fn hash<H: Hasher>(&self, state: &mut H) {
        if let Timer::Tree(reminder) = self {
            reminder.hash(state);
        }
    }
}

/// The files of the write-ahead log.
const FILES: [FileId; 2] = [0, 1];

impl Node for CrdtNode {
    type Config = CrdtConfig;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = &[
        "state",
        "delta",
        "ack",
        "rumor",
        "told",
        "hashes",
        "leaves",
        "payload",
        "ihave",
        "graft",
        "prune",
        "keepalive",
        "membership",
    ];

    fn boot(config: &CrdtConfig, ctx: &mut Ctx<'_>) -> CrdtNode {
        let opened = Wal::open(FILES, true, ctx);
        if opened.recovery == Recovery::Refused {
            ctx.halt("the log is damaged");
        }
        let (mut objects, mut updated, mut author) = (Objects::default(), SortedMap::new(), ctx.me());
        let mut wal = opened.wal;
        if opened.records.is_empty() && ctx.life() > 1 {
            author = renamed(author, config.nodes, ctx.life());
            wal.append(ctx, |out| {
                Objects::default().put(&mut Writer(out));
                author.put(&mut Writer(out));
            });
        }
        wal.sync(ctx);
        let bytes = ctx.read(wal.file());
        for record in opened.records {
            let mut reader = Reader(&bytes[record]);
            if let Some(delta) = Objects::take(&mut reader) {
                objects.join(&delta);
            }
            match (reader.number(), reader.number()) {
                (Some(process), Some(serial)) => {
                    updated.extend(u32::try_from(process).ok().zip(u32::try_from(serial).ok()));
                }
                (Some(own), None) => author = u32::try_from(own).map_or(author, Peer::node),
                (None, _) => {}
            }
        }
        let crdt = config.crdt.clone();
        let first = first_number(ctx.rng());
        // A random phase keeps nodes that boot together from gossiping in lockstep.
        let phase = ctx.rng().unit();
        ctx.arm(Timer::Turn, crdt.every.times(phase));
        let spread = Spread::new(first, crdt.keep);
        let mut node = CrdtNode {
            crdt,
            nodes: config.nodes,
            author,
            objects,
            spread,
            rumors: Rumors::new(first),
            tree: None,
            updated,
            compared: Heard::default(),
            number: first,
            turns: 0,
            wal,
            waiting: SyncQueue::new(),
        };
        node.join_tree(&config.crdt, ctx);
        node
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::State { objects, upto } => {
                self.notice_loss(from, &objects);
                self.take_in(from, objects, upto, ctx);
            }
            Message::Delta { objects, upto } => self.take_in(from, objects, Some(upto), ctx),
            Message::Rumor { objects, numbers } => self.hear(from, objects, numbers, ctx),
            Message::Told { numbers, knew } => self.told(&numbers, knew, ctx),
            Message::Hashes(number, hashes) => {
                if self.compared.is_new(number) {
                    self.compare(from, &hashes, ctx);
                }
            }
            Message::Leaves { number, objects, leaves, asks } => {
                if self.compared.is_new(number) {
                    self.exchange(from, objects, leaves, asks, ctx);
                }
            }
            Message::Tree { message, objects } => self.hear_tree(from, message, objects, ctx),
            Message::Ack { upto } => self.spread.acknowledge(from, upto, self.nodes as usize - 1),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let Timer::Tree(reminder) = timer {
            return self.remind_tree(reminder, ctx);
        }
        self.turns = self.turns.wrapping_add(1);
        for other in self.others(ctx) {
            match self.crdt.via {
                Via::Push => self.tell(other, ctx),
                Via::Rumor { compare_every, .. } => {
                    self.gossip(other, ctx);
                    if compare_every > 0 && self.turns.is_multiple_of(compare_every) {
                        self.begin_comparison(other, ctx);
                    }
                }
                Via::AntiEntropy(_) => self.begin_comparison(other, ctx),
                Via::Plumtree { compare_every, .. } => {
                    if compare_every > 0 && self.turns.is_multiple_of(compare_every) {
                        self.begin_comparison(other, ctx);
                    }
                }
            }
        }
        ctx.arm(Timer::Turn, self.crdt.every);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let Request { id, operation, .. } = request;
        let fresh = State::new(self.crdt.kind);
        let own = self.objects.states.get(&operation.key).unwrap_or(&fresh);
        let answer = match &operation.call {
            Call::Read => own.value(),
            Call::Contains(element) => {
                Value::Bool(matches!(own.value(), Value::List(all) if all.contains(element)))
            }
            _ if self.updated.get(&id.process).is_some_and(|serial| *serial >= id.serial) => {
                ctx.mark("known update");
                Value::Nil
            }
            call => {
                // Only this type has timestamps, so clock faults have no effect on the others.
                let wall = if self.crdt.kind == Kind::LwwRegister { ctx.wall().0 } else { 0 };
                let author = Author { node: self.author, wall };
                let Some(delta) = own.delta(call, author) else {
                    return ctx.reply(id, Reply::Rejected);
                };
                let delta = Objects { states: [(operation.key, delta)].into() };
                self.updated.insert(id.process, id.serial);
                self.change_by(delta, None, Some((id.process, id.serial)), ctx);
                Value::Nil
            }
        };
        self.leave(Out::Reply(id, Reply::value(answer)), ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if !self.wal.synced(sync, result, ctx) {
            return ctx.halt("the disk failed");
        }
        while let Some(out) = self.waiting.pop_durable(self.wal.durable()) {
            out.go(ctx);
        }
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, tell: &mut dyn FnMut(Carried<'_>)) {
        message.carries(tell);
    }
}

/// Returns a new replica ID for a node that restarts with an empty disk.
fn renamed(me: Peer, nodes: u32, life: u32) -> Peer {
    Peer::node(nodes.wrapping_mul(life - 1).wrapping_add(me.raw()) % (1 << 31))
}

impl Out {
    fn go(self, ctx: &mut Ctx<'_>) {
        match self {
            Out::Send(to, message) => ctx.send(to, message),
            Out::Reply(id, reply) => ctx.reply(id, reply),
        }
    }
}

impl CrdtNode {
    /// Returns the number of replicas in the cluster.
    #[must_use]
    pub fn nodes(&self) -> u32 {
        self.nodes
    }

    /// Returns this replica's objects.
    #[must_use]
    pub fn objects(&self) -> &Objects {
        &self.objects
    }

    /// Adds the watched keys to the snapshot, each with the value that a read would return.
    pub(super) fn glance(&self, glance: &mut Glance) {
        for key in glance.keys().to_vec() {
            match self.objects.states.get(&key) {
                Some(state) => glance.object(key, state.value()),
                None => glance.object(key, "–"),
            }
        }
    }

    /// Sends a message or reply once all log writes so far are durable.
    pub(super) fn leave(&mut self, out: Out, ctx: &mut Ctx<'_>) {
        if self.wal.ticket() > self.wal.durable() {
            self.waiting.push(self.wal.ticket(), out);
        } else {
            out.go(ctx);
        }
    }

    /// Allocates an anti-entropy message ID. IDs start at a random value on each boot, so they differ across nodes and
    /// restarts.
    pub(super) fn number(&mut self) -> u64 {
        self.number += 1;
        self.number
    }

    /// Joins a delta from another node, and returns whether the state changed.
    pub(super) fn change(&mut self, delta: Objects, from: Option<Peer>, ctx: &mut Ctx<'_>) -> bool {
        self.change_by(delta, from, None, ctx)
    }

    /// Joins a delta, and logs and spreads it if the state changed. The client's request ID in `update` goes into the
    /// same record, so a crash preserves both or neither.
    fn change_by(
        &mut self,
        delta: Objects,
        from: Option<Peer>,
        update: Option<(u32, u32)>,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        let changed = self.objects.join(&delta);
        if changed {
            self.wal.append(ctx, |out| {
                delta.put(&mut Writer(out));
                if let Some((process, serial)) = update {
                    Writer(out).number(u64::from(process));
                    Writer(out).number(u64::from(serial));
                }
            });
            self.wal.sync(ctx);
            match self.crdt.via {
                Via::Rumor { .. } => self.rumors.begin(delta),
                Via::Push if self.crdt.sends == Sends::Deltas => self.spread.add(delta, from),
                Via::Plumtree { .. } if from.is_none() => self.broadcast(delta, ctx),
                Via::Push | Via::AntiEntropy(_) | Via::Plumtree { .. } => {}
            }
        }
        changed
    }

    /// Checks a peer's full state for data loss. A peer that lacks deltas it has acknowledged has lost its disk, and
    /// will receive everything again.
    fn notice_loss(&mut self, from: Peer, theirs: &Objects) {
        let Some(mut all) = self.spread.unacknowledged(from) else { return };
        all.join(theirs);
        if all.join(&self.objects) {
            self.spread.forget(from);
        }
    }

    fn take_in(&mut self, from: Peer, objects: Objects, upto: Option<u64>, ctx: &mut Ctx<'_>) {
        if self.change(objects, Some(from), ctx) {
            ctx.mark("merged");
        }
        if let Some(upto) = upto {
            self.leave(Out::Send(from, Message::Ack { upto }), ctx);
        }
    }

    /// Picks up to `fanout` distinct random peers.
    fn others(&self, ctx: &mut Ctx<'_>) -> Vec<Peer> {
        let me = ctx.me().index() as u32;
        let others = self.nodes.saturating_sub(1);
        // A partial Fisher–Yates shuffle that stores only the swapped positions.
        let mut moved: SortedMap<u32, u32> = SortedMap::new();
        let at = |moved: &SortedMap<u32, u32>, place: u32| {
            moved.get(&place).copied().unwrap_or(if place < me { place } else { place + 1 })
        };
        let pick = |place: u32| {
            let draw = place + ctx.rng().below(u64::from(others - place)) as u32;
            let (first, drawn) = (at(&moved, place), at(&moved, draw));
            moved.insert(draw, first);
            Peer::node(drawn)
        };
        (0..self.crdt.fanout.min(others)).map(pick).collect_vec()
    }

    fn tell(&mut self, other: Peer, ctx: &mut Ctx<'_>) {
        if self.objects.states.is_empty() {
            return;
        }
        let due = match self.crdt.sends {
            Sends::States => Due::State,
            Sends::Deltas => self.spread.due(other),
        };
        let message = match due {
            Due::Nothing => return,
            Due::Deltas(objects) => {
                ctx.mark("delta sent");
                Message::Delta { objects, upto: self.spread.next() }
            }
            Due::State => {
                ctx.mark("state sent");
                let upto = (self.crdt.sends == Sends::Deltas).then(|| self.spread.next());
                Message::State { objects: self.objects.clone(), upto }
            }
        };
        self.leave(Out::Send(other, message), ctx);
    }
}
