//! A worker, which holds the lock while it reads a record for a client, changes it, and writes it back.
//!
//! The worker checks its lease before the read. No program can check a clock and write atomically: it may pause in
//! between, or its message may be delayed. An operation therefore continues after the lease expires, and only the
//! storage can detect the late write.

use std::collections::VecDeque;

use sim_core::carried::Carried;
use sim_core::node::{Context, Node, Reply, Request};
use sim_core::peer::Peer;
use sim_core::time::Span;
use sim_core::value::{Call, Value};

use super::config::{LockService, Purpose};
use super::message::{Message, Order, Timer};
use super::record::{Record, offers};
use super::shown;
use crate::lease::{self, Claim, News, Terms, Token};

/// Time after which a worker retries an operation if the storage has not replied.
const SILENCE: Span = Span::secs(1);

/// Boot configuration of a worker.
#[derive(Clone, Debug)]
pub struct WorkerConfig {
    /// The model's settings from the scenario.
    pub settings: LockService,
    /// The storage node.
    pub storage: Peer,
    /// The lock service, or several lock servers.
    pub locks: Vec<Peer>,
}

/// A node that serves client requests while it holds the lock.
#[derive(Debug)]
pub struct Worker {
    config: WorkerConfig,
    pub(super) claim: Claim,
    pub(super) queue: VecDeque<Request>,
    job: Option<Job>,
    /// Sequence number of the latest message to the storage.
    order: Order,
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
        let LockService { ttl, refresh, margin, .. } = config.settings;
        let terms = Terms { ttl, refresh, margin };
        // A single service assigns all tokens. With several, the worker proposes tokens, prefixed with its boot count
        // to keep them unique.
        let token = if config.locks.len() > 1 { u64::from(ctx.life()) << 32 } else { 0 };
        let claim = Claim::among(config.locks.clone(), terms, token);
        let order = (ctx.life(), 0);
        let mut worker = Worker { config: config.clone(), claim, queue: VecDeque::new(), job: None, order };
        worker.claim.watch(ctx);
        worker
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Lock(message) if self.claim.is_decided(from, &message) => self.on_news(&message, ctx),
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
            Timer::Silence => self.begin(ctx),
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.is_for_clients() {
            return self.on_lock_request(request, ctx);
        }
        if !offers(&request.operation.call) {
            return ctx.reply(request.id, Reply::Rejected);
        }
        if self.is_for_one() && !self.claim.is_holder() {
            let leader = self.claim.lock().holder.filter(|holder| *holder != ctx.me());
            return ctx.reply(request.id, Reply::Redirect(leader));
        }
        self.queue.push_back(request);
        self.next(ctx);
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

impl Worker {
    /// Describes the worker's state in a few lines of text.
    pub(super) fn view(&self) -> String {
        let lock = self.claim.lock();
        let mut text = match self.claim.until() {
            Some(until) => {
                format!("  has the lock under token {} until {until} on its clock", shown(lock.token))
            }
            None => format!("  does not have the lock, latest token {}", shown(lock.token)),
        };
        if let Some(Job { request, .. }) = &self.job {
            text += &format!("\n  works on: {}", request.operation);
        }
        text + &format!("\n  {} requests in its queue", self.queue.len())
    }

    /// Returns whether the lock is used for leader election.
    fn is_for_one(&self) -> bool {
        self.config.settings.purpose == Purpose::Leadership
    }

    /// Returns whether the worker holds the lock on behalf of clients.
    fn is_for_clients(&self) -> bool {
        self.config.settings.purpose == Purpose::Clients
    }

    /// Returns whether the worker wants to acquire or keep the lock.
    fn has_use(&self) -> bool {
        self.is_for_one() || self.job.is_some() || !self.queue.is_empty()
    }

    /// Returns whether the worker believes that it holds the lock. With `steps_down`, the lease must also be unexpired.
    fn may_work(&self, ctx: &Ctx<'_>) -> bool {
        if self.config.settings.steps_down { self.claim.is_held(ctx.now()) } else { self.claim.is_holder() }
    }

    /// Reports the worker's role and token to the engine.
    fn show(&self, ctx: &mut Ctx<'_>) {
        let role = match (self.is_for_one(), self.claim.is_holder()) {
            (true, true) => "leader",
            (true, false) => "follower",
            (false, true) => "holder",
            (false, false) => "waiting",
        };
        // A waiting worker has no token to report.
        let token = if role == "waiting" { 0 } else { shown(self.claim.token()) };
        ctx.status(role, token);
    }

    fn on_news(&mut self, message: &lease::Message, ctx: &mut Ctx<'_>) {
        match self.claim.hear(message, ctx) {
            News::Gained => {
                ctx.mark("lock acquired");
                self.show(ctx);
                self.next(ctx);
            }
            News::Lost => self.lose(ctx),
            News::Free if self.has_use() => self.claim.acquire(ctx),
            News::Free | News::Nothing => {}
        }
    }

