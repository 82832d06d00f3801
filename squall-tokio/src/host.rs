//! The engine's node. It hands each input to the tasks, runs them until all wait, and turns their output into effects.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use sim_core::__private::ANY_KIND;
use sim_core::{Context, Peer, Request, SimDuration, SyncId, SyncResult};

use crate::executor::Executor;
use crate::fs::store::Store;
use crate::kernel::{Directory, Kernel, Shared};
use crate::logs;
use crate::net::sockets::Sockets;
use crate::node::{Inputs, Node, Responder};
use crate::service::{self, Service};
use crate::wire::{Body, CallError, Wire};

type Ctx<'a, 'b, S> = &'a mut Context<'b, Wire<S>, ()>;

pub struct Setup<S> {
    pub(crate) service: S,
    pub(crate) directory: Arc<Directory>,
}

pub struct Host<S: Service> {
    executor: Executor,
    me: Peer,
    directory: Arc<Directory>,
    pub(crate) kernel: Shared<Kernel>,
    inputs: Inputs<S>,
    /// The result of [`Service::run`].
    result: Shared<Option<service::Result>>,
    has_returned: bool,
    is_stopping: bool,
    /// The node's time, that of tokio's next timer, and that for which the node's one timer is set.
    now: u64,
    due: u64,
    armed: u64,
}

impl<S: Service> Host<S> {
    /// Runs the tasks if `is_woken` or if a timer is due, and emits their effects.
    fn settle(&mut self, mut is_woken: bool, ctx: Ctx<'_, '_, S>) {
        self.now = self.now.max(ctx.now().0);
        let mut kernel = self.kernel.lock();
        is_woken |= kernel.sockets.advance(self.now) || self.due <= self.now;
        // A packet within the node wakes a task again.
        while is_woken || kernel.sockets.pump() {
            drop(kernel);
            self.due = self.kernel.enter(|| self.executor.run(self.now, ctx.wall().0));
            (kernel, is_woken) = (self.kernel.lock(), false);
        }
        logs::drain(|line| ctx.log(line));
        kernel.store.flush(ctx);
        for packet in kernel.sockets.outbox.drain(..) {
            let to = Directory::node_at(*packet.to().ip());
            ctx.send(to, self.wire(to, Body::Packet(packet)));
        }
        self.inputs.mailbox.lock().outbox.drain(..).for_each(|(to, body)| ctx.send(to, self.wire(to, body)));
        kernel
            .reports
            .drain(..)
            .for_each(|effect| ctx.emit(effect.map(|()| unreachable!("a report is no message"), |()| ())));
        let wake_at = kernel.sockets.deadline().min(self.due);
        if wake_at < self.armed {
            self.armed = wake_at;
            ctx.arm((), SimDuration(wake_at.saturating_sub(self.now)));
        }
        let has_disk_error = kernel.store.has_failed;
        drop(kernel);
        self.conclude(has_disk_error, ctx);
    }

    fn conclude(&mut self, has_disk_error: bool, ctx: Ctx<'_, '_, S>) {
        match self.result.lock().take() {
            Some(Err(error)) if has_disk_error => {
                ctx.log(format!("`run` returned an error: {error}"));
                ctx.halt("disk error");
            }
            Some(Err(error)) => panic!("`run` returned an error: {error}"),
            result => self.has_returned |= result.is_some(),
        }
        if self.has_returned && self.is_stopping {
            ctx.exit();
        }
    }

    fn wire(&self, to: Peer, body: Body<S>) -> Wire<S> {
        let is_refusable = matches!(body, Body::Packet(_) | Body::Message(Some(_), _));
        Wire { body, is_powered: self.directory.is_powered.get(to.index()).filter(|_| is_refusable).cloned() }
    }

    /// Returns whether a task waits for the result.
    fn finish_call(&self, call: u64, result: Option<Result<S::Response, CallError>>) -> bool {
        let Some(result) = result else { return false };
        let waiter = self.inputs.mailbox.lock().calls.remove(&call);
        waiter.is_some_and(|waiter| waiter.send(result).is_ok())
    }
}

impl<S: Service> sim_core::Node for Host<S> {
    type Config = Setup<S>;
    type Message = Wire<S>;
    type Timer = ();

