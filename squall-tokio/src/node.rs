//! The handle through which a node's tasks reach other nodes, the clients and the run's record.

use std::fmt::{self, Display};
use std::future::poll_fn;
use std::panic::Location;
use std::sync::Arc;
use std::task::{Poll, ready};
use std::time::Duration;

use sim_core::nodes::{Effect, Status};
use sim_core::{Peer, Reply, Request, RequestId, Rng};
use tokio::task::spawn_local;

use crate::mailbox::Mailbox;
use crate::runtime::executor::spawn_at;
use crate::runtime::process::Process;
use crate::service::Service;
use crate::shared::{Shared, cooperate};
use crate::signal::Listener;
use crate::wire::CallError;

/// One life of a node, from its start to its crash. Clones are cheap, and refer to the same node.
pub struct Node<S: Service> {
    process: Arc<Process>,
    pub(crate) mailbox: Arc<Shared<Mailbox<S>>>,
}

/// The way back to the sender of a message. If a call's responder is dropped unused, the call fails.
pub struct Responder<S: Service> {
    from: Peer,
    call: Option<u64>,
    mailbox: Arc<Shared<Mailbox<S>>>,
}

impl<S: Service> Node<S> {
    pub(crate) fn new(process: Arc<Process>) -> Node<S> {
        Node { mailbox: Arc::new(Shared::new(Mailbox::new(process.life))), process }
    }

    /// Returns this node's identity. [`Peer::index`] is its number, from 0.
    #[must_use]
    pub fn me(&self) -> Peer {
        self.process.me
    }

    /// Returns all nodes in order, including this one.
    #[must_use]
    pub fn peers(&self) -> Vec<Peer> {
        (0..self.process.directory.names.len() as u32).map(Peer::node).collect()
    }

    /// Returns a node's host name, such as `n0`.
    #[must_use]
    pub fn name(&self, peer: Peer) -> String {
        self.process.directory.names[peer.index()].clone()
    }

    /// Returns 1 at the node's first start, 2 at its second, and so on.
    #[must_use]
    pub fn life(&self) -> u32 {
        self.process.life
    }

    /// Returns a new generator from this node's random stream. It implements `Rng` of `rand` 0.10.
    #[must_use]
    pub fn rng(&self) -> Rng {
        Rng::from_key(self.process.kernel.lock().rng.bits())
    }

    /// Sends a message that needs no response. The network may delay, reorder or lose it, but never duplicates it.
    pub fn send(&self, to: Peer, message: S::Message) {
        self.mailbox.lock().post(to, None, message);
    }

