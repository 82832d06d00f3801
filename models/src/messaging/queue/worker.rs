//! The worker node: consumes tasks from the queue's leader, runs them, writes their results to the store, and
//! acknowledges them.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Call, Context, Node, Peer, Reply, Request, SimDuration, Time, Value};

use super::NodeConfig;
use super::config::Acknowledge;
use super::message::{Delivery, Message, Timer};

/// Time after which a worker retries an unanswered write to the store.
const STORE_TIMEOUT: SimDuration = SimDuration::secs(1);

/// Maximum number of write attempts before the task fails.
const MAX_WRITE_ATTEMPTS: u32 = 5;

/// A node that runs tasks.
#[derive(Debug)]
pub struct Worker {
    shared: Arc<NodeConfig>,
    life: u32,
    /// Broker that this worker consumes from.
    broker: Peer,
    last_heard: Time,
    /// Prefetched tasks that have not started.
    pub(super) buffer: VecDeque<(Delivery, Value)>,
    /// Running tasks.
    pub(super) jobs: BTreeMap<Delivery, Job>,
    /// Finished deliveries that the broker has not yet confirmed, each with whether it succeeded.
    pub(super) ended: BTreeMap<Delivery, bool>,
    /// Start of the busy time that has not yet been added to the metric `task_work_ns`.
    busy_since: Time,
    /// In a service graph: running tasks that the service has yet to take.
    pub(super) handed_over: VecDeque<(Delivery, Value)>,
    /// In a service graph: whether the service is shutting down, so that no further task starts.
    pub(super) is_closing: bool,
}

