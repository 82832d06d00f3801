//! Client events: invoking operations, sending attempts and scheduling retries.

use std::hash::{Hash, Hasher};
use std::ops::ControlFlow;

use crate::client::operation::Op;
use crate::client::patience::Attempt;
use crate::fingerprint::content;
use crate::history::{Entry, Outcome, Reason};
use crate::machine::Machine;
use crate::network::Fate;
use crate::node::{Request, RequestId};
use crate::observer::{Happening, Link, Observer};
use crate::peer::Peer;
use crate::record::Violation;
use crate::room;
use crate::time::Time;
use crate::under_way::LAST;
use crate::world::plan::Occurrence;
use crate::world::{Event, Flow, Kind, World};

/// A scheduled client action. The discriminant is a full `u32`, so the value is copied in whole words.
#[derive(Clone, Copy, Debug, Hash)]
#[repr(u32)]
pub(super) enum Due {
    /// Invoke the client's next operation.
    Ask { client: u32 },
    /// Time out an attempt.
    Timeout { process: u32, serial: u32, attempt: u32 },
    /// Send the next attempt after a backoff.
    Again { process: u32, serial: u32 },
    /// Send a hedged copy of an attempt.
    Copy { process: u32, serial: u32, attempt: u32 },
    /// Wake the client's policy stack.
    Wake { client: u32, token: Halves },
    /// Time out the attempt at the head of a client group's timeout list.
    FirstTimeout { group: u32 },
}

/// A `u64` stored as two `u32`s to avoid 8-byte alignment. It hashes like the `u64`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Halves(u32, u32);

impl Halves {
    pub(super) fn of(whole: u64) -> Halves {
        Halves(whole as u32, (whole >> 32) as u32)
    }
    fn whole(self) -> u64 {
        u64::from(self.0) | u64::from(self.1) << 32
    }
}

impl Hash for Halves {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.whole().hash(state);
    }
}

impl<N: Machine> World<N> {
    pub(super) fn start_clients(&mut self) {
        for client in 0..self.clients.len() {
            if let Some(at) = self.clients.first_ask(client) {
                self.schedule_client(at, client, Due::Ask { client: client as u32 });
            }
        }
    }

    #[inline(never)]
    pub(super) fn schedule_client(&mut self, at: Time, client: usize, due: Due) {
        let seq = self.client_seq(client);
        self.schedule(at, Peer::client(client as u32), seq, || Event::Client(due));
    }

    /// Adds a client action to the fingerprint.
    pub(super) fn absorb_due(&mut self, tie: u64, client: usize, due: &Due) {
        self.absorb(tie, Kind::Client, Peer::client(client as u32), content(due));
    }

    pub(super) fn client_seq(&mut self, client: usize) -> u32 {
        let state = self.clients.client(client);
        state.seq = state.seq.wrapping_add(1);
        state.seq
    }

    pub(super) fn client_due<O: Observer<N>>(&mut self, tie: u64, due: Due, observer: &mut O) -> Flow {
        match due {
            Due::Ask { client } => self.ask(tie, client as usize, observer),
            Due::Timeout { process, serial, attempt } => {
                self.timed_out(tie, Attempt { process, serial, number: attempt }, observer)
            }
            Due::FirstTimeout { group } => self.first_timed_out(tie, group, observer),
            Due::Again { process, serial } => {
                let (client, number) = self.clients.owner(process);
                if !self.clients.op(client, number, serial).is_some_and(|op| op.between) {
                    return ControlFlow::Continue(());
                }
                self.absorb(tie, Kind::Client, Peer::client(client as u32), content(&due));
                self.attempt(client, number, serial, observer)
            }
            Due::Copy { process, serial, attempt } => {
                let (client, number) = self.clients.owner(process);
                if !self.clients.is_waited_for(Attempt { process, serial, number: attempt }) {
                    return ControlFlow::Continue(());
                }
                self.absorb(tie, Kind::Client, Peer::client(client as u32), content(&due));
                self.copy(client, number, serial, observer)
            }
            Due::Wake { client, token } => self.wake_layers(tie, client as usize, token.whole(), observer),
        }
    }

