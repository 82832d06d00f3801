//! A Zab server: its state, its transaction log, and the handling of client requests.
//!
//! The protocol phases are in `election`, `recovery` (phases 1 and 2) and `broadcast` (phase 3). A leader also acts as
//! its own follower.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Context, Node, Operation, PayloadItem, Peer, Reply, Request, RequestId, SyncId, SyncResult};

use super::broadcast::{Following, Leading};
use super::config::{Reads, Zab};
use super::election::Election;
use super::message::{Epochs, Message, Timer};
use crate::kit::replicated_log::{Entry, Log, Position};
use crate::kit::wal::Journal;
use crate::kit::{Command, KvStore};

/// The configuration that all servers share.
#[derive(Debug)]
pub struct NodeConfig {
    pub settings: Zab,
    /// Number of servers.
    pub count: u32,
}

/// A Zab server.
#[derive(Debug)]
pub struct Server {
    pub(super) shared: Arc<NodeConfig>,
    pub(super) me: Peer,
    /// The write-ahead log. Also holds each outgoing message until the writes before it are durable.
    journal: Journal<(Peer, Message)>,
    pub(super) epochs: Epochs,
    /// The leader to which the last epoch was promised; `None` after a restart.
    pub(super) promised_to: Option<Peer>,
    pub(super) log: Log,
    /// Number of transactions applied to the key-value store.
    pub(super) delivered: u64,
    pub(super) machine: KvStore,
    /// The current election round.
    pub(super) round: u64,
    pub(super) role: Role,
    /// Client requests that await the delivery of their transaction, by process and serial number.
    pub(super) pending_requests: BTreeMap<(u32, u32), RequestId>,
    /// Reads that wait for this server to catch up.
    readers: Vec<PendingRead>,
    /// Sequence number of the latest `Sync` request.
    syncs: u64,
    /// Whether the connection to the leader was reset, and this server has not served clients since.
    pub(super) is_reconnecting: bool,
}

/// A server's role, with the state for that role.
#[derive(Debug)]
pub(super) enum Role {
    Looking(Election),
    Following(Following),
    Leading(Leading),
}