    /// Sends a message, and waits for its response. If the network loses either, this waits forever.
    ///
    /// # Errors
    /// If the receiver's process is down or goes down, while its machine has power.
    pub async fn call(&self, to: Peer, message: S::Message) -> Result<S::Response, CallError> {
        /// Forgets a call that has timed out.
        struct Pending<'a, S: Service>(&'a Shared<Mailbox<S>>, Option<u64>);
        impl<S: Service> Drop for Pending<'_, S> {
            fn drop(&mut self) {
                self.1.inspect(|call| drop(self.0.lock().calls.swap_remove(call)));
            }
        }
        let (mut message, mut pending) = (Some(message), Pending(&self.mailbox, None));
        let response = poll_fn(|context| {
            let Some(call) = pending.1 else {
                pending.1 =
                    message.take().map(|message| self.mailbox.lock().call(to, message, context.waker()));
                return Poll::Pending;
            };
            cooperate(context, |context| {
                let calls = &mut self.mailbox.lock().calls;
                let result = ready!(calls[&call].poll(context));
                calls.swap_remove(&call);
                pending.1 = None;
                Poll::Ready(result)
            })
        });
        response.await
    }

    /// Waits for the next message of [`Node::send`] or [`Node::call`]. It is cancel safe.
    pub async fn recv(&self) -> (S::Message, Responder<S>) {
        let (from, call, message) =
            poll_fn(|context| cooperate(context, |context| self.mailbox.lock().messages.poll(context))).await;
        (message, Responder { from, call, mailbox: self.mailbox.clone() })
    }

    /// From now on, runs `handler` in a new task for each message, and responds with its result.
    #[track_caller]
    pub fn serve<F>(&self, handler: impl FnMut(Peer, S::Message) -> F + Send + 'static)
    where
        F: Future<Output = S::Response> + Send + 'static,
    {
        tokio::spawn(self.clone().answer_messages(handler, Location::caller()));
    }

    /// Like [`Node::serve`], for a handler that is not `Send`. Call it from an async task.
    #[track_caller]
    pub fn serve_local<F>(&self, handler: impl FnMut(Peer, S::Message) -> F + 'static)
    where
        F: Future<Output = S::Response> + 'static,
    {
        spawn_local(self.clone().answer_messages(handler, Location::caller()));
    }

    /// Waits for the next operation of the scenario's clients. It is cancel safe.
    pub async fn next_request(&self) -> Request {
        poll_fn(|context| cooperate(context, |context| self.mailbox.lock().requests.poll(context))).await
    }

    /// Replies to a client.
    pub fn reply(&self, id: RequestId, reply: Reply) {
        self.report(Effect::Reply { id, reply });
    }

    /// From now on, runs `handler` in a new task for each operation of a client, and replies with its result.
    #[track_caller]
    pub fn serve_clients<F>(&self, handler: impl FnMut(Request) -> F + Send + 'static)
    where
        F: Future<Output = Reply> + Send + 'static,
    {
        tokio::spawn(self.clone().answer_clients(handler, Location::caller()));
    }

    /// Like [`Node::serve_clients`], for a handler that is not `Send`. Call it from an async task.
    #[track_caller]
    pub fn serve_clients_local<F>(&self, handler: impl FnMut(Request) -> F + 'static)
    where
        F: Future<Output = Reply> + 'static,
    {
        spawn_local(self.clone().answer_clients(handler, Location::caller()));
    }

    /// Waits for a planned stop, as for SIGTERM. The fault `Restart` then gives [`Service::run`] the time `grace` to
    /// return. A node that has not called this stops at once.
    pub fn stopping(&self, grace: Duration) -> impl Future<Output = ()> + Send + use<S> {
        self.process.kernel.lock().stop.grace = Some(grace);
        let listener = Listener::new(&self.process);
        poll_fn(move |context| listener.poll(context).map(drop))
    }

    /// Sets the node's role and epoch, such as `leader` and its term. Faults can target a role. Only a change is recorded.
    pub fn status(&self, role: &'static str, epoch: u64) {
        if self.process.kernel.lock().status.replace((role, epoch)) != Some((role, epoch)) {
            self.report(Effect::Status(Status { role, epoch }));
        }
    }

    /// Records a named event. Marks are counted, and can trigger faults.
    pub fn mark(&self, name: &'static str) {
        self.report(Effect::Mark(name));
    }

    /// Records a sample of a metric, such as a queue's length.
    pub fn measure(&self, name: &'static str, value: i64) {
        self.report(Effect::Measure(name, value));
    }

    /// Sets a field of the node's state in the player and in `replay --at`.
    pub fn show(&self, name: &'static str, value: impl Display) {
        let text = value.to_string();
        self.process.kernel.lock().shown.insert(name, text);
    }

    async fn answer_messages<F>(
        self,
        mut handler: impl FnMut(Peer, S::Message) -> F,
        caller: &'static Location<'_>,
    ) where
        F: Future<Output = S::Response> + 'static,
    {
        loop {
            let (message, responder) = self.recv().await;
            let response = handler(responder.from, message);
            spawn_at(caller, async move { responder.respond(response.await) });
        }
    }

    async fn answer_clients<F>(self, mut handler: impl FnMut(Request) -> F, caller: &'static Location<'_>)
    where
        F: Future<Output = Reply> + 'static,
    {
        loop {
            let request = self.next_request().await;
            let (node, id, reply) = (self.clone(), request.id, handler(request));
            spawn_at(caller, async move { node.reply(id, reply.await) });
        }
    }

    fn report(&self, effect: Effect<(), ()>) {
        self.process.kernel.lock().reports.push(effect);
    }
}

impl<S: Service> Responder<S> {
    /// Returns the sender of the message.
    #[must_use]
    pub fn from(&self) -> Peer {
        self.from
    }

    /// Responds to a call. After [`Node::send`], this does nothing.
    pub fn respond(mut self, response: S::Response) {
        self.finish(Some(response));
    }

    fn finish(&mut self, response: Option<S::Response>) {
        if let Some(call) = self.call.take() {
            self.mailbox.lock().respond(self.from, call, response);
        }
    }
}

impl<S: Service> Drop for Responder<S> {
    fn drop(&mut self) {
        self.finish(None);
    }
}

impl<S: Service> Clone for Node<S> {
    fn clone(&self) -> Node<S> {
        Node { process: self.process.clone(), mailbox: self.mailbox.clone() }
    }
}

impl<S: Service> fmt::Debug for Node<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name(self.me()))
    }
}

impl<S: Service> fmt::Debug for Responder<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Responder").field("from", &self.from).finish_non_exhaustive()
    }
}
