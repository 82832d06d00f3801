//! The quorum node: its state as replica and coordinator, and the dispatch of messages and timers.
//!
//! The handlers are in `coordinator`, `replica`, `anti_entropy` and `liveness`.

use std::collections::VecDeque;
use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::disk::{SyncId, SyncResult};
use sim_core::node::{Context, Node, Request};
use sim_core::peer::Peer;
use sim_core::recording::Glance;
use sim_core::sorted::SortedMap;
use sim_core::time::Time;

use super::administration::Administration;
use super::attempts::Attempts;
use super::coordinator::Coordination;
use super::membership::QuorumConfig;
use super::message::{Epoch, Message, Number, Timer};
use super::probe::{Measuring, Waiting};
use super::replica::{Held, Hint};
use super::storage::{Restored, Storage};
use super::versions::{Cell, Object};
use crate::detector::Watch;
use crate::life::{Heard, first_number};

/// A node of a quorum system. It acts as both replica and coordinator.
#[derive(Debug)]
pub struct QuorumNode {
    pub(super) shared: Arc<QuorumConfig>,
    pub(super) me: Peer,
    pub(super) storage: Storage,
    /// Keys that this node stores as a replica.
    pub(super) held: SortedMap<Object, Held>,
    /// Hinted writes, keyed by intended replica and object.
    pub(super) hints: SortedMap<(Peer, Object), Hint>,
    /// Write attempts seen here, used to deduplicate retries.
    pub(super) attempts: Attempts,
    /// IDs of recent anti-entropy messages, used to drop duplicates.
    pub(super) compared: Heard,
    /// Operations that this node is coordinating.
    pub(super) operations: SortedMap<Number, Coordination>,
    /// Random ID of this incarnation. Operation IDs count up from this value.
    pub(super) life: u64,
    /// Highest hybrid logical clock timestamp issued or seen.
    pub(super) latest_stamp: u64,
    /// Unsuperseded versions that this incarnation created as a coordinator. Used only with dotted version vectors.
    pub(super) written: SortedMap<Object, Cell>,
    /// Latest ring epoch known to this node.
    pub(super) epoch: Epoch,
    pub(super) administration: Administration,
    /// Unacknowledged keys being streamed to new replicas, with the ID of each transfer.
    pub(super) moving: SortedMap<(Peer, Object), Number>,
    /// Last ID assigned to an operation, message or version.
    pub(super) last_number: Number,
    /// Probe reads that this node has started.
    pub(super) measuring: SortedMap<Number, Measuring>,
    /// Other nodes' probe reads that are waiting for a version to arrive here.
    pub(super) waiting: Vec<Waiting>,
    /// Recent states of each key with their arrival times. Recorded only if `probe` is enabled.
    pub(super) arrivals: SortedMap<Object, VecDeque<(Time, Cell)>>,
    /// Failure detector for each monitored node, and whether the node is suspected. Empty without `liveness`.
    pub(super) watches: SortedMap<Peer, (Watch, bool)>,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

/// Maximum number of hints shown in a state snapshot.
const HINTS_GLANCED: usize = 4;

impl Node for QuorumNode {
    type Config = Arc<QuorumConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = &[
        "write",
        "repair",
        "handoff",
        "transfer",
        "ack",
        "read",
        "response",
        "measure",
        "late",
        "tree",
        "leaves",
        "heartbeat",
        "ring",
    ];

