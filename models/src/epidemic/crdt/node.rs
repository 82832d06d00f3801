//! A CRDT replica, which serves clients from its local state and gossips changes to its peers.
//!
//! The replica appends every delta to a write-ahead log, and sends no reply or message about a delta until the delta is
//! durable. Otherwise a crash could lose a published update, and another update would reuse its dot (unique update ID).
//! Recovery joins all deltas in the log.
//!
//! A replica deduplicates retries of updates that it applied itself. An addition that a client retries at another
//! replica counts twice. A log record is a delta, optionally followed by the client's request ID or by the new replica
//! ID that a node takes after losing its disk. Not modelled: log compaction.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

use sim_core::observers::recording::StateSnapshot;
use sim_core::{
    Call, Context, FileId, Node, PayloadItem, Peer, Reply, Request, RequestId, SyncId, SyncResult, Value,
};

use super::broadcast::Broadcast;
use super::codec::Codec;
use super::config::{Crdt, DeltaMode, Dissemination, Kind};
use super::delta_buffer::{DeltaBuffer, PendingSync};
use super::gossip::Rumors;
use super::lattice::{Author, Lattice};
use super::message::Message;
use super::state::{Objects, State};
use crate::epidemic::gossip::plumtree::message::Timer as Reminder;
use crate::kit::SyncQueue;
use crate::kit::incarnation::{DuplicateFilter, initial_id};
use crate::kit::wal::codec::{Reader, Writer};
use crate::kit::wal::{Recovery, Wal};

/// Boot configuration of a replica.
#[derive(Clone, Debug, PartialEq)]
pub struct CrdtConfig {
    pub(super) crdt: Crdt,
    pub(super) nodes: u32,
}

