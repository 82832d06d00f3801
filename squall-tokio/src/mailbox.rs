//! A node's queues of typed messages and of clients' requests, and its open calls.

use std::collections::VecDeque;
use std::task::{Context, Poll, Waker};

use sim_core::collections::FxIndexMap;
use sim_core::{Peer, Request};

use crate::service::Service;
use crate::shared::{Slot, Waiters};
use crate::wire::{CallError, Kinds, Wire};

pub(crate) struct Mailbox<S: Service> {
    pub(crate) outbox: Vec<(Peer, Wire<S>)>,
    /// Each has its sender, and the number of its call.
    pub(crate) messages: Queue<(Peer, Option<u64>, S::Message)>,
    pub(crate) requests: Queue<Request>,
    /// This node's calls that wait for a response.
    pub(crate) calls: FxIndexMap<u64, Slot<Result<S::Response, CallError>>>,
    last_call: u64,
    /// The calls of other nodes that wait for this one.
    serving: FxIndexMap<(Peer, u64), ()>,
    kinds: (Kinds<S::Message>, Kinds<S::Response>),
}

pub(crate) struct Queue<T>(VecDeque<T>, Waiters);

impl<S: Service> Mailbox<S> {
    pub(crate) fn new(life: u32) -> Mailbox<S> {
        Mailbox {
            outbox: Vec::new(),
            messages: Queue(VecDeque::new(), Waiters::default()),
            requests: Queue(VecDeque::new(), Waiters::default()),
            calls: FxIndexMap::default(),
            // A late response to an earlier life must not answer a new call.
            last_call: u64::from(life) << 32,
            serving: FxIndexMap::default(),
            kinds: (Kinds::new(), Kinds::new()),
        }
    }

    pub(crate) fn post(&mut self, to: Peer, call: Option<u64>, message: S::Message) {
        self.outbox.push((to, Wire::Message(to, call, self.kinds.0.wrap(message, "message"))));
    }

    /// Returns the number of the call.
    pub(crate) fn call(&mut self, to: Peer, message: S::Message, caller: &Waker) -> u64 {
        self.last_call += 1;
        self.calls.insert(self.last_call, Slot::Empty(Some(caller.clone())));
        self.post(to, Some(self.last_call), message);
        self.last_call
    }

    /// Without a response, the call fails.
    pub(crate) fn respond(&mut self, to: Peer, call: u64, response: Option<S::Response>) {
        self.serving.swap_remove(&(to, call));
        let wire = response.map(|response| Wire::Response(call, self.kinds.1.wrap(response, "response")));
        self.outbox.push((to, wire.unwrap_or(Wire::Failure(call, CallError::Reset))));
    }

    /// Returns the kind of a message whose value an earlier copy has delivered.
    pub(crate) fn deliver(
        &mut self,
        from: Peer,
        wire: Wire<S>,
        woken: &mut Vec<Waker>,
    ) -> Option<&'static str> {
        let (call, result) = match wire {
            Wire::Message(_, call, parcel) => {
                let kind = parcel.kind;
                let Some(message) = parcel.take() else { return Some(kind) };
                call.inspect(|call| _ = self.serving.insert((from, *call), ()));
                self.messages.push((from, call, message), woken);
                return None;
            }
            Wire::Response(call, parcel) => (call, Ok(parcel.take()?)),
            Wire::Failure(call, error) => (call, Err(error)),
            Wire::Packet(_) => unreachable!("packets go to the sockets"),
        };
        self.calls.get_mut(&call)?.fill(result, woken);
        None
    }

    pub(crate) fn unanswered(&self) -> impl Iterator<Item = (Peer, u64)> {
        self.serving.keys().copied()
    }
}

impl<T> Queue<T> {
    pub(crate) fn push(&mut self, item: T, woken: &mut Vec<Waker>) {
        self.0.push_back(item);
        self.1.move_to(woken);
    }

    pub(crate) fn poll(&mut self, context: &Context<'_>) -> Poll<T> {
        self.1.poll(self.0.pop_front(), context)
    }
}
