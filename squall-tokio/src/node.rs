//! The handle through which a node's tasks reach other nodes, the clients and the run's record.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display};
use std::sync::Arc;
use std::time::Duration;

use sim_core::__private::{Effect, Status};
use sim_core::{Peer, Reply, Request, RequestId, Rng};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::{Mutex, oneshot, watch};

use crate::kernel::{Kernel, Shared};
use crate::service::Service;
use crate::wire::{Body, CallError, Kinds};

/// One life of a node, from its start to its crash. Clones are cheap, and refer to the same node.
pub struct Node<S: Service>(Arc<Inner<S>>);

struct Inner<S: Service> {
    me: Peer,
    life: u32,
    kernel: Shared<Kernel>,
    mailbox: Shared<Mailbox<S>>,
    messages: Mutex<UnboundedReceiver<(S::Message, Responder<S>)>>,
    requests: Mutex<UnboundedReceiver<Request>>,
    is_stopping: watch::Receiver<bool>,
}

/// The host's ends of a node's queues.
pub(crate) struct Inputs<S: Service> {
    pub(crate) mailbox: Shared<Mailbox<S>>,
    pub(crate) messages: UnboundedSender<(S::Message, Responder<S>)>,
    pub(crate) requests: UnboundedSender<Request>,
    pub(crate) is_stopping: watch::Sender<bool>,
}

pub(crate) struct Mailbox<S: Service> {
    pub(crate) outbox: Vec<(Peer, Body<S>)>,
    /// This node's calls that wait for a response.
    pub(crate) calls: BTreeMap<u64, oneshot::Sender<Result<S::Response, CallError>>>,
    last_call: u64,
    /// The calls of other nodes that wait for this one.
    pub(crate) serving: BTreeSet<(Peer, u64)>,
    /// The time that the node needs for a planned stop, if it handles one.
    pub(crate) grace: Option<Duration>,
    kinds: (Kinds<S::Message>, Kinds<S::Response>),
}

/// The way back to the sender of a message. If a call's responder is dropped unused, the call fails.
pub struct Responder<S: Service> {
    from: Peer,
    call: Option<u64>,
    mailbox: Shared<Mailbox<S>>,
}

impl<S: Service> Node<S> {
    pub(crate) fn new(me: Peer, life: u32, kernel: Shared<Kernel>) -> (Node<S>, Inputs<S>) {
        let mailbox = Shared::new(Mailbox {
            outbox: Vec::new(),
            calls: BTreeMap::new(),
            // A late response to an earlier life must not answer a new call.
            last_call: u64::from(life) << 32,
            serving: BTreeSet::new(),
            grace: None,
            kinds: (Kinds::new(), Kinds::new()),
        });
        let (messages, requests, stop) = (unbounded_channel(), unbounded_channel(), watch::channel(false));
        let inputs = Inputs {
            mailbox: mailbox.clone(),
            messages: messages.0,
            requests: requests.0,
            is_stopping: stop.0,
        };
        let (messages, requests) = (Mutex::new(messages.1), Mutex::new(requests.1));
        (Node(Arc::new(Inner { me, life, kernel, mailbox, messages, requests, is_stopping: stop.1 })), inputs)
    }

    /// Returns this node's identity. [`Peer::index`] is its number, from 0.
    #[must_use]
    pub fn me(&self) -> Peer {
        self.0.me
    }

    /// Returns all nodes in order, including this one.
    #[must_use]
    pub fn peers(&self) -> Vec<Peer> {
        (0..self.0.kernel.lock().directory.names.len() as u32).map(Peer::node).collect()
    }

    /// Returns a node's host name, such as `n0`.
    #[must_use]
    pub fn name(&self, peer: Peer) -> String {
        self.0.kernel.lock().directory.names[peer.index()].clone()
    }

    /// Returns 1 at the node's first start, 2 at its second, and so on.
    #[must_use]
    pub fn life(&self) -> u32 {
        self.0.life
    }

    /// Returns a new generator from this node's random stream. It implements `Rng` of `rand` 0.10.
    #[must_use]
    pub fn rng(&self) -> Rng {
        Rng::from_key(self.0.kernel.lock().rng.bits())
    }

    /// Sends a message that needs no response. The network may delay, reorder or lose it, but never duplicates it.
    pub fn send(&self, to: Peer, message: S::Message) {
        self.0.mailbox.lock().post(to, None, message);
    }

