//! The quorum node: its state as replica and coordinator, and the dispatch of messages and timers.
//!
//! The handlers are in `coordinator`, `replica`, `anti_entropy` and `liveness`.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use sim_core::collections::FxIndexMap;
use sim_core::observers::recording::StateSnapshot;
use sim_core::{Context, Node, PayloadItem, Peer, Request, SyncId, SyncResult, Time};

use super::coordinator::PendingOp;
use super::dedup::DedupTable;
use super::membership::QuorumConfig;
use super::message::{Epoch, Message, OpId, Timer};
use super::pbs::{PendingProbe, WaitingProbe};
use super::reconfigure::Reconfiguration;
use super::replica::{Hint, StoredKey};
use super::storage::{Restored, Storage};
use super::versions::{Cell, Object};
use crate::kit::detector::PeerMonitor;
use crate::kit::incarnation::{DuplicateFilter, initial_id};

/// A node of a quorum system. It acts as both replica and coordinator.
#[derive(Debug)]
pub struct QuorumNode {
    pub(super) shared: Arc<QuorumConfig>,
    pub(super) me: Peer,
    pub(super) storage: Storage,
    /// Keys that this node stores as a replica.
    pub(super) held: BTreeMap<Object, StoredKey>,
    /// Hinted writes, keyed by intended replica and object.
    pub(super) hints: BTreeMap<(Peer, Object), Hint>,
    /// Write attempts seen here, used to deduplicate retries.
    pub(super) attempts: DedupTable,
    /// IDs of recent anti-entropy messages, used to drop duplicates.
    pub(super) seen_anti_entropy: DuplicateFilter,
    /// Operations that this node is coordinating, in no meaningful order. A handler takes an operation out while it
    /// works on it.
    pub(super) operations: FxIndexMap<OpId, Box<PendingOp>>,
    /// The operation that left `operations` last. Only the player's diagram reads it.
    pub(super) last_finished: Option<(OpId, Box<PendingOp>)>,
    /// Random ID of this incarnation (one run of the node, from boot to crash). Operation IDs count up from this value.
    pub(super) incarnation: u64,
    /// Highest hybrid logical clock timestamp issued or seen.
    pub(super) latest_stamp: u64,
    /// Versions that this node created as a coordinator since its last boot and that no later version has superseded.
    /// Used only with dotted version vectors.
    pub(super) written: BTreeMap<Object, Cell>,
    /// Latest ring epoch known to this node. The epoch advances with each step of a membership change.
    pub(super) epoch: Epoch,
    pub(super) reconfiguration: Reconfiguration,
    /// Unacknowledged keys being streamed to new replicas, with the ID of each transfer.
    pub(super) streaming: BTreeMap<(Peer, Object), OpId>,
    /// Last ID assigned to an operation, message or version.
    pub(super) last_id: OpId,
    /// Probe reads that this node has started. A probe read measures when a write becomes visible.
    pub(super) probes: BTreeMap<OpId, PendingProbe>,
    /// Other nodes' probe reads that are waiting for a version to arrive here.
    pub(super) waiting_probes: Vec<WaitingProbe>,
    /// Recent states of each key with their arrival times. Recorded only if `probe` is enabled.
    pub(super) arrivals: BTreeMap<Object, VecDeque<(Time, Cell)>>,
    /// Failure detector for each monitored node, and whether the node is suspected. Empty without `liveness`.
    pub(super) watches: BTreeMap<Peer, (PeerMonitor, bool)>,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

/// Maximum number of hints shown in a state snapshot.
const MAX_HINTS_SHOWN: usize = 4;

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
        let life = initial_id(ctx.rng());
        let Restored { storage, held, hints, attempts, epoch, refused } =
            Storage::open(&config.quorum, life, ctx);
        let mut node = QuorumNode {
            shared: config.clone(),
            me: ctx.me(),
            storage,
            held,
            hints,
            attempts,
            seen_anti_entropy: DuplicateFilter::default(),
            operations: FxIndexMap::default(),
            last_finished: None,
            incarnation: life,
            latest_stamp: 0,
            written: BTreeMap::new(),
            epoch,
            reconfiguration: Reconfiguration::default(),
            streaming: BTreeMap::new(),
            last_id: life,
            probes: BTreeMap::new(),
            waiting_probes: Vec::new(),
            arrivals: BTreeMap::new(),
            watches: BTreeMap::new(),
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
                if self.check_epoch(from, epoch, ctx) {
                    self.on_write(from, number, object, &cell, home, (cause, of), ctx);
                }
            }
            Message::Ack { number, object, home, cause } => {
                self.on_ack(from, number, object, home, cause, ctx)
            }
            Message::Read { number, object, epoch, again } => {
                if self.check_epoch(from, epoch, ctx) {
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
                if self.seen_anti_entropy.is_new(number) {
                    self.on_tree(from, depth, &nodes, ctx);
                }
            }
            Message::Leaves { number, leaves, cells, back } => {
                if self.seen_anti_entropy.is_new(number) {
                    self.on_leaves(from, &leaves, cells, back, ctx);
                }
            }
            Message::Ring { epoch } => self.on_ring(from, epoch, ctx),
            Message::Followed { epoch } => self.on_epoch_ack(from, epoch, ctx),
            Message::Heartbeat { number } => self.on_heartbeat(from, number, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Fallback(number) => self.on_fallback_timeout(number, ctx),
            Timer::Deadline(number) => self.on_deadline(number, ctx),
            Timer::Handoff => self.on_handoff(ctx),
            Timer::AntiEntropy => self.start_anti_entropy(ctx),
            Timer::Purge => self.purge(ctx),
            Timer::Lead => self.on_lead(ctx),
            Timer::Move => self.stream_keys(ctx),
            Timer::Unseen(number) => self.on_probe_timeout(number, ctx),
            Timer::Heartbeat => self.send_heartbeats(ctx),
            Timer::Committed(id) => self.on_commit_wait_done(id, ctx),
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

    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.carries(emit);
    }
}

impl QuorumNode {
    /// Arms the periodic timers and resumes any membership change.
    fn start(&mut self, ctx: &mut Ctx<'_>) {
        let shared = self.shared.clone();
        // A random phase staggers the timers of nodes that start together.
        let phase = ctx.rng().unit();
        if let Some(sloppy) = shared.quorum.sloppy {
            ctx.arm(Timer::Handoff, sloppy.handoff_interval.times(phase));
        }
        if let Some(compare) = shared.quorum.anti_entropy {
            ctx.arm(Timer::AntiEntropy, compare.interval.times(phase));
        }
        if let Some(age) = shared.quorum.tombstone_ttl {
            ctx.arm(Timer::Purge, age);
        }
        self.start_watching(ctx);
        self.resume_reconfiguration(ctx);
    }

