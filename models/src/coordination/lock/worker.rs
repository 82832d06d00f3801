//! A worker, which holds the lock while it reads a record for a client, changes it, and writes it back.
//!
//! The worker checks its lease before the read. No program can check a clock and write atomically: it may pause in
//! between, or its message may be delayed. An operation therefore continues after the lease expires, and only the
//! storage can detect the late write.

use std::collections::VecDeque;

use sim_core::{Call, Context, Node, PayloadItem, Peer, Reply, Request, SimDuration, Value};

use super::config::{LockService, Purpose};
use super::display_token;
use super::message::{Message, MessageSeq, Timer};
use super::record::{Record, offers};
use crate::kit::lease::{self, LeaseClient, LeaseConfig, LeaseEvent, Token};

/// Time after which a worker retries an operation if the storage has not replied.
const STORAGE_TIMEOUT: SimDuration = SimDuration::secs(1);

/// Boot configuration of a worker.
#[derive(Clone, Debug)]
pub struct WorkerConfig {
    /// The model's settings from the scenario.
    pub settings: LockService,
    /// The storage node.
    pub storage: Peer,
    /// The lock servers: one, or several independent ones (Redlock).
    pub locks: Vec<Peer>,
}

/// A node that serves client requests while it holds the lock.
#[derive(Debug)]
pub struct Worker {
    config: WorkerConfig,
    pub(super) lease: LeaseClient,
    pub(super) queue: VecDeque<Request>,
    job: Option<Job>,
    /// Sequence number of the latest message to the storage.
    order: MessageSeq,
}