/// An outgoing message or reply that waits until the log is durable.
#[derive(Debug)]
pub(super) enum Outgoing {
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
    delta_buffer: DeltaBuffer,
    pub(super) rumors: Rumors,
    /// Plumtree state, if the settings select a broadcast tree.
    pub(super) tree: Option<Broadcast>,
    /// Serial number of the latest update applied here for each client process. Used to deduplicate retries.
    last_serials: BTreeMap<u32, u32>,
    /// IDs of recently received anti-entropy messages, used to ignore duplicates.
    seen_messages: DuplicateFilter,
    number: u64,
    /// Number of gossip rounds so far.
    rounds: u32,
    wal: Wal,
    waiting: SyncQueue<Outgoing>,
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
        if let Timer::Tree(tree_timer) = self {
            tree_timer.hash(state);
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
        let (mut objects, mut updated, mut author) = (Objects::default(), BTreeMap::new(), ctx.me());
        let mut wal = opened.wal;
        if opened.records.is_empty() && ctx.life() > 1 {
            author = new_replica_id(author, config.nodes, ctx.life());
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
                (Some(stored), None) => author = u32::try_from(stored).map_or(author, Peer::node),
                (None, _) => {}
            }
        }
        let crdt = config.crdt.clone();
        let first = initial_id(ctx.rng());
        // A random phase keeps nodes that boot together from gossiping in lockstep.
        let phase = ctx.rng().unit();
        ctx.arm(Timer::Turn, crdt.interval.times(phase));
        let spread = DeltaBuffer::new(first, crdt.delta_buffer);
        let mut node = CrdtNode {
            crdt,
            nodes: config.nodes,
            author,
            objects,
            delta_buffer: spread,
            rumors: Rumors::new(first),
            tree: None,
            last_serials: updated,
            seen_messages: DuplicateFilter::default(),
            number: first,
            rounds: 0,
            wal,
            waiting: SyncQueue::new(),
        };
        node.join_tree(&config.crdt, ctx);
        node
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::State { objects, upto } => {
                self.detect_data_loss(from, &objects);
                self.merge_and_ack(from, objects, upto, ctx);
            }
            Message::Delta { objects, upto } => self.merge_and_ack(from, objects, Some(upto), ctx),
            Message::Rumor { objects, numbers } => self.on_rumor(from, objects, numbers, ctx),
            Message::Told { numbers, knew } => self.on_rumor_feedback(&numbers, knew, ctx),
            Message::Hashes(number, hashes) => {
                if self.seen_messages.is_new(number) {
                    self.on_hashes(from, &hashes, ctx);
                }
            }
            Message::Leaves { number, objects, leaves, asks } => {
                if self.seen_messages.is_new(number) {
                    self.on_leaves(from, objects, leaves, asks, ctx);
                }
            }
            Message::Tree { message, objects } => self.on_tree_message(from, message, objects, ctx),
            Message::Ack { upto } => self.delta_buffer.acknowledge(from, upto, self.nodes as usize - 1),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let Timer::Tree(tree_timer) = timer {
            return self.on_tree_timer(tree_timer, ctx);
        }
        self.rounds = self.rounds.wrapping_add(1);
        for other in self.pick_peers(ctx) {
            match self.crdt.dissemination {
                Dissemination::Push => self.push_to(other, ctx),
                Dissemination::Rumor { compare_every, .. } => {
                    self.send_rumors(other, ctx);
                    if compare_every > 0 && self.rounds.is_multiple_of(compare_every) {
                        self.begin_comparison(other, ctx);
                    }
                }
                Dissemination::AntiEntropy(_) => self.begin_comparison(other, ctx),
                Dissemination::Plumtree { compare_every, .. } => {
                    if compare_every > 0 && self.rounds.is_multiple_of(compare_every) {
                        self.begin_comparison(other, ctx);
                    }
                }
            }
        }
        ctx.arm(Timer::Turn, self.crdt.interval);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let Request { id, operation, .. } = request;
        let fresh = State::new(self.crdt.kind);
        let current = self.objects.states.get(&operation.key).unwrap_or(&fresh);
        let answer = match &operation.call {
            Call::Read => current.value(),
            Call::Contains(element) => {
                Value::Bool(matches!(current.value(), Value::List(all) if all.contains(element)))
            }
            _ if self.last_serials.get(&id.process).is_some_and(|serial| *serial >= id.serial) => {
                ctx.mark("known update");
                Value::Nil
            }
            call => {
                // Only last-writer-wins registers have timestamps, so clock faults have no effect on the other types.
                let wall = if self.crdt.kind == Kind::LwwRegister { ctx.wall().0 } else { 0 };
                let author = Author { node: self.author, wall };
                let Some(delta) = current.delta(call, author) else {
                    return ctx.reply(id, Reply::Rejected);
                };
                let delta = Objects { states: [(operation.key, delta)].into() };
                self.last_serials.insert(id.process, id.serial);
                self.apply_delta(delta, None, Some((id.process, id.serial)), ctx);
                Value::Nil
            }
        };
        self.send_when_durable(Outgoing::Reply(id, Reply::value(answer)), ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if !self.wal.synced(sync, result, ctx) {
            return ctx.halt("the disk failed");
        }
        while let Some(out) = self.waiting.pop_durable(self.wal.durable()) {
            out.send(ctx);
        }
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.carries(visit);
    }
}

/// Returns a new replica ID for a node that restarts with an empty disk.
fn new_replica_id(me: Peer, nodes: u32, life: u32) -> Peer {
    Peer::node(nodes.wrapping_mul(life - 1).wrapping_add(me.raw()) % (1 << 31))
}

