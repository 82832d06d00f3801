//! A replica: its state, the requests that it waits for, and what it keeps on disk.
//!
//! The protocol's parts are methods in files of their own: `agreement`, `checkpoint`, `view_change` and `status`. `liar` changes
//! what a liar sends. A replica sends messages to itself as well, and handles them at once.

use std::collections::VecDeque;
use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::disk::{SyncId, SyncResult};
use sim_core::history::Answer;
use sim_core::node::{Context, Node, Reply, Request as Ask};
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;

use super::agreement::Slot;
use super::checkpoint::Checkpoints;
use super::config::{Lie, Pbft};
use super::message::{Message, NewView, Request, Sequence, Timer, Value, View, ViewChange};
use super::record::Record;
use crate::kit::KvStore;
use crate::wal::Journal;

/// What every node is booted with.
#[derive(Debug)]
pub struct Shared {
    /// The settings.
    pub settings: Pbft,
    /// Number of clients' libraries.
    pub libraries: u32,
}

impl Shared {
    /// All replicas.
    pub(super) fn replicas(&self) -> impl Iterator<Item = Peer> + use<> {
        (0..self.settings.replicas()).map(Peer::node)
    }

    /// The primary of a view (§4).
    pub(super) fn primary(&self, view: View) -> Peer {
        Peer::node((view % u64::from(self.settings.replicas())) as u32)
    }

    /// The lie of a replica, if it is a liar.
    pub(super) fn lie(&self, replica: Peer) -> Option<Lie> {
        let liar = self.settings.liars.iter().find(|liar| Peer::node(liar.replica) == replica);
        liar.map(|liar| liar.lie)
    }

    /// The library of a client.
    fn library(&self, client: Peer) -> Peer {
        Peer::node(self.settings.replicas() + client.index() as u32 % self.libraries)
    }
}

/// A replica.
#[derive(Debug)]
pub struct Replica {
    pub(super) shared: Arc<Shared>,
    pub(super) me: Peer,
    /// Its disk. Messages to one replica or to all wait until what they promise is durable.
    journal: Journal<(Option<Peer>, Message)>,
    pub(super) view: View,
    /// It has voted for its view, which has not begun.
    pub(super) is_changing: bool,
    /// The message log (§4): what it knows of each sequence number.
    pub(super) slots: SortedMap<Sequence, Slot>,
    /// Number of the last request that it has executed.
    pub(super) executed: Sequence,
    pub(super) machine: KvStore,
    pub(super) checkpoints: Checkpoints,
    /// The latest vote of each replica for a view.
    pub(super) changes: SortedMap<Peer, Arc<ViewChange>>,
    /// The message that began its view.
    pub(super) begun: Option<Arc<NewView>>,
    /// Number of view changes since it has last executed the request that it had waited for longest.
    pub(super) failures: u32,
    /// Requests that it has not executed, oldest first.
    pub(super) waiting: VecDeque<Waiting>,
    /// For each client's process, the latest operation and its answer.
    pub(super) results: SortedMap<u32, (u32, Answer)>,
    /// The last number that it has heard of.
    pub(super) heard: Sequence,
    /// What it waited for when it last looked: the number of the next request.
    pub(super) looked: Option<Sequence>,
}