/// The client request in progress.
#[derive(Debug)]
struct Job {
    request: Request,
    /// Token of the lease under which the job began.
    token: Token,
    /// The updated record and the client's result; `None` until the record has been read.
    result: Option<(Record, Value)>,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Worker {
    type Config = WorkerConfig;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;

    fn boot(config: &WorkerConfig, ctx: &mut Ctx<'_>) -> Worker {
        let LockService { ttl, refresh, clock_margin, .. } = config.settings;
        let terms = LeaseConfig { ttl, refresh, margin: clock_margin };
        // A single lock server assigns all tokens. With several servers, the worker proposes its own tokens, and puts
        // its boot count in the high 32 bits so that they do not repeat after a restart.
        let token = if config.locks.len() > 1 { u64::from(ctx.life()) << 32 } else { 0 };
        let claim = LeaseClient::with_quorum(config.locks.clone(), terms, token);
        let order = (ctx.life(), 0);
        let mut worker =
            Worker { config: config.clone(), lease: claim, queue: VecDeque::new(), job: None, order };
        worker.lease.watch(ctx);
        worker
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Lock(message) if self.lease.is_decided(from, &message) => {
                self.on_lease_message(&message, ctx)
            }
            Message::Found { order, record } if order == self.order => self.on_found(record, ctx),
            Message::Written { order } if order == self.order => self.finish(ctx),
            Message::Refused { order } if order == self.order => self.on_refused(ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Lock(_) => self.tick(ctx),
            Timer::Work => self.write(ctx),
            Timer::Silence => self.run_job(ctx),
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.is_for_clients() {
            return self.on_lock_request(request, ctx);
        }
        if !offers(&request.operation.call) {
            return ctx.reply(request.id, Reply::Rejected);
        }
        if self.is_leader_election() && !self.lease.is_holder() {
            let leader = self.lease.lock().holder.filter(|holder| *holder != ctx.me());
            return ctx.reply(request.id, Reply::Redirect(leader));
        }
        self.queue.push_back(request);
        self.start_next_job(ctx);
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

impl Worker {
    /// Describes the worker's state in a few lines of text.
    pub(super) fn view(&self) -> String {
        let lock = self.lease.lock();
        let mut text = match self.lease.until() {
            Some(until) => {
                format!("  has the lock under token {} until {until} on its clock", display_token(lock.token))
            }
            None => format!("  does not have the lock, latest token {}", display_token(lock.token)),
        };
        if let Some(Job { request, .. }) = &self.job {
            text += &format!("\n  works on: {}", request.operation);
        }
        text + &format!("\n  {} requests in its queue", self.queue.len())
    }

    /// Returns whether the lock is used for leader election.
    fn is_leader_election(&self) -> bool {
        self.config.settings.purpose == Purpose::Leadership
    }

    /// Returns whether the worker holds the lock on behalf of clients.
    fn is_for_clients(&self) -> bool {
        self.config.settings.purpose == Purpose::Clients
    }

    /// Returns whether the worker wants to acquire or keep the lock.
    fn wants_lock(&self) -> bool {
        self.is_leader_election() || self.job.is_some() || !self.queue.is_empty()
    }

    /// Returns whether the worker believes that it holds the lock. With `self_fence`, the lease must also be unexpired.
    fn may_work(&self, ctx: &Ctx<'_>) -> bool {
        if self.config.settings.self_fence { self.lease.is_held(ctx.now()) } else { self.lease.is_holder() }
    }

    /// Reports the worker's role and token to the engine.
    fn report_role(&self, ctx: &mut Ctx<'_>) {
        let role = match (self.is_leader_election(), self.lease.is_holder()) {
            (true, true) => "leader",
            (true, false) => "follower",
            (false, true) => "holder",
            (false, false) => "waiting",
        };
        // A waiting worker has no token to report.
        let token = if role == "waiting" { 0 } else { display_token(self.lease.token()) };
        ctx.status(role, token);
    }

    fn on_lease_message(&mut self, message: &lease::Message, ctx: &mut Ctx<'_>) {
        match self.lease.on_message(message, ctx) {
            LeaseEvent::Gained => {
                ctx.mark("lock acquired");
                self.report_role(ctx);
                self.start_next_job(ctx);
            }
            LeaseEvent::Lost => self.on_lock_lost(ctx),
            LeaseEvent::Free if self.wants_lock() => self.lease.acquire(ctx),
            LeaseEvent::Free | LeaseEvent::Nothing => {}
        }
    }

    /// Refreshes the lease if this worker holds the lock. Otherwise polls or requests the lock.
    fn tick(&mut self, ctx: &mut Ctx<'_>) {
        if self.lease.is_holder() && !self.may_work(ctx) {
            self.on_lock_lost(ctx);
        } else if self.lease.is_holder() {
            self.lease.refresh(0, ctx);
        } else if self.config.locks.len() == 1 {
            self.lease.watch(ctx);
        } else if self.lease.has_pending_request() {
            // No worker won a majority. Release the partial grants and back off for a random time.
            self.lease.withdraw(ctx);
            let wait = SimDuration(ctx.rng().below(self.config.settings.refresh.0 / 10));
            ctx.arm(Timer::Lock(lease::Timer::Tick), wait);
        } else if self.wants_lock() {
            self.lease.acquire(ctx);
        }
    }

    /// Starts the next queued request if the worker is idle, requesting the lock first if necessary.
    fn start_next_job(&mut self, ctx: &mut Ctx<'_>) {
        if self.job.is_some() {
            return;
        }
        if self.queue.is_empty() {
            return self.release_lock(ctx);
        }
        if !self.lease.is_holder() {
            if self.lease.lock().is_free_for(ctx.me()) && !self.lease.has_pending_request() {
                self.lease.acquire(ctx);
            }
            return;
        }
        self.job = self.queue.pop_front().map(|request| Job { request, token: 0, result: None });
        self.run_job(ctx);
    }

    /// Starts the current job by reading its record. Also retries the job after a storage timeout.
    fn run_job(&mut self, ctx: &mut Ctx<'_>) {
        if !self.may_work(ctx) {
            return self.abort_job(ctx);
        }
        let (token, order) = (self.lease.token(), self.next_seq());
        let Some(job) = &mut self.job else { return };
        (job.token, job.result) = (token, None);
        if self.config.settings.purpose == Purpose::Clients {
            // The client holds the lock until it sends `Release`.
            return ctx.reply(job.request.id, Reply::value(Value::Bool(true)));
        }
        let key = job.request.operation.key;
        ctx.send(self.config.storage, Message::Read { token, order, key });
        ctx.arm(Timer::Silence, STORAGE_TIMEOUT);
    }

    /// Handles a client's `Acquire` or `Release` request.
    fn on_lock_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        assert!(self.is_for_clients());
        let id = request.id;
        let is_owner = self.job.as_ref().is_some_and(|job| job.request.id.client == id.client);
        match request.operation.call {
            // A retry: the client missed the reply that granted the lock.
            Call::Acquire if is_owner => ctx.reply(id, Reply::value(Value::Bool(true))),
            Call::Acquire => {
                self.queue.retain(|waiting| waiting.id.client != id.client);
                self.queue.push_back(request);
                self.start_next_job(ctx);
            }
            Call::Release if is_owner => {
                self.job = None;
                ctx.reply(id, Reply::value(Value::Bool(true)));
                self.release_lock(ctx);
                self.start_next_job(ctx);
            }
            // An earlier attempt may have released the lock, so the outcome is unknown.
            Call::Release if id.attempt > 1 => ctx.reply(id, Reply::Reset),
            _ => ctx.reply(id, Reply::Rejected),
        }
    }

    fn next_seq(&mut self) -> MessageSeq {
        self.order.1 += 1;
        self.order
    }

    fn on_found(&mut self, mut record: Record, ctx: &mut Ctx<'_>) {
        let Some(job) = self.job.as_mut().filter(|job| job.result.is_none()) else { return };
        let (id, call) = (job.request.id, &job.request.operation.call);
        ctx.disarm(Timer::Silence);
        if let Some(answer) = record.result_without_write(id, call) {
            job.result = Some((record, answer));
            return self.finish(ctx);
        }
        let answer = record.write(id, call);
        job.result = Some((record, answer));
        let work = ctx.slowed(self.config.settings.work);
        ctx.arm(Timer::Work, work);
    }

    /// Sends the updated record to the storage.
    fn write(&mut self, ctx: &mut Ctx<'_>) {
        let order = self.next_seq();
        let Some(Job { request, token, result: Some((record, _)) }) = &self.job else { return };
        let (token, key, record) = (*token, request.operation.key, record.clone());
        ctx.send(self.config.storage, Message::Write { token, order, key, record });
        ctx.arm(Timer::Silence, STORAGE_TIMEOUT);
    }

    /// Replies to the client of the finished job, and starts the next job.
    fn finish(&mut self, ctx: &mut Ctx<'_>) {
        let Some(Job { request, result: Some((_, answer)), .. }) = self.job.take() else { return };
        ctx.disarm(Timer::Silence);
        ctx.reply(request.id, Reply::value(answer));
        self.release_lock(ctx);
        self.start_next_job(ctx);
    }

    /// Releases the lock, unless it is used for leader election.
    fn release_lock(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.job.is_none(), "the worker keeps the lock until its operation ends");
        if !self.is_leader_election() && self.lease.is_holder() {
            self.lease.release(ctx);
            self.report_role(ctx);
        }
    }

    /// Handles the loss of the lock.
    fn on_lock_lost(&mut self, ctx: &mut Ctx<'_>) {
        ctx.mark("lock lost");
        self.lease.watch(ctx);
        self.report_role(ctx);
        if self.is_leader_election() {
            self.queue.drain(..).for_each(|request| ctx.reply(request.id, Reply::Redirect(None)));
        }
        if self.is_for_clients() {
            // The client is not notified, and continues as if it held the lock.
            self.job = None;
        }
    }

    /// Handles a rejection by the storage, which has seen a newer token than the current job's.
    fn on_refused(&mut self, ctx: &mut Ctx<'_>) {
        let token = self.job.as_ref().map(|job| job.token);
        if self.lease.is_holder() && token == Some(self.lease.token()) {
            self.on_lock_lost(ctx);
        }
        self.abort_job(ctx);
    }

    /// Aborts the current job because its lease is invalid. With leader election, the client gets `Reply::Reset`
    /// (outcome unknown). Otherwise the request returns to the front of the queue.
    fn abort_job(&mut self, ctx: &mut Ctx<'_>) {
        if self.lease.is_holder() && !self.may_work(ctx) {
            self.on_lock_lost(ctx);
        }
        ctx.disarm(Timer::Silence);
        let Some(Job { request, .. }) = self.job.take() else { return };
        if self.is_leader_election() {
            // An earlier write may have reached the storage.
            ctx.reply(request.id, Reply::Reset);
        } else {
            // Retrying is safe: the record shows whether the operation was already applied.
            self.queue.push_front(request);
        }
        self.start_next_job(ctx);
    }
}