/// A read that waits for the server to catch up.
#[derive(Debug)]
struct PendingRead {
    id: RequestId,
    operation: Operation,
    /// The position that must be delivered before the read is served.
    after: Position,
    /// Sequence number of the unanswered `Sync` request, if any.
    sync: Option<u64>,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Server {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;
    const ONE_TOKEN: bool = true;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::RESETS_ONLY);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Server {
        let (mut epochs, mut log) = (Epochs::default(), Log::default());
        let journal = Journal::open(ctx, |record| match Epochs::read(record) {
            Some((known, end)) => {
                epochs = known;
                log.truncate(end);
            }
            None => log.restore(record),
        });
        let mut server = Server {
            shared: shared.clone(),
            me: ctx.me(),
            journal,
            epochs,
            promised_to: None,
            log,
            delivered: 0,
            machine: KvStore::new(true),
            round: 0,
            role: Role::Looking(Election::default()),
            pending_requests: BTreeMap::new(),
            readers: Vec::new(),
            syncs: 0,
            is_reconnecting: false,
        };
        server.start_election(ctx);
        server
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.note_liveness(from, &message, ctx);
        match message {
            Message::Vote { round, candidate, leads } => self.on_vote(from, round, candidate, leads, ctx),
            Message::CEpoch { promised } => self.on_cepoch(from, promised, ctx),
            Message::NewEpoch { epoch } => self.on_new_epoch(from, epoch, ctx),
            Message::AckEpoch { epoch, is_promise, current, history } => {
                self.on_ack_epoch(from, epoch, is_promise, (current, history), ctx);
            }
            Message::NewLeader { epoch, after, entries } => {
                self.on_new_leader(from, epoch, after, entries, ctx)
            }
            Message::Propose { epoch, after, entries } => self.on_propose(from, epoch, after, entries, ctx),
            Message::Ack { epoch, index } => self.on_ack(from, epoch, index, ctx),
            Message::Commit { epoch, index } => self.on_commit(from, epoch, index, ctx),
            // Reply only to the current leader, so that a deposed leader does not count this server as a follower.
            Message::Ping { epoch, index } if self.leader() == Some(from) => {
                ctx.send(from, Message::Pong);
                self.on_commit(from, epoch, index, ctx);
            }
            Message::Ping { .. } | Message::Pong => {}
            Message::Forward(command) => self.propose(command, ctx),
            Message::Sync { number } => {
                if self.is_active_leader() {
                    ctx.send(from, Message::Synced { number, last: self.log.last() });
                }
            }
            Message::Synced { number, last } => self.on_sync_reply(number, last, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Beat => self.on_heartbeat(ctx),
            Timer::Elected => self.end_election(ctx),
            Timer::Lost => self.start_election(ctx),
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let Request { id, operation, token, .. } = request;
        if !KvStore::offers(&operation.call) {
            return ctx.reply(id, Reply::Rejected);
        }
        if !self.serves() {
            return ctx.reply(id, Reply::Redirect(None));
        }
        let reads = self.shared.settings.reads;
        if operation.call.is_read_only() && reads != Reads::Log {
            let after = token.as_deref().and_then(Position::from_token).unwrap_or_default();
            return self.read(PendingRead { id, operation, after, sync: None }, ctx);
        }
        if let Some(answer) = self.machine.cached_result(id.process, id.serial) {
            ctx.mark("retry answered");
            return ctx.reply(id, Reply::Told(answer, self.last_delivered().token()));
        }
        self.pending_requests.insert((id.process, id.serial), id);
        let command = Command { process: id.process, serial: id.serial, operation };
        match &self.role {
            Role::Following(following) => ctx.send(following.leader, Message::Forward(command)),
            _ => self.propose(command, ctx),
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.release(ctx);
        }
    }

    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        match &mut self.role {
            Role::Following(following) if following.leader == peer => {
                self.is_reconnecting = true;
                self.start_election(ctx);
            }
            Role::Leading(leading) => _ = leading.last_contact.remove(&peer),
            _ => {}
        }
    }

    fn progress(&self) -> u64 {
        self.log.end()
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

impl Server {
    pub(super) fn others(&self) -> impl Iterator<Item = Peer> + use<> {
        let me = self.me;
        (0..self.shared.count).map(Peer::node).filter(move |peer| *peer != me)
    }

    pub(super) fn majority(&self) -> usize {
        self.shared.count as usize / 2 + 1
    }

    /// Returns whether this server may serve clients, which requires knowing that the leader's initial history is
    /// committed.
    pub(super) fn serves(&self) -> bool {
        match &self.role {
            Role::Looking(_) => false,
            Role::Following(following) => following.is_active,
            Role::Leading(_) => self.is_active_leader(),
        }
    }

    /// Appends the server's epochs to the write-ahead log.
    pub(super) fn persist_epochs(&mut self, ctx: &mut Ctx<'_>) {
        let (epochs, end) = (self.epochs, self.log.end());
        self.journal.append(ctx, |out| epochs.write(end, out));
    }

    /// Appends transactions to the history and to the write-ahead log.
    pub(super) fn append(&mut self, entries: impl IntoIterator<Item = Arc<Entry>>, ctx: &mut Ctx<'_>) {
        for entry in entries {
            let index = self.log.end() + 1;
            self.journal.append(ctx, |out| entry.write(index, out));
            self.log.push(entry);
        }
    }

    /// Sends a message once all earlier writes are durable. The receiver may be this server.
    pub(super) fn send_durably(&mut self, to: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.journal.wait((to, message), ctx);
        self.release(ctx);
    }

    fn release(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((to, message)) = self.journal.released() {
            if to == self.me {
                self.on_message(to, message, ctx);
            } else {
                ctx.send(to, message);
            }
        }
    }

    /// Returns the position of the last transaction applied to the key-value store.
    pub(super) fn last_delivered(&self) -> Position {
        self.log.position(self.delivered).unwrap_or_default()
    }

    /// Applies committed transactions in order, and replies to waiting clients.
    pub(super) fn deliver(&mut self, committed: u64, ctx: &mut Ctx<'_>) {
        while self.delivered < committed
            && let Some(entry) = self.log.get(self.delivered + 1).cloned()
        {
            self.delivered += 1;
            let Some(command) = &entry.command else { continue };
            let pending = self.pending_requests.remove(&(command.process, command.serial));
            let answer = self.machine.apply(command, pending.is_some());
            if let (Some(id), Some(answer)) = (pending, answer) {
                ctx.reply(id, Reply::Told(answer, self.last_delivered().token()));
            }
        }
        self.serve_reads(ctx);
    }

    fn serve_reads(&mut self, ctx: &mut Ctx<'_>) {
        let (seen, machine) = (self.last_delivered(), &self.machine);
        self.readers.retain(|reader| {
            let waits = reader.sync.is_some() || reader.after > seen;
            if !waits {
                ctx.reply(reader.id, Reply::Told(machine.read(&reader.operation), seen.token()));
            }
            waits
        });
    }

    /// Queues a read and serves it as soon as possible. With `Reads::Sync`, the server first catches up with the
    /// leader.
    fn read(&mut self, mut reader: PendingRead, ctx: &mut Ctx<'_>) {
        assert!(self.serves());
        if self.shared.settings.reads == Reads::Sync {
            if let Role::Following(following) = &self.role {
                self.syncs += 1;
                reader.sync = Some(self.syncs);
                ctx.send(following.leader, Message::Sync { number: self.syncs });
            } else {
                reader.after = self.log.last();
            }
        }
        let same = |other: &PendingRead| {
            (other.id.process, other.id.serial) == (reader.id.process, reader.id.serial)
        };
        self.readers.retain(|other| !same(other));
        self.readers.push(reader);
        self.serve_reads(ctx);
    }

    fn on_sync_reply(&mut self, number: u64, last: Position, ctx: &mut Ctx<'_>) {
        for reader in self.readers.iter_mut().filter(|reader| reader.sync == Some(number)) {
            reader.after = reader.after.max(last);
            reader.sync = None;
        }
        self.serve_reads(ctx);
    }

    /// Redirects all waiting reads to other servers.
    pub(super) fn redirect_reads(&mut self, ctx: &mut Ctx<'_>) {
        self.readers.drain(..).for_each(|reader| ctx.reply(reader.id, Reply::Redirect(None)));
    }
}
