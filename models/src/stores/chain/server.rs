//! A chain server: its state, its task queue, and its handling of client requests (§3).
//!
//! The messages between neighbours are in `forwarding`.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use sim_core::{
    Context, Node, PayloadItem, Peer, Reply, Request, RequestId, SimDuration, SyncId, SyncResult, Time,
};

use super::config::Chain;
use super::forwarding::SuccessorProgress;
use super::message::{ChainConfiguration, Message, Timer, Update};
use crate::kit::replicated_log::{Entry, Log};
use crate::kit::wal::Journal;
use crate::kit::{Command, KvStore};

/// Boot configuration shared by all nodes.
#[derive(Debug)]
pub struct NodeConfig {
    /// The model's settings from the scenario.
    pub settings: Chain,
    /// Number of servers, which are the first nodes of the cluster. The master follows them.
    pub count: u32,
}

impl NodeConfig {
    /// Iterates over all servers, including spares.
    pub(super) fn servers(&self) -> impl Iterator<Item = Peer> + use<> {
        (0..self.count).map(Peer::node)
    }
}

/// A chain member or a spare.
#[derive(Debug)]
pub struct Server {
    pub(super) shared: Arc<NodeConfig>,
    pub(super) me: Peer,
    /// The on-disk log. Each write to it carries a log index, up to which the server applies updates once the write is
    /// durable.
    pub(super) journal: Journal<u64>,
    /// All updates in order (Hist in the paper).
    pub(super) log: Log,
    pub(super) machine: KvStore,
    /// Number of updates that are durable and applied to the state machine.
    pub(super) applied: u64,
    pub(super) order: Arc<ChainConfiguration>,
    /// Expiry of the read lease, on the local clock. After this time the tail serves no reads.
    pub(super) lease_expiry: Time,
    /// Whether this log is known to be a prefix of the predecessor's log.
    pub(super) is_connected: bool,
    /// Number of writes in `journal` that must become durable before discarded updates are gone from the disk.
    pub(super) writes_until_rewound: usize,
    /// Batches of updates that arrived out of order, keyed by the log index that precedes them.
    pub(super) out_of_order: BTreeMap<u64, Vec<Update>>,
    pub(super) successor: Option<SuccessorProgress>,
    /// Number of updates that the joining server needs to take over as tail; `None` until this server begins to hand
    /// over that role. Once this is set, this server does not reply to clients.
    pub(super) handover_index: Option<u64>,
    /// Number of updates that the tail is known to have processed. Later updates form the paper's Sent list.
    pub(super) processed: u64,
    /// Client requests for updates that the tail has not processed yet, by log index.
    pub(super) pending_requests: BTreeMap<u64, RequestId>,
    /// Reads deferred during a tail handover, until the next configuration arrives.
    deferred_reads: Vec<Request>,
    work: VecDeque<Task>,
    is_busy: bool,
}