/// A request that a replica waits for.
#[derive(Debug)]
pub(super) struct Waiting {
    pub(super) request: Arc<Request>,
    /// The last view in which it has got a sequence number.
    pub(super) view: Option<View>,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Replica {
    type Config = Arc<Shared>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;

    fn boot(shared: &Arc<Shared>, ctx: &mut Ctx<'_>) -> Replica {
        let mut records = Vec::new();
        let journal = Journal::open(ctx, |record| records.extend(Record::read(record)));
        let mut replica = Replica {
            shared: shared.clone(),
            me: ctx.me(),
            journal,
            view: 0,
            is_changing: false,
            slots: SortedMap::new(),
            executed: 0,
            machine: KvStore::new(true),
            checkpoints: Checkpoints::default(),
            changes: SortedMap::new(),
            begun: None,
            failures: 0,
            waiting: VecDeque::new(),
            results: SortedMap::new(),
            heard: 0,
            looked: None,
        };
        records.into_iter().for_each(|record| replica.restore(record));
        replica.tell_role(ctx);
        if replica.is_changing {
            replica.vote(ctx);
        }
        if ctx.life() > 1 {
            replica.announce_checkpoint(replica.checkpoints.latest(), ctx);
            replica.ask(ctx);
        }
        ctx.arm(Timer::Look, shared.settings.resend);
        replica
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Submit(request) => self.on_submit(from, request, ctx),
            Message::PrePrepare { view, sequence, value } => {
                self.on_pre_prepare(from, view, sequence, value, ctx);
            }
            Message::Prepare { view, sequence, digest } => {
                self.confirm(from, view, sequence, digest, ctx);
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
            Timer::Suspect => self.leave(self.view + 1, ctx),
            Timer::Look => self.look(ctx),
            Timer::Unanswered(_) => {}
        }
    }

    /// Clients reach the replicas through their libraries.
    fn on_request(&mut self, ask: Ask, ctx: &mut Ctx<'_>) {
        ctx.reply(ask.id, Reply::Redirect(Some(self.shared.library(ask.id.client))));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.release(ctx);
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

    fn carries(message: &Message, tell: &mut dyn FnMut(Carried<'_>)) {
        message.carries(tell);
    }
}

impl Replica {
    /// The paper's f.
    pub(super) fn faulty(&self) -> usize {
        self.shared.settings.faulty as usize
    }

    /// Whether it assigns sequence numbers.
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

    pub(super) fn tell_role(&self, ctx: &mut Ctx<'_>) {
        ctx.status(self.role(), self.view);
    }

    pub(super) fn others(&self) -> impl Iterator<Item = Peer> + use<> {
        let me = self.me;
        self.shared.replicas().filter(move |peer| *peer != me)
    }

    /// Appends a record to its log on disk.
    pub(super) fn keep(&mut self, record: &Record, ctx: &mut Ctx<'_>) {
        self.journal.append(ctx, |out| record.write(out));
    }

    /// Sends a message to every replica, this one included, once everything so far is durable.
    pub(super) fn multicast(&mut self, message: Message, ctx: &mut Ctx<'_>) {
        self.journal.wait((None, message), ctx);
        self.release(ctx);
    }

    /// The same for one replica.
    pub(super) fn send_durably(&mut self, to: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.journal.wait((Some(to), message), ctx);
        self.release(ctx);
    }

    fn release(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((to, message)) = self.journal.released() {
            if let Some(to) = to {
                self.send(to, message, ctx);
                continue;
            }
            self.others().for_each(|peer| self.send(peer, message.clone(), ctx));
            self.on_message(self.me, message, ctx);
        }
    }

    /// Takes in a record from its disk.
    fn restore(&mut self, record: Record) {
        match record {
            Record::View { view, is_changing } => (self.view, self.is_changing) = (view, is_changing),
            Record::Accepted { sequence, proposal } => {
                self.slots.entry(sequence).or_default().accepted = Some(proposal);
            }
            Record::Prepared { sequence } => {
                let slot = self.slots.entry(sequence).or_default();
                slot.prepared = slot.accepted.clone();
            }
            Record::Executed { value } => {
                self.slots.entry(self.executed + 1).or_default().decided = Some(value.clone());
                self.perform(&value);
            }
            Record::Stable { sequence } => self.forget(sequence),
            Record::State { sequence, state } => _ = self.load(sequence, state),
        }
    }

    /// Executes the next value. Returns the answer to its client.
    pub(super) fn perform(&mut self, value: &Value) -> Option<Answer> {
        self.executed += 1;
        let command = value.as_ref().map(|request| &request.command);
        let answer = command.and_then(|command| self.machine.apply(command, true));
        if let (Some(command), Some(answer)) = (command, &answer)
            && self.results.get(&command.process).is_none_or(|(latest, _)| *latest <= command.serial)
        {
            self.results.insert(command.process, (command.serial, answer.clone()));
        }
        if self.executed.is_multiple_of(self.shared.settings.checkpoint) {
            self.checkpoints.take(self.executed, &self.machine);
        }
        answer
    }
}