    /// Returns a new ID, unique across this node's incarnations.
    pub(super) fn next_id(&mut self) -> OpId {
        self.last_id += 1;
        self.last_id
    }

    /// Adds to a state snapshot the values of the keys that it asks for, the first few hints and the suspected nodes.
    pub(super) fn glance(&self, snapshot: &mut StateSnapshot) {
        for key in snapshot.keys().to_vec() {
            match self.held.get(&key) {
                Some(held) => snapshot.object(key, held.cell.answer()),
                None => snapshot.object(key, StateSnapshot::NO_VALUE),
            }
        }
        for ((home, key), hint) in self.hints.iter().take(MAX_HINTS_SHOWN) {
            let name = key.map_or_else(|| "object".to_string(), |key| format!("x{key}"));
            snapshot.item("kept for others", format_args!("{name} for {home}"), hint.cell.answer());
        }
        for (peer, _) in self.watches.iter().filter(|(_, (_, suspected))| *suspected) {
            snapshot.item("suspects", peer, "suspected");
        }
    }

    /// Returns this replica's versions of a key.
    #[must_use]
    pub fn held(&self, object: Object) -> Option<&StoredKey> {
        self.held.get(&object)
    }

    /// Returns the latest ring epoch known to this node.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Returns the hinted writes, keyed by intended replica and object.
    #[must_use]
    pub fn kept_for_others(&self) -> &BTreeMap<(Peer, Object), Hint> {
        &self.hints
    }

    /// Returns the configuration shared by all nodes.
    #[must_use]
    pub fn shared(&self) -> &QuorumConfig {
        &self.shared
    }

    /// Returns all keys that this node stores as a replica.
    #[must_use]
    pub fn all_held(&self) -> &BTreeMap<Object, StoredKey> {
        &self.held
    }

    /// Returns the number of stored hints.
    #[must_use]
    pub fn hints(&self) -> usize {
        self.hints.len()
    }
}