/// A unit of work with a simulated processing time.
#[derive(Debug)]
enum Task {
    Query(Request),
    Update(Request),
    Copy { epoch: u64, after: u64, updates: Vec<Update> },
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Server {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Server {
        let mut log = Log::default();
        let journal = Journal::open(ctx, |record| log.restore(record));
        let durable = log.end();
        let mut server = Server {
            shared: shared.clone(),
            me: ctx.me(),
            journal,
            log,
            machine: KvStore::new(true),
            applied: 0,
            order: Arc::default(),
            lease_expiry: Time::ZERO,
            is_connected: false,
            writes_until_rewound: 0,
            out_of_order: BTreeMap::new(),
            successor: None,
            handover_index: None,
            processed: 0,
            pending_requests: BTreeMap::new(),
            deferred_reads: Vec::new(),
            work: VecDeque::new(),
            is_busy: false,
        };
        server.apply(durable);
        server.send_heartbeat(ctx);
        ctx.status("spare", 0);
        ctx.arm(Timer::Heartbeat, shared.settings.heartbeat);
        server
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let local_epoch = self.order.epoch;
        match message {
            Message::Order { order, life, sent } if life == ctx.life() && order.epoch >= local_epoch => {
                if let Some(sent) = sent {
                    let Chain { timeout, clock_margin, .. } = self.shared.settings;
                    self.lease_expiry = self.lease_expiry.max(sent + SimDuration(timeout.0 - clock_margin.0));
                }
                if order.epoch > local_epoch {
                    self.adopt_config(order, ctx);
                }
            }
            Message::Connect { epoch, history } if epoch == local_epoch => {
                self.on_connect(from, &history, ctx)
            }
            Message::Connected { epoch, index } if epoch == local_epoch => self.on_connected(index, ctx),
            Message::Forward { epoch, after, updates } if epoch == local_epoch => {
                self.enqueue_task(Task::Copy { epoch, after, updates }, ctx);
            }
            Message::Ack { epoch, index } if epoch == local_epoch => self.on_ack(from, index, ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Heartbeat => {
                ctx.arm(Timer::Heartbeat, self.shared.settings.heartbeat);
                self.send_heartbeat(ctx);
                self.retransmit(ctx);
            }
            Timer::Work => {
                self.is_busy = false;
                self.finish_task(ctx);
                self.run_tasks(ctx);
            }
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let is_query = request.operation.call.is_read_only();
        let target = if is_query { self.order.tail() } else { self.order.head() };
        if !KvStore::offers(&request.operation.call) {
            ctx.reply(request.id, Reply::Rejected);
        } else if target != Some(self.me) {
            ctx.reply(request.id, Reply::Redirect(target));
        } else {
            self.enqueue_task(if is_query { Task::Query(request) } else { Task::Update(request) }, ctx);
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if !self.journal.synced(sync, result, ctx) {
            return;
        }
        while let Some(end) = self.journal.released() {
            self.writes_until_rewound = self.writes_until_rewound.saturating_sub(1);
            self.apply(end);
        }
        self.reply_to_applied(ctx);
        self.stream(ctx);
        if self.order.newcomer == Some(self.me) {
            self.send_ack(ctx);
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

    fn carries(message: &Message, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.carries(visit);
    }
}

impl Server {
    /// Adopts a new chain configuration from the master.
    fn adopt_config(&mut self, order: Arc<ChainConfiguration>, ctx: &mut Ctx<'_>) {
        assert!(order.epoch > self.order.epoch);
        ctx.status(order.role(self.me), order.epoch);
        self.order = order;
        self.is_connected = false;
        self.out_of_order.clear();
        (self.successor, self.handover_index) = (None, None);
        if !self.order.servers.contains(&self.me) {
            // This server was removed from the chain. Some of its pending updates may be lost, so it must not reply to
            // their clients.
            self.pending_requests.clear();
        }
        self.connect(ctx);
        self.reply_to_applied(ctx);
        for request in std::mem::take(&mut self.deferred_reads) {
            self.query(request, ctx);
        }
    }

    /// Returns the end of the log, unless this server is a spare.
    pub(super) fn position(&self) -> Option<u64> {
        self.order.all_servers().any(|server| server == self.me).then(|| self.log.end())
    }

    /// Sends a heartbeat to the master.
    pub(super) fn send_heartbeat(&self, ctx: &mut Ctx<'_>) {
        let (life, sent) = (ctx.life(), ctx.now());
        let report = Message::Report { life, epoch: self.order.epoch, sent, is_copied: self.is_copied() };
        ctx.send(Peer::node(self.shared.count), report);
    }

    fn enqueue_task(&mut self, task: Task, ctx: &mut Ctx<'_>) {
        self.work.push_back(task);
        self.run_tasks(ctx);
    }

    /// Runs queued tasks that take no time, then starts the timer for the first task that does.
    fn run_tasks(&mut self, ctx: &mut Ctx<'_>) {
        while !self.is_busy
            && let Some(task) = self.work.front()
        {
            let cost = self.cost(task);
            if cost > SimDuration::ZERO {
                self.is_busy = true;
                let takes = ctx.slowed(cost);
                return ctx.arm(Timer::Work, takes);
            }
            self.finish_task(ctx);
        }
    }

    fn cost(&self, task: &Task) -> SimDuration {
        let settings = &self.shared.settings;
        match task {
            Task::Query(_) => settings.read_time,
            Task::Update(_) => settings.write_time,
            Task::Copy { after, updates, .. } => {
                let count = updates.len() as u64;
                SimDuration(
                    settings
                        .forward_time
                        .0
                        .saturating_mul((after + count).saturating_sub(self.log.end()).min(count)),
                )
            }
        }
    }

    fn finish_task(&mut self, ctx: &mut Ctx<'_>) {
        assert!(!self.is_busy);
        match self.work.pop_front() {
            Some(Task::Query(request)) => self.query(request, ctx),
            Some(Task::Update(request)) => self.update(request, ctx),
            Some(Task::Copy { epoch, after, updates }) if epoch == self.order.epoch => {
                self.on_forward(after, updates, ctx);
            }
            Some(Task::Copy { .. }) | None => {}
        }
    }

    /// Serves a read from the tail's state. Redirects it if this server is not the tail or has no lease, and defers it
    /// during a handover.
    fn query(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.order.tail() != Some(self.me) {
            ctx.reply(request.id, Reply::Redirect(self.order.tail()));
        } else if self.handover_index.is_some() {
            self.deferred_reads.push(request);
        } else if ctx.now() < self.lease_expiry {
            ctx.reply(request.id, Reply::Done(self.machine.read(&request.operation)));
        } else {
            // The read lease has expired, so another server may be the tail.
            ctx.reply(request.id, Reply::Redirect(None));
        }
    }

    /// Appends a client's update to the head's log, or redirects the client to the head.
    fn update(&mut self, Request { id, operation, .. }: Request, ctx: &mut Ctx<'_>) {
        if self.order.head() != Some(self.me) {
            return ctx.reply(id, Reply::Redirect(self.order.head()));
        }
        let command = Command { process: id.process, serial: id.serial, operation };
        let entry = Arc::new(Entry { epoch: self.order.epoch, command: Some(command) });
        self.append(Update { entry, id: Some(id) }, ctx);
        self.journal.wait(self.log.end(), ctx);
    }

    /// Appends an update to the in-memory log and the on-disk log.
    pub(super) fn append(&mut self, Update { entry, id }: Update, ctx: &mut Ctx<'_>) {
        let index = self.log.end() + 1;
        self.journal.append(ctx, |out| entry.write(index, out));
        self.log.push(entry);
        if let Some(id) = id {
            self.pending_requests.insert(index, id);
        }
    }

    /// Applies log entries to the state machine up to index `to`.
    pub(super) fn apply(&mut self, to: u64) {
        assert!(to <= self.log.end());
        while self.applied < to {
            self.applied += 1;
            let command = self.log.get(self.applied).and_then(|entry| entry.command.as_ref());
            command.map(|command| self.machine.apply(command, false));
        }
    }

    /// Returns whether this server is the tail and still replies to clients.
    fn is_active_tail(&self) -> bool {
        self.order.tail() == Some(self.me) && self.handover_index.is_none()
    }

    /// At the tail, replies to the clients of all applied updates and acknowledges the updates to the predecessor.
    fn reply_to_applied(&mut self, ctx: &mut Ctx<'_>) {
        if !self.is_active_tail() {
            return;
        }
        while let Some(first) =
            self.pending_requests.first_entry().filter(|first| *first.key() <= self.applied)
        {
            let id = first.remove();
            // There is no stored reply if the client has already moved on to a later update.
            if let Some(answer) = self.machine.cached_result(id.process, id.serial) {
                ctx.reply(id, Reply::Done(answer));
            }
        }
        self.mark_processed(self.applied, ctx);
    }
}