impl Outgoing {
    fn send(self, ctx: &mut Ctx<'_>) {
        match self {
            Outgoing::Send(to, message) => ctx.send(to, message),
            Outgoing::Reply(id, reply) => ctx.reply(id, reply),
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
    pub(super) fn glance(&self, snapshot: &mut StateSnapshot) {
        for key in snapshot.keys().to_vec() {
            match self.objects.states.get(&key) {
                Some(state) => snapshot.object(key, state.value()),
                None => snapshot.object(key, StateSnapshot::NO_VALUE),
            }
        }
    }

    /// Sends a message or reply once all log writes so far are durable.
    pub(super) fn send_when_durable(&mut self, out: Outgoing, ctx: &mut Ctx<'_>) {
        if self.wal.written_lsn() > self.wal.durable() {
            self.waiting.push(self.wal.written_lsn(), out);
        } else {
            out.send(ctx);
        }
    }

    /// Allocates an anti-entropy message ID. IDs start at a random value on each boot, so they differ across nodes and
    /// restarts.
    pub(super) fn number(&mut self) -> u64 {
        self.number += 1;
        self.number
    }

    /// Joins a delta from another node, and returns whether the state changed.
    pub(super) fn merge_delta(&mut self, delta: Objects, from: Option<Peer>, ctx: &mut Ctx<'_>) -> bool {
        self.apply_delta(delta, from, None, ctx)
    }

    /// Joins a delta into the state. If the state changed, logs the delta and spreads it. The client's request ID in
    /// `update` goes into the same log record, so a crash preserves both or neither.
    fn apply_delta(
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
            match self.crdt.dissemination {
                Dissemination::Rumor { .. } => self.rumors.begin(delta),
                Dissemination::Push if self.crdt.mode == DeltaMode::Deltas => {
                    self.delta_buffer.add(delta, from)
                }
                Dissemination::Plumtree { .. } if from.is_none() => self.broadcast(delta, ctx),
                Dissemination::Push | Dissemination::AntiEntropy(_) | Dissemination::Plumtree { .. } => {}
            }
        }
        changed
    }

    /// Checks a peer's full state for data loss. A peer that lacks deltas it has acknowledged has lost its disk, and
    /// will receive everything again.
    fn detect_data_loss(&mut self, from: Peer, theirs: &Objects) {
        let Some(mut all) = self.delta_buffer.unacknowledged(from) else { return };
        all.join(theirs);
        if all.join(&self.objects) {
            self.delta_buffer.forget(from);
        }
    }

    fn merge_and_ack(&mut self, from: Peer, objects: Objects, upto: Option<u64>, ctx: &mut Ctx<'_>) {
        if self.merge_delta(objects, Some(from), ctx) {
            ctx.mark("merged");
        }
        if let Some(upto) = upto {
            self.send_when_durable(Outgoing::Send(from, Message::Ack { upto }), ctx);
        }
    }

    /// Picks up to `fanout` distinct random peers.
    fn pick_peers(&self, ctx: &mut Ctx<'_>) -> Vec<Peer> {
        let me = ctx.me().index() as u32;
        let others = self.nodes.saturating_sub(1);
        // A partial Fisher–Yates shuffle that stores only the swapped positions.
        let mut moved: BTreeMap<u32, u32> = BTreeMap::new();
        let at = |moved: &BTreeMap<u32, u32>, index: u32| {
            moved.get(&index).copied().unwrap_or(if index < me { index } else { index + 1 })
        };
        let pick = |index: u32| {
            let draw = index + ctx.rng().below(u64::from(others - index)) as u32;
            let (first, drawn) = (at(&moved, index), at(&moved, draw));
            moved.insert(draw, first);
            Peer::node(drawn)
        };
        (0..self.crdt.fanout.min(others)).map(pick).collect()
    }

    fn push_to(&mut self, other: Peer, ctx: &mut Ctx<'_>) {
        if self.objects.states.is_empty() {
            return;
        }
        let due = match self.crdt.mode {
            DeltaMode::States => PendingSync::State,
            DeltaMode::Deltas => self.delta_buffer.due(other),
        };
        let message = match due {
            PendingSync::Nothing => return,
            PendingSync::Deltas(objects) => {
                ctx.mark("delta sent");
                Message::Delta { objects, upto: self.delta_buffer.next() }
            }
            PendingSync::State => {
                ctx.mark("state sent");
                let upto = (self.crdt.mode == DeltaMode::Deltas).then(|| self.delta_buffer.next());
                Message::State { objects: self.objects.clone(), upto }
            }
        };
        self.send_when_durable(Outgoing::Send(other, message), ctx);
    }
}