/// A running task.
#[derive(Debug)]
pub(super) struct Job {
    pub(super) value: Value,
    /// Whether the task will fail when its processing time ends.
    fails: bool,
    /// Number of write attempts to the store.
    tries: u32,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Worker {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Worker {
        let mut worker = Worker::new(shared, ctx.life(), ctx.now());
        worker.report(ctx);
        worker
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        if from == self.broker {
            self.last_heard = ctx.now();
        }
        match message {
            Message::Deliver { delivery, value } => self.on_deliver(delivery, value, ctx),
            Message::Heard(deliveries) => {
                deliveries.iter().for_each(|delivery| _ = self.ended.remove(delivery))
            }
            Message::Elsewhere(leader) if from == self.broker => match leader {
                Some(leader) if leader != from => {
                    self.broker = leader;
                    self.last_heard = ctx.now();
                    self.report(ctx);
                }
                // The next report goes to the next broker.
                _ => self.switch_broker(ctx),
            },
            Message::Written { delivery, taken } if self.jobs.contains_key(&delivery) => {
                if !taken {
                    ctx.mark("result rejected");
                }
                self.finish(delivery, taken, ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Report => {
                if ctx.now().since(self.last_heard) >= self.shared.settings.session_timeout {
                    self.switch_broker(ctx);
                }
                self.report(ctx);
            }
            Timer::Work(delivery) => match self.jobs.get(&delivery) {
                Some(Job { fails: true, .. }) => {
                    ctx.mark("task failed");
                    self.finish(delivery, false, ctx);
                }
                _ => self.write(delivery, ctx),
            },
            Timer::Silence(delivery) => self.write(delivery, ctx),
            _ => {}
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let reads = request.operation.call == Call::Read;
        ctx.reply(request.id, Reply::Redirect(Some(if reads { self.shared.store() } else { self.broker })));
    }

    fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        send(self.broker, Message::Closed { life: self.life });
    }
}

impl Worker {
    pub(super) fn new(shared: &Arc<NodeConfig>, life: u32, now: Time) -> Worker {
        Worker {
            shared: shared.clone(),
            life,
            broker: Peer::node(0),
            last_heard: now,
            buffer: VecDeque::new(),
            jobs: BTreeMap::new(),
            ended: BTreeMap::new(),
            busy_since: Time::ZERO,
            handed_over: VecDeque::new(),
            is_closing: false,
        }
    }

    /// Returns the contents of the buffered and running tasks.
    pub(super) fn values(&self) -> Vec<&Value> {
        let buffered = self.buffer.iter().map(|(_, value)| value);
        buffered.chain(self.jobs.values().map(|job| &job.value)).collect()
    }

    /// Returns the number of unfinished tasks that only this worker has, because the queue deleted them on delivery.
    pub(super) fn held(&self) -> usize {
        let is_only_copy = self.shared.settings.acknowledge == Acknowledge::Automatic;
        if is_only_copy { self.buffer.len() + self.jobs.len() } else { 0 }
    }

    /// Switches to the next broker, round-robin.
    fn switch_broker(&mut self, ctx: &Ctx<'_>) {
        self.broker = Peer::node((self.broker.index() as u32 + 1) % self.shared.brokers);
        self.last_heard = ctx.now();
    }

    /// Sends the broker this worker's outstanding and finished deliveries, and schedules the next report.
    pub(super) fn report(&mut self, ctx: &mut Ctx<'_>) {
        let held: Vec<_> =
            self.jobs.keys().copied().chain(self.buffer.iter().map(|(delivery, _)| *delivery)).collect();
        let ended: Vec<_> = self.ended.iter().map(|(delivery, succeeded)| (*delivery, *succeeded)).collect();
        ctx.send(self.broker, Message::Consume { life: self.life, held, ended });
        ctx.arm(Timer::Report, self.shared.settings.report_interval());
    }

    fn on_deliver(&mut self, delivery: Delivery, value: Value, ctx: &mut Ctx<'_>) {
        let is_known = self.jobs.contains_key(&delivery)
            || self.ended.contains_key(&delivery)
            || self.buffer.iter().any(|(buffered, _)| *buffered == delivery);
        if !is_known {
            self.accept(delivery, value, ctx);
        }
    }

    /// Buffers a new delivery, and starts it if the concurrency limit allows.
    pub(super) fn accept(&mut self, delivery: Delivery, value: Value, ctx: &mut Ctx<'_>) {
        self.buffer.push_back((delivery, value));
        self.start_tasks(ctx);
    }

    /// Starts buffered tasks up to the concurrency limit.
    fn start_tasks(&mut self, ctx: &mut Ctx<'_>) {
        let settings = &self.shared.settings;
        while self.jobs.len() < settings.concurrency as usize
            && !self.is_closing
            && let Some((delivery, value)) = self.buffer.pop_front()
        {
            if self.shared.subscription.is_some() {
                self.handed_over.push_back((delivery, value.clone()));
                self.jobs.insert(delivery, Job { value, fails: false, tries: 0 });
                continue;
            }
            let (work, failed) =
                (settings.work.sample(ctx.rng()), ctx.rng().chance(settings.failure_rate.get()));
            let poison = u64::from(settings.poison);
            let fails = failed || poison > 0 && delivery.0 % poison == poison - 1;
            if self.jobs.is_empty() {
                self.busy_since = ctx.now();
            }
            self.jobs.insert(delivery, Job { value, fails, tries: 0 });
            let work = ctx.slowed(work);
            ctx.arm(Timer::Work(delivery), work);
        }
    }

    /// Sends or resends a result to the store. Fails the task after `MAX_WRITE_ATTEMPTS` attempts.
    fn write(&mut self, delivery: Delivery, ctx: &mut Ctx<'_>) {
        let Some(job) = self.jobs.get_mut(&delivery) else { return };
        job.tries += 1;
        if job.tries > MAX_WRITE_ATTEMPTS {
            ctx.mark("store silent");
            return self.finish(delivery, false, ctx);
        }
        let (life, value) = (self.life, job.value.clone());
        ctx.send(self.shared.store(), Message::Write { life, delivery, value });
        ctx.arm(Timer::Silence(delivery), STORE_TIMEOUT);
    }

    /// Finishes a task, acknowledges it in manual mode, and starts the next task.
    pub(super) fn finish(&mut self, delivery: Delivery, succeeded: bool, ctx: &mut Ctx<'_>) {
        ctx.disarm(Timer::Silence(delivery));
        let job = self.jobs.remove(&delivery);
        assert!(job.is_some(), "a task finishes once");
        // Report the busy time since the last measurement; idle time is excluded.
        ctx.measure("task_work_ns", i64::try_from(ctx.now().since(self.busy_since).0).unwrap_or(i64::MAX));
        self.busy_since = ctx.now();
        if self.shared.settings.acknowledge == Acknowledge::Manual {
            self.ended.insert(delivery, succeeded);
            self.report(ctx);
        }
        self.start_tasks(ctx);
    }
}
