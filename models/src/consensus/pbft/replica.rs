//! A PBFT replica: its state, its waiting requests, and its on-disk log.
//!
//! The protocol is implemented in `agreement`, `checkpoint`, `view_change` and `status`. `byzantine` alters the
//! messages of Byzantine replicas. A replica also sends messages to itself, and handles them without using the network.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use sim_core::{Answer, Context, Node, PayloadItem, Peer, Reply, Request as Ask, SyncId, SyncResult, Time};

use super::agreement::Slot;
use super::byzantine::Lie;
use super::checkpoint::Checkpoints;
use super::config::{ByzantineBehavior, Pbft};
use super::message::{Message, NewView, Request, Sequence, Timer, Value, View, ViewChange};
use super::record::Record;
use crate::kit::wal::Journal;
use crate::kit::{DenseMap, KvStore};

/// Boot configuration shared by all nodes.
#[derive(Debug)]
pub struct NodeConfig {
    /// The model's settings from the scenario.
    pub settings: Pbft,
    /// Number of client library nodes.
    pub libraries: u32,
    /// The number of replicas and the size of a quorum, with their defaults resolved.
    pub(super) replica_count: u32,
    pub(super) quorum: usize,
}

impl NodeConfig {
    pub(crate) fn new(settings: Pbft, libraries: u32) -> NodeConfig {
        NodeConfig {
            replica_count: settings.replicas(),
            quorum: settings.quorum() as usize,
            settings,
            libraries,
        }
    }

    /// Iterates over all replicas.
    pub(super) fn replicas(&self) -> impl Iterator<Item = Peer> + use<> {
        (0..self.replica_count).map(Peer::node)
    }

    /// Returns the primary of a view (§4).
    pub(super) fn primary(&self, view: View) -> Peer {
        Peer::node((view % u64::from(self.replica_count)) as u32)
    }

    /// Returns a replica's Byzantine behaviour, or `None` if it is honest.
    pub(super) fn lie(&self, replica: Peer) -> Option<ByzantineBehavior> {
        let liar = self.settings.byzantine.iter().find(|liar| Peer::node(liar.replica) == replica);
        liar.map(|liar| liar.behavior)
    }

    /// Returns the library node that serves `client`.
    fn library(&self, client: Peer) -> Peer {
        Peer::node(self.replica_count + client.index() as u32 % self.libraries)
    }
}

/// One of the nodes that order and execute requests.
#[derive(Debug)]
pub struct Replica {
    pub(super) shared: Arc<NodeConfig>,
    pub(super) me: Peer,
    /// The on-disk log. Also holds outgoing messages until the log is durable. A receiver of `None` means all replicas.
    journal: Journal<(Option<Peer>, Message)>,
    pub(super) view: View,
    /// Whether a view change is in progress: this replica has voted for `view`, which has not started yet.
    pub(super) is_changing: bool,
    /// The message log (§4): the state of each sequence number.
    pub(super) slots: DenseMap<Slot>,
    /// Sequence number of the last executed request.
    pub(super) executed: Sequence,
    pub(super) machine: KvStore,
    pub(super) checkpoints: Checkpoints,
    /// Each replica's latest view-change vote.
    pub(super) changes: BTreeMap<Peer, Arc<ViewChange>>,
    /// The `NewView` message that started the current view.
    pub(super) new_view: Option<Arc<NewView>>,
    /// Number of view changes since this replica last executed a request in a view that had started.
    pub(super) failed_views: u32,
    /// Requests that are not executed yet, oldest first.
    pub(super) waiting: VecDeque<PendingRequest>,
    /// For each client process, the serial number and result of its latest operation.
    pub(super) results: BTreeMap<u32, (u32, Answer)>,
    /// Highest sequence number seen in a message from any replica.
    pub(super) highest_seen: Sequence,
    /// The sequence number that this replica was waiting for at the previous progress check, if any.
    pub(super) last_awaited: Option<Sequence>,
    /// Time at which `Timer::Suspect` fires, if it is set.
    pub(super) view_deadline: Option<Time>,
    /// The latest lie to each receiver. Only the player reads it.
    pub(super) lies: BTreeMap<Peer, Lie>,
}