    const MESSAGE_KINDS: &'static [&'static str] = &[ANY_KIND];

    fn boot(Setup { service, directory }: &Setup<S>, ctx: Ctx<'_, '_, S>) -> Host<S> {
        let (me, now) = (ctx.me(), ctx.now().0);
        directory.is_powered[me.index()].store(false, Relaxed);
        let kernel = Shared::new(Kernel {
            directory: directory.clone(),
            sockets: Sockets::new(me, directory.names.len(), ctx.life()),
            store: Store::mount(ctx),
            rng: sim_core::Rng::from_key(ctx.rng().bits()),
            reports: Vec::new(),
            status: None,
            shown: Default::default(),
        });
        let (node, inputs) = Node::new(me, ctx.life(), kernel.clone());
        let (result, service) = (Shared::new(None), service.clone());
        let slot = result.clone();
        let executor = Executor::start(ctx.rng().bits(), now, async move {
            // Messages wait in the node's queues even after `run` has dropped it.
            let returned = service.run(node.clone()).await;
            *slot.lock() = Some(returned);
            std::future::pending::<()>().await;
        });
        let directory = directory.clone();
        let (has_returned, is_stopping, armed) = (false, false, u64::MAX);
        let mut host = Host {
            executor,
            me,
            directory,
            kernel,
            inputs,
            result,
            has_returned,
            is_stopping,
            now,
            due: now,
            armed,
        };
        host.settle(true, ctx);
        host
    }

    fn on_message(&mut self, from: Peer, wire: Wire<S>, ctx: Ctx<'_, '_, S>) {
        let is_woken = match wire.body {
            Body::Packet(packet) => self.kernel.lock().sockets.receive(&packet, self.now.max(ctx.now().0)),
            Body::Message(call, parcel) => parcel.take().is_some_and(|message| {
                self.inputs.messages.send((message, Responder::new(from, call, &self.inputs.mailbox))).is_ok()
            }),
            Body::Response(call, parcel) => self.finish_call(call, parcel.take().map(Ok)),
            Body::Failure(call, error) => self.finish_call(call, Some(Err(error))),
        };
        self.settle(is_woken, ctx);
    }

    fn on_timer(&mut self, (): (), ctx: Ctx<'_, '_, S>) {
        // A drifting clock may show a nanosecond less than was asked for.
        self.now = self.now.max(std::mem::replace(&mut self.armed, u64::MAX));
        self.settle(false, ctx);
    }

    fn on_request(&mut self, request: Request, ctx: Ctx<'_, '_, S>) {
        let is_woken = self.inputs.requests.send(request).is_ok();
        self.settle(is_woken, ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: Ctx<'_, '_, S>) {
        self.kernel.lock().store.finish_sync(sync, result == SyncResult::Durable);
        self.settle(true, ctx);
    }

    fn on_stop(&mut self, ctx: Ctx<'_, '_, S>) -> Option<SimDuration> {
        let grace = self.inputs.mailbox.lock().grace;
        (self.is_stopping, self.has_returned) = (true, self.has_returned || grace.is_none());
        self.inputs.is_stopping.send_replace(true);
        self.settle(true, ctx);
        Some(SimDuration::from_secs_f64(grace.unwrap_or_default().as_secs_f64()))
    }

    fn resets(&self, send: &mut dyn FnMut(Peer, Wire<S>)) {
        self.directory.is_powered[self.me.index()].store(true, Relaxed);
        let mut reset = |to, body| send(to, Wire { body, is_powered: None });
        for packet in self.kernel.lock().sockets.stack.farewells() {
            reset(Directory::node_at(*packet.to().ip()), Body::Packet(packet));
        }
        self.inputs
            .mailbox
            .lock()
            .serving
            .iter()
            .for_each(|(to, call)| reset(*to, Body::Failure(*call, CallError::Reset)));
    }

    fn refusal(wire: &Wire<S>) -> Option<Wire<S>> {
        wire.refusal()
    }

    fn message_bytes(wire: &Wire<S>) -> u32 {
        wire.bytes() as u32
    }

    fn message_kind(wire: &Wire<S>) -> &'static str {
        wire.kind()
    }
}

impl<S: Service> Drop for Host<S> {
    fn drop(&mut self) {
        self.kernel.enter(|| self.executor.shut_down());
    }
}
