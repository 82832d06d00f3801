//! The consuming side: the worker and the store of `TaskQueue`, the worker behind a client library.

use std::sync::Arc;

use sim_core::nodes::hooks::NodeHooks;
use sim_core::nodes::{Connections, Effect};
use sim_core::{Call, Node, Peer, Request, SimDuration, SyncId, SyncResult};

use super::NodeConfig;
use super::config::ClientLibrary;
use super::connection::{Connection, Notice};
use super::message::{Ctx, Frame, Message, QueueCtx, Timer, host};
use crate::kit::embedding::Embedding;
use crate::messaging::hosted::Task;
use crate::messaging::queue::message::Delivery;
use crate::messaging::queue::{self, Store, Worker};

/// Number of earlier backoffs from which a consumer derives the next, for decorrelated jitter.
const BACKOFF_HISTORY: u32 = 32;

/// An application that consumes from the queue.
#[derive(Debug)]
pub struct Consumer {
    pub(super) connection: Connection,
    pub(super) worker: Worker,
    /// Number of deliveries so far.
    tag: u64,
    /// Deliveries up to this number came over a channel that is closed, so they cannot be acknowledged.
    stale_tag: u64,
    /// Whether the broker has ended the subscription. Recovering the connection does not restore it.
    is_cancelled: bool,
}

impl Node for Consumer {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Consumer {
        Consumer {
            connection: Connection::open(shared, &shared.settings.worker_addresses, ctx),
            worker: Worker::new(&shared.queue, ctx.life(), ctx.now()),
            tag: 0,
            stale_tag: 0,
            is_cancelled: false,
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        if let Message::Queue(message) = message {
            return self.run_worker(ctx, |worker, ctx| worker.on_message(from, message, ctx));
        }
        self.connection
            .on_message(from, message, ctx)
            .into_iter()
            .for_each(|notice| self.on_notice(notice, ctx));
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Queue(timer) => self.run_worker(ctx, |worker, ctx| worker.on_timer(timer, ctx)),
            Timer::Requeue(delivery) => self.settle(delivery, false, ctx),
            Timer::Resubscribe => {
                self.is_cancelled = false;
                self.connection.send(Frame::Consume, ctx);
            }
            _ => self
                .connection
                .on_timer(timer, ctx)
                .into_iter()
                .for_each(|notice| self.on_notice(notice, ctx)),
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        self.connection.shared.redirect(&request, ctx);
    }

    fn on_stop(&mut self, _: &mut Ctx<'_>) -> Option<SimDuration> {
        self.worker.is_closing = true;
        None
    }

    fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        self.connection.resets(send);
    }
}

impl Consumer {
    fn on_notice(&mut self, notice: Notice, ctx: &mut Ctx<'_>) {
        match notice {
            Notice::Frame(Frame::Open) if !self.is_cancelled => self.connection.send(Frame::Consume, ctx),
            Notice::Frame(Frame::Deliver(id, value)) => {
                self.tag += 1;
                let delivery = (id, self.tag);
                self.run_worker(ctx, |worker, ctx| worker.accept(delivery, value, ctx));
            }
            Notice::Frame(Frame::Cancel) => {
                ctx.mark("consumer cancelled");
                self.is_cancelled = true;
                self.on_channel_closed();
                if self.connection.shared.settings.resubscribe {
                    ctx.arm(Timer::Resubscribe, self.connection.recovery_interval());
                }
            }
            Notice::Lost => self.on_channel_closed(),
            Notice::Frame(_) => {}
        }
    }

    fn on_channel_closed(&mut self) {
        self.stale_tag = self.tag;
        if self.connection.shared.settings.library == ClientLibrary::Pika {
            self.worker.buffer.clear();
        }
    }

    /// Runs a handler of the worker, and sends acknowledgements in place of its reports.
    fn run_worker(&mut self, ctx: &mut Ctx<'_>, handler: impl FnOnce(&mut Worker, &mut QueueCtx<'_>)) {
        let mut inner = Embedding::default();
        inner.run(ctx, |ctx| handler(&mut self.worker, ctx));
        inner.intercept(ctx, (Message::Queue, Timer::Queue), |effect, _| match effect {
            Effect::Send { message: queue::Message::Consume { .. }, .. }
            | Effect::Arm { timer: queue::Timer::Report, .. } => None,
            effect => Some(effect),
        });
        for (delivery, succeeded) in std::mem::take(&mut self.worker.ended) {
            self.settle(delivery, succeeded, ctx);
        }
    }

    /// Sends `basic.ack` or `basic.nack`, unless the delivery's channel is closed.
    fn settle(&mut self, (id, tag): Delivery, succeeded: bool, ctx: &mut Ctx<'_>) {
        if tag > self.stale_tag {
            self.connection.send(Frame::Settle(id, succeeded), ctx);
        }
    }

    /// Ends a task that a service has run. The broker cannot delay a redelivery, so a failed message stays
    /// unacknowledged during its backoff. It then counts against `prefetch_count`, but not against `concurrency`.
    pub(super) fn finish(&mut self, task: Task, succeeded: bool, ctx: &mut Ctx<'_>) {
        let mut is_held = false;
        self.run_worker(ctx, |worker, ctx| {
            worker.finish(task.id, succeeded, ctx);
            is_held = !succeeded && worker.ended.remove(&task.id).is_some();
        });
        if let Some(queue) = self.connection.shared.queue.subscription.filter(|_| is_held) {
            // The previous backoff may have been another consumer's, so draw the whole series.
            let attempts =
                task.failures.saturating_sub(BACKOFF_HISTORY) + 1..=task.failures.saturating_add(1);
            let backoff = attempts
                .fold(SimDuration::ZERO, |last, attempt| queue.backoff.wait(attempt, last, ctx.rng()));
            ctx.arm(Timer::Requeue(task.id), backoff);
        }
    }
}

/// The node that stores the workers' results.
#[derive(Debug)]
pub struct Results {
    shared: Arc<NodeConfig>,
    pub(super) store: Store,
}

impl Node for Results {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Results {
        Results { shared: shared.clone(), store: host(ctx, |ctx| Store::boot(&shared.queue, ctx)) }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        if let Message::Queue(message) = message {
            host(ctx, |ctx| self.store.on_message(from, message, ctx));
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let Timer::Queue(timer) = timer {
            host(ctx, |ctx| self.store.on_timer(timer, ctx));
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if request.operation.call == Call::Read {
            host(ctx, |ctx| self.store.on_request(request, ctx));
        } else {
            self.shared.redirect(&request, ctx);
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        host(ctx, |ctx| self.store.on_synced(sync, result, ctx));
    }
}