    fn boot(config: &Arc<QuorumConfig>, ctx: &mut Ctx<'_>) -> QuorumNode {
        let life = first_number(ctx.rng());
        let Restored { storage, held, hints, attempts, epoch, refused } =
            Storage::open(&config.quorum, life, ctx);
        let mut node = QuorumNode {
            shared: config.clone(),
            me: ctx.me(),
            storage,
            held,
            hints,
            attempts,
            compared: Heard::default(),
            operations: SortedMap::new(),
            life,
            latest_stamp: 0,
            written: SortedMap::new(),
            epoch,
            administration: Administration::default(),
            moving: SortedMap::new(),
            last_number: life,
            measuring: SortedMap::new(),
            waiting: Vec::new(),
            arrivals: SortedMap::new(),
            watches: SortedMap::new(),
        };
        if refused {
            ctx.halt("log refused");
        } else {
            node.start(ctx);
        }
        node
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Write { number, object, cell, home, cause, epoch, of } => {
                if self.fits(from, epoch, ctx) {
                    self.on_write(from, number, object, &cell, home, (cause, of), ctx);
                }
            }
            Message::Ack { number, object, home, cause } => {
                self.on_ack(from, number, object, home, cause, ctx)
            }
            Message::Read { number, object, epoch, again } => {
                if self.fits(from, epoch, ctx) {
                    self.on_read(from, number, object, again, ctx);
                }
            }
            Message::Response { number, cell, arrived } => self.on_response(from, number, cell, arrived, ctx),
            Message::Measure { object, version, ended } => self.on_measure(object, version, ended, ctx),
            Message::Probe { number, object, version, behind } => {
                self.on_probe(from, number, (object, version), behind, ctx);
            }
            Message::Probed { number, late } => self.on_probed(from, number, late, ctx),
            Message::Late { number, by } => self.on_late(from, number, by, ctx),
            Message::Tree { number, depth, nodes } => {
                if self.compared.is_new(number) {
                    self.on_tree(from, depth, &nodes, ctx);
                }
            }
            Message::Leaves { number, leaves, cells, back } => {
                if self.compared.is_new(number) {
                    self.on_leaves(from, &leaves, cells, back, ctx);
                }
            }
            Message::Ring { epoch } => self.on_ring(from, epoch, ctx),
            Message::Followed { epoch } => self.on_followed(from, epoch, ctx),
            Message::Heartbeat { number } => self.on_heartbeat(from, number, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Fallback(number) => self.on_silence(number, ctx),
            Timer::Deadline(number) => self.on_deadline(number, ctx),
            Timer::Handoff => self.on_handoff(ctx),
            Timer::AntiEntropy => self.compare(ctx),
            Timer::Purge => self.purge(ctx),
            Timer::Lead => self.on_lead(ctx),
            Timer::Move => self.move_keys(ctx),
            Timer::Unseen(number) => self.on_unseen(number, ctx),
            Timer::Heartbeat => self.beat(ctx),
            Timer::Committed(id) => self.committed(id, ctx),
            Timer::Suspect(node) => self.on_suspicion(node, ctx),
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        self.coordinate(request, ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if !self.storage.synced(sync, result, ctx) {
            return ctx.halt("disk failed");
        }
        while let Some((to, message)) = self.storage.released() {
            ctx.send(to, message);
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

impl QuorumNode {
    /// Arms the periodic timers and resumes any membership change.
    fn start(&mut self, ctx: &mut Ctx<'_>) {
        let shared = self.shared.clone();
        // A random phase staggers the timers of nodes that start together.
        let phase = ctx.rng().unit();
        if let Some(sloppy) = shared.quorum.sloppy {
            ctx.arm(Timer::Handoff, sloppy.handoff.times(phase));
        }
        if let Some(compare) = shared.quorum.anti_entropy {
            ctx.arm(Timer::AntiEntropy, compare.every.times(phase));
        }
        if let Some(age) = shared.quorum.purge {
            ctx.arm(Timer::Purge, age);
        }
        self.start_watching(ctx);
        self.resume(ctx);
    }

    /// Returns a new ID, unique across this node's incarnations.
    pub(super) fn number(&mut self) -> Number {
        self.last_number += 1;
        self.last_number
    }

    /// Adds the tracked keys, the first few hints and the suspected nodes to a state snapshot.
    pub(super) fn glance(&self, glance: &mut Glance) {
        for key in glance.keys().to_vec() {
            match self.held.get(&key) {
                Some(held) => glance.object(key, held.cell.answer()),
                None => glance.object(key, "–"),
            }
        }
        for ((home, key), hint) in self.hints.iter().take(HINTS_GLANCED) {
            let name = key.map_or_else(|| "object".to_string(), |key| format!("x{key}"));
            glance.item("kept for others", format_args!("{name} for {home}"), hint.cell.answer());
        }
        for (peer, _) in self.watches.iter().filter(|(_, (_, suspected))| *suspected) {
            glance.item("suspects", peer, "suspected");
        }
    }

    /// Returns this replica's versions of a key.
    #[must_use]
    pub fn held(&self, object: Object) -> Option<&Held> {
        self.held.get(&object)
    }

    /// Returns the latest ring epoch known to this node.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Returns the hinted writes, keyed by intended replica and object.
    #[must_use]
    pub fn kept_for_others(&self) -> &SortedMap<(Peer, Object), Hint> {
        &self.hints
    }

    /// Returns the configuration shared by all nodes.
    #[must_use]
    pub fn shared(&self) -> &QuorumConfig {
        &self.shared
    }

    /// Returns all keys that this node stores as a replica.
    #[must_use]
    pub fn all_held(&self) -> &SortedMap<Object, Held> {
        &self.held
    }

    /// Returns the number of stored hints.
    #[must_use]
    pub fn hints(&self) -> usize {
        self.hints.len()
    }
}