    /// Refreshes the lease if this worker holds the lock. Otherwise polls or requests the lock.
    fn tick(&mut self, ctx: &mut Ctx<'_>) {
        if self.claim.is_holder() && !self.may_work(ctx) {
            self.lose(ctx);
        } else if self.claim.is_holder() {
            self.claim.refresh(0, ctx);
        } else if self.config.locks.len() == 1 {
            self.claim.watch(ctx);
        } else if self.claim.is_asking() {
            // No worker won a majority. Release the partial grants and back off for a random time.
            self.claim.withdraw(ctx);
            let wait = Span(ctx.rng().below(self.config.settings.refresh.0 / 10));
            ctx.arm(Timer::Lock(lease::Timer::Tick), wait);
        } else if self.has_use() {
            self.claim.acquire(ctx);
        }
    }

    /// Starts the next queued request if the worker is idle, requesting the lock first if necessary.
    fn next(&mut self, ctx: &mut Ctx<'_>) {
        if self.job.is_some() {
            return;
        }
        if self.queue.is_empty() {
            return self.give_back(ctx);
        }
        if !self.claim.is_holder() {
            if self.claim.lock().is_free_for(ctx.me()) && !self.claim.is_asking() {
                self.claim.acquire(ctx);
            }
            return;
        }
        self.job = self.queue.pop_front().map(|request| Job { request, token: 0, result: None });
        self.begin(ctx);
    }

    /// Starts the current job by reading its record. Also retries the job after a storage timeout.
    fn begin(&mut self, ctx: &mut Ctx<'_>) {
        if !self.may_work(ctx) {
            return self.interrupt(ctx);
        }
        let (token, order) = (self.claim.token(), self.number());
        let Some(job) = &mut self.job else { return };
        (job.token, job.result) = (token, None);
        if self.config.settings.purpose == Purpose::Clients {
            // The client holds the lock until it sends `Release`.
            return ctx.reply(job.request.id, Reply::value(Value::Bool(true)));
        }
        let key = job.request.operation.key;
        ctx.send(self.config.storage, Message::Read { token, order, key });
        ctx.arm(Timer::Silence, SILENCE);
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
                self.next(ctx);
            }
            Call::Release if is_owner => {
                self.job = None;
                ctx.reply(id, Reply::value(Value::Bool(true)));
                self.give_back(ctx);
                self.next(ctx);
            }
            // An earlier attempt may have released the lock, so the outcome is unknown.
            Call::Release if id.attempt > 1 => ctx.reply(id, Reply::Reset),
            _ => ctx.reply(id, Reply::Rejected),
        }
    }

    fn number(&mut self) -> Order {
        self.order.1 += 1;
        self.order
    }

    fn on_found(&mut self, mut record: Record, ctx: &mut Ctx<'_>) {
        let Some(job) = self.job.as_mut().filter(|job| job.result.is_none()) else { return };
        let (id, call) = (job.request.id, &job.request.operation.call);
        ctx.disarm(Timer::Silence);
        if let Some(answer) = record.answer(id, call) {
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
        let order = self.number();
        let Some(Job { request, token, result: Some((record, _)) }) = &self.job else { return };
        let (token, key, record) = (*token, request.operation.key, record.clone());
        ctx.send(self.config.storage, Message::Write { token, order, key, record });
        ctx.arm(Timer::Silence, SILENCE);
    }

    /// Replies to the client of the finished job, and starts the next job.
    fn finish(&mut self, ctx: &mut Ctx<'_>) {
        let Some(Job { request, result: Some((_, answer)), .. }) = self.job.take() else { return };
        ctx.disarm(Timer::Silence);
        ctx.reply(request.id, Reply::value(answer));
        self.give_back(ctx);
        self.next(ctx);
    }

    /// Releases the lock, unless it is used for leader election.
    fn give_back(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.job.is_none(), "the worker keeps the lock until its operation ends");
        if !self.is_for_one() && self.claim.is_holder() {
            self.claim.release(ctx);
            self.show(ctx);
        }
    }

    /// Handles the loss of the lock.
    fn lose(&mut self, ctx: &mut Ctx<'_>) {
        ctx.mark("lock lost");
        self.claim.watch(ctx);
        self.show(ctx);
        if self.is_for_one() {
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
        if self.claim.is_holder() && token == Some(self.claim.token()) {
            self.lose(ctx);
        }
        self.interrupt(ctx);
    }

    /// Aborts the current job because its lease is invalid. A leader resets the client's request; other workers queue
    /// it again.
    fn interrupt(&mut self, ctx: &mut Ctx<'_>) {
        if self.claim.is_holder() && !self.may_work(ctx) {
            self.lose(ctx);
        }
        ctx.disarm(Timer::Silence);
        let Some(Job { request, .. }) = self.job.take() else { return };
        if self.is_for_one() {
            // An earlier write may have reached the storage.
            ctx.reply(request.id, Reply::Reset);
        } else {
            // Retrying is safe: the record shows whether the operation was already applied.
            self.queue.push_front(request);
        }
        self.next(ctx);
    }
}