    /// Sends a hedged copy of the latest attempt, to another node if the routing allows it.
    #[inline(never)]
    fn copy<O: Observer<N>>(&mut self, client: usize, process: u32, serial: u32, observer: &mut O) -> Flow {
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(()) };
        let (number, attempt) = (op.number, op.attempt + 1);
        let draws = self.clients.route_draws(client, &mut self.clients.policy(client, number, attempt));
        let now = self.now;
        if !self.clients.client(client).guards.admit_copy(now) {
            *self.counts.marks.entry("held back by client").or_insert(0) += 1;
            return ControlFlow::Continue(());
        }
        *self.counts.marks.entry("hedged").or_insert(0) += 1;
        let Some(to) = self.clients.route_copy(client, process, serial, draws) else {
            return ControlFlow::Continue(());
        };
        self.dispatch(client, process, serial, to, true, observer)
    }

    /// Invokes a client's next operation.
    fn ask<O: Observer<N>>(&mut self, tie: u64, client: usize, observer: &mut O) -> Flow {
        let (number, operation, level) = self.clients.ask(client, &self.record.history.entries);
        self.absorb(tie, Kind::Client, Peer::client(client as u32), content(&operation));
        if self.clients.is_open(client) {
            self.ask_later(client);
        }
        let process = self.clients.take_process(client);
        let place = self.record.history.entries.len();
        let (name, index) = (self.clients.process_id(client, process), self.counts.history());
        room::push(&mut self.record.history.entries, || Entry::begun(name, self.now, index));
        self.record.history.entries[place].ask(&operation);
        self.tell(observer, &Happening::Invoked(&self.record.history.entries[place]))?;
        let serial = self.clients.begin(client, process, || Op::new(place, number, operation, level));
        if self.clients.client(client).layers.is_some() {
            return self.enter_layers(client, process, serial, observer);
        }
        self.attempt(client, process, serial, observer)
    }

    pub(super) fn ask_later(&mut self, client: usize) {
        if let Some(at) = self.clients.next_ask(client, self.now) {
            self.schedule_client(at, client, Due::Ask { client: client as u32 });
        }
    }

    /// Sends an operation's next attempt to the node that the routing picks, if the client's guards admit it.
    fn attempt<O: Observer<N>>(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
        observer: &mut O,
    ) -> Flow {
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(()) };
        op.tries += 1;
        let (number, attempt, first) = (op.number, op.attempt + 1, op.tries == 1);
        let landed = op.may_have_landed();
        let mut rng = self.clients.policy(client, number, attempt);
        let draws = self.clients.route_draws(client, &mut rng);
        // Skip the draw that is reserved for the backoff.
        rng.bits();
        let now = self.now;
        let span = self.clients.client(client).guards.deadline();
        if let (true, Some(span), Some(op)) = (first, span, self.clients.op(client, process, serial)) {
            op.deadline = now + span;
        }
        let state = self.clients.client(client);
        let (under_way, guards) = (state.under_way, &mut state.guards);
        if !guards.is_empty() && !guards.admit(first, under_way, now, &mut rng) {
            *self.counts.marks.entry("held back by client").or_insert(0) += 1;
            let why = Reason::Rejected;
            let outcome = if landed { Outcome::Unknown(why) } else { Outcome::Failed(why) };
            return self.end_operation(client, process, serial, outcome, None, observer);
        }
        // Route after admission, so a rejected attempt does not advance the round-robin.
        let Some(to) = self.clients.route(client, process, serial, draws) else {
            return ControlFlow::Continue(());
        };
        self.dispatch(client, process, serial, to, false, observer)
    }

    /// Sends an attempt to `to`, and schedules its timeout and the next hedge. `copy` is true if it joins the current
    /// hedge group.
    pub(super) fn dispatch<O: Observer<N>>(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
        to: Peer,
        copy: bool,
        observer: &mut O,
    ) -> Flow {
        let (name, now) = (self.clients.process_id(client, process), self.now);
        let until = self.clients.op(client, process, serial).map_or(Time::NEVER, |op| op.deadline);
        let until = (until < Time::NEVER).then_some(until);
        let attempt = self.transmit(client, process, serial, to, until, observer)?;
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(()) };
        if !copy {
            (op.copies_from, op.began_at, op.on_their_way) = (attempt, now, 0);
        }
        op.on_their_way += 1;
        let (sent, deadline) = (op.hedged_at.len().max(1) as u32, op.deadline);
        let timeout = self.clients.config(client).retry.timeout;
        self.wait(client, (now + timeout).min(deadline), Attempt { process: name, serial, number: attempt });
        if let Some(after) = self.clients.client(client).guards.copy_after(sent) {
            let due = Due::Copy { process: name, serial, attempt };
            self.schedule_client(now + after, client, due);
        }
        ControlFlow::Continue(())
    }

    /// Sends a new attempt over the network and returns its number. The request carries `deadline`, if there is one.
    pub(super) fn transmit<O: Observer<N>>(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
        to: Peer,
        deadline: Option<Time>,
        observer: &mut O,
    ) -> ControlFlow<Violation, u32> {
        let (name, now) = (self.clients.process_id(client, process), self.now);
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(0) };
        op.sent();
        (op.sent_at, op.asked) = (now, to);
        let id =
            RequestId { client: Peer::client(client as u32), process: name, serial, attempt: op.attempt };
        let (operation, level, place) = (op.operation.clone(), op.level, op.entry);
        self.record.history.entries[place].attempts += 1;
        self.tell(observer, &Happening::Attempt { id, to })?;
        if id.attempt == 1 && self.plan.listens() {
            self.happened(Occurrence::Asks(id.client), to);
        }
        let token = self.clients.token(client, process, operation.key);
        let carried = token.as_ref().map_or(0, |token| token.len() as u32);
        let bytes = self.clients.request_bytes(client, &operation) + carried;
        match self.network.fate_of_call(&self.streams, id.client, to, bytes, "request", self.now) {
            // Clients use connections, so a duplicated packet does not duplicate the request.
            fate @ (Fate::Deliver(after) | Fate::Twice(after, _) | Fate::Late(after, _)) => {
                let slot = self.requests.insert(|| Request { id, operation, level, token, deadline });
                let (seq, mut at) = (self.client_seq(client), self.now + after);
                if let Fate::Late(..) = fate {
                    at = at.min(LAST);
                    self.network.enqueued(self.tie(id.client, seq), at);
                }
                self.schedule_request(at, (id.client, seq), to, slot);
                self.link(observer, Link::SetsOut(self.tie(id.client, seq)));
            }
            Fate::Drop(why) => {
                let (from, kind, why) = (id.client, "request", Some(why));
                self.tell(observer, &Happening::Dropped { from, to, kind, why })?;
            }
        }
        ControlFlow::Continue(id.attempt)
    }

    /// Handles a failed attempt: schedules a retry after the backoff, or ends the operation if attempts or time have
    /// run out.
    #[inline(never)]
    pub(super) fn try_again<O: Observer<N>>(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
        why: Reason,
        observer: &mut O,
    ) -> Flow {
        self.tell_guards(client, process, serial, false);
        let (attempts, backoff) = {
            let retry = &self.clients.config(client).retry;
            (retry.attempts, retry.backoff)
        };
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(()) };
        op.between = true;
        let (number, attempt, tries, previous) = (op.number, op.attempt, op.tries, op.wait);
        let outcome = if op.may_have_landed() { Outcome::Unknown(why) } else { Outcome::Failed(why) };
        if tries >= attempts {
            return self.end_operation(client, process, serial, outcome, None, observer);
        }
        let mut rng = self.clients.policy(client, number, attempt);
        rng.bits();
        rng.bits();
        let wait = backoff.wait(tries, previous, &mut rng);
        let now = self.now;
        let Some(op) = self.clients.op(client, process, serial) else { return ControlFlow::Continue(()) };
        op.wait = wait;
        if now + wait >= op.deadline {
            return self.end_operation(client, process, serial, outcome, None, observer);
        }
        let due = Due::Again { process: self.clients.process_id(client, process), serial };
        self.schedule_client(self.now + wait, client, due);
        ControlFlow::Continue(())
    }
}