/// A request that awaits execution.
#[derive(Debug)]
pub(super) struct PendingRequest {
    pub(super) request: Arc<Request>,
    /// The latest view in which the request received a sequence number.
    pub(super) view: Option<View>,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Replica {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Replica {
        let mut records = Vec::new();
        let journal = Journal::open(ctx, |record| records.extend(Record::read(record)));
        let mut replica = Replica {
            shared: shared.clone(),
            me: ctx.me(),
            journal,
            view: 0,
            is_changing: false,
            slots: DenseMap::default(),
            executed: 0,
            machine: KvStore::new(true),
            checkpoints: Checkpoints::default(),
            changes: BTreeMap::new(),
            new_view: None,
            failed_views: 0,
            waiting: VecDeque::new(),
            results: BTreeMap::new(),
            highest_seen: 0,
            last_awaited: None,
            view_deadline: None,
            lies: BTreeMap::new(),
        };
        records.into_iter().for_each(|record| replica.restore(record));
        replica.report_role(ctx);
        if replica.is_changing {
            replica.send_view_change(ctx);
        }
        if ctx.life() > 1 {
            replica.announce_checkpoint(replica.checkpoints.latest(), ctx);
            replica.send_status(ctx);
        }
        ctx.arm(Timer::Look, shared.settings.client_timeout);
        replica
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Submit(request) => self.on_submit(from, request, ctx),
            Message::PrePrepare { view, sequence, value } => {
                self.on_pre_prepare(from, view, sequence, value, ctx);
            }
            Message::Prepare { view, sequence, digest } => {
                self.echo_votes(from, view, sequence, digest, ctx);
                self.on_vote(from, (view, digest), sequence, |slot| &mut slot.prepares, ctx);
            }
            Message::Commit { view, sequence, digest } => {
                self.on_vote(from, (view, digest), sequence, |slot| &mut slot.commits, ctx);
            }
            Message::Checkpoint { sequence, digest } => self.on_checkpoint(from, sequence, digest, ctx),
            Message::ViewChange(change) => self.on_view_change(change, ctx),
            Message::NewView(new) => self.on_new_view(&new, ctx),
            Message::Status { view, is_changing, stable, executed } => {
                self.on_status(from, (view, !is_changing), stable, executed, ctx);
            }
            Message::Learn { first, values } => self.on_learn(first, values, ctx),
            Message::State { sequence, state } => self.on_state(sequence, state, ctx),
            Message::Result { .. } => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Suspect => self.start_view_change(self.view + 1, ctx),
            Timer::Look => self.check_progress(ctx),
            Timer::Unanswered(_) => {}
        }
    }

    /// Redirects a client to its library node, because clients do not talk to replicas directly.
    fn on_request(&mut self, incoming: Ask, ctx: &mut Ctx<'_>) {
        ctx.reply(incoming.id, Reply::Redirect(Some(self.shared.library(incoming.id.client))));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.send_released(ctx);
        }
    }

    fn progress(&self) -> u64 {
        self.executed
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

impl Replica {
    /// Returns the number of Byzantine replicas tolerated (f in the paper).
    pub(super) fn faulty(&self) -> usize {
        self.shared.settings.f as usize
    }

    /// Returns whether this replica is the primary of a view that has started.
    pub(super) fn is_primary(&self) -> bool {
        !self.is_changing && self.shared.primary(self.view) == self.me
    }

    pub(super) fn role(&self) -> &'static str {
        match self.is_changing {
            true => "view-change",
            false if self.is_primary() => "primary",
            false => "backup",
        }
    }

    pub(super) fn report_role(&self, ctx: &mut Ctx<'_>) {
        ctx.status(self.role(), self.view);
    }

    pub(super) fn others(&self) -> impl Iterator<Item = Peer> + use<> {
        let me = self.me;
        self.shared.replicas().filter(move |peer| *peer != me)
    }

    /// Appends a record to the on-disk log.
    pub(super) fn persist(&mut self, record: &Record, ctx: &mut Ctx<'_>) {
        self.journal.append(ctx, |out| record.write(out));
    }

    /// Sends a message to every replica, including this one, once all log writes so far are durable.
    pub(super) fn multicast(&mut self, message: Message, ctx: &mut Ctx<'_>) {
        self.journal.wait((None, message), ctx);
        self.send_released(ctx);
    }

    /// Sends a message to one replica once all log writes so far are durable.
    pub(super) fn send_durably(&mut self, to: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.journal.wait((Some(to), message), ctx);
        self.send_released(ctx);
    }

    fn send_released(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((to, message)) = self.journal.released() {
            if let Some(to) = to {
                self.release(to, message, ctx);
                continue;
            }
            self.others().for_each(|peer| self.release(peer, message.clone(), ctx));
            self.on_message(self.me, message, ctx);
        }
    }

    /// Replays one record from the disk.
    fn restore(&mut self, record: Record) {
        match record {
            Record::View { view, is_changing } => (self.view, self.is_changing) = (view, is_changing),
            Record::Accepted { sequence, proposal } => {
                self.slots.entry(sequence).get_or_insert_default().accepted = Some(proposal);
            }
            Record::Prepared { sequence } => {
                let slot = self.slots.entry(sequence).get_or_insert_default();
                slot.prepared = slot.accepted.clone();
            }
            Record::Executed { value } => {
                self.slots.entry(self.executed + 1).get_or_insert_default().decided = Some(value.clone());
                self.apply_next(&value);
            }
            Record::Stable { sequence } => self.collect_garbage(sequence),
            Record::State { sequence, state } => _ = self.install_state(sequence, state),
        }
    }

    /// Applies the next value to the state machine, takes a checkpoint if one is due, and returns the result for the
    /// client.
    pub(super) fn apply_next(&mut self, value: &Value) -> Option<Answer> {
        self.executed += 1;
        let command = value.as_ref().map(|request| &request.command);
        let answer = command.and_then(|command| self.machine.apply(command, true));
        if let (Some(command), Some(answer)) = (command, &answer)
            && self.results.get(&command.process).is_none_or(|(latest, _)| *latest <= command.serial)
        {
            self.results.insert(command.process, (command.serial, answer.clone()));
        }
        if self.executed.is_multiple_of(self.shared.settings.checkpoint_period) {
            self.checkpoints.take(self.executed, &self.machine);
        }
        answer
    }
}