    /// Sends a message, and waits for its response. If the network loses either, this waits forever.
    ///
    /// # Errors
    /// If the receiver's process is down or goes down, while its machine has power.
    pub async fn call(&self, to: Peer, message: S::Message) -> Result<S::Response, CallError> {
        /// Forgets a call that has timed out.
        struct Pending<'a, S: Service>(&'a Shared<Mailbox<S>>, u64);
        impl<S: Service> Drop for Pending<'_, S> {
            fn drop(&mut self) {
                self.0.lock().calls.remove(&self.1);
            }
        }
        let (sender, response) = oneshot::channel();
        let _pending = {
            let mut mailbox = self.0.mailbox.lock();
            mailbox.last_call += 1;
            let call = mailbox.last_call;
            mailbox.calls.insert(call, sender);
            mailbox.post(to, Some(call), message);
            Pending(&self.0.mailbox, call)
        };
        response.await.unwrap_or(Err(CallError::Reset))
    }

    /// Waits for the next message of [`Node::send`] or [`Node::call`]. It is cancel safe.
    pub async fn recv(&self) -> (S::Message, Responder<S>) {
        next(&self.0.messages).await
    }

    /// From now on, runs `handler` in a new task for each message, and responds with its result.
    pub fn serve<F>(&self, mut handler: impl FnMut(Peer, S::Message) -> F + Send + 'static)
    where
        F: Future<Output = S::Response> + Send + 'static,
    {
        let node = self.clone();
        tokio::spawn(async move {
            loop {
                let (message, responder) = node.recv().await;
                let response = handler(responder.from, message);
                tokio::spawn(async move { responder.respond(response.await) });
            }
        });
    }

    /// Waits for the next operation of the scenario's clients. It is cancel safe.
    pub async fn next_request(&self) -> Request {
        next(&self.0.requests).await
    }

    /// Replies to a client.
    pub fn reply(&self, id: RequestId, reply: Reply) {
        self.report(Effect::Reply { id, reply });
    }

    /// From now on, runs `handler` in a new task for each operation of a client, and replies with its result.
    pub fn serve_clients<F>(&self, mut handler: impl FnMut(Request) -> F + Send + 'static)
    where
        F: Future<Output = Reply> + Send + 'static,
    {
        let node = self.clone();
        tokio::spawn(async move {
            loop {
                let request = node.next_request().await;
                let (node, id, reply) = (node.clone(), request.id, handler(request));
                tokio::spawn(async move { node.reply(id, reply.await) });
            }
        });
    }

    /// Waits for a planned stop, as for SIGTERM. The fault `Restart` then gives [`Service::run`] the time `grace` to
    /// return. A node that has not called this stops at once.
    pub fn stopping(&self, grace: Duration) -> impl Future<Output = ()> + Send + use<S> {
        self.0.mailbox.lock().grace = Some(grace);
        let mut is_stopping = self.0.is_stopping.clone();
        async move { drop(is_stopping.wait_for(|is_stopping| *is_stopping).await) }
    }

    /// Sets the node's role and epoch, such as `leader` and its term. Faults can target a role. Only a change is recorded.
    pub fn status(&self, role: &'static str, epoch: u64) {
        if self.0.kernel.lock().status.replace((role, epoch)) != Some((role, epoch)) {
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
        self.0.kernel.lock().shown.insert(name, text);
    }

    fn report(&self, effect: Effect<(), ()>) {
        self.0.kernel.lock().reports.push(effect);
    }
}

async fn next<T>(queue: &Mutex<UnboundedReceiver<T>>) -> T {
    let item = queue.lock().await.recv().await;
    match item {
        Some(item) => item,
        None => std::future::pending().await,
    }
}

impl<S: Service> Mailbox<S> {
    fn post(&mut self, to: Peer, call: Option<u64>, message: S::Message) {
        self.outbox.push((to, Body::Message(call, self.kinds.0.wrap(message, "message"))));
    }
}

impl<S: Service> Responder<S> {
    pub(crate) fn new(from: Peer, call: Option<u64>, mailbox: &Shared<Mailbox<S>>) -> Responder<S> {
        mailbox.lock().serving.extend(call.map(|call| (from, call)));
        Responder { from, call, mailbox: mailbox.clone() }
    }

    /// Returns the sender of the message.
    #[must_use]
    pub fn from(&self) -> Peer {
        self.from
    }

    /// Responds to a call. After [`Node::send`], this does nothing.
    pub fn respond(mut self, response: S::Response) {
        self.finish(|mailbox, call| Body::Response(call, mailbox.kinds.1.wrap(response, "response")));
    }

    fn finish(&mut self, body: impl FnOnce(&mut Mailbox<S>, u64) -> Body<S>) {
        if let Some(call) = self.call.take() {
            let mut mailbox = self.mailbox.lock();
            mailbox.serving.remove(&(self.from, call));
            let body = body(&mut mailbox, call);
            mailbox.outbox.push((self.from, body));
        }
    }
}

impl<S: Service> Drop for Responder<S> {
    fn drop(&mut self) {
        self.finish(|_, call| Body::Failure(call, CallError::Reset));
    }
}

impl<S: Service> Clone for Node<S> {
    fn clone(&self) -> Node<S> {
        Node(self.0.clone())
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
