//! A proxy's timeouts. Nearly all are cancelled, so only the earliest becomes a timer of the node.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::Time;

use crate::services::runtime::timers::{Timers, Wake};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Deadline {
    /// The time for all attempts of a request is over.
    Request(u64),
    /// The current stage of a request ends.
    Stage(u64),
    /// A server's health check starts or times out.
    Check(u32),
    /// The operating system repeats the first packet of the connection from this port.
    Handshake(u16),
}

#[derive(Default)]
pub(super) struct Deadlines {
    times: BTreeMap<Deadline, Time>,
    in_order: BTreeSet<(Time, Deadline)>,
    /// Times of the node's pending timers.
    armed: BTreeSet<Time>,
}

impl Deadlines {
    /// Sets or moves a deadline.
    pub(super) fn set(&mut self, deadline: Deadline, at: Time) {
        self.cancel(deadline);
        if at < Time::NEVER {
            self.times.insert(deadline, at);
            self.in_order.insert((at, deadline));
        }
    }

    /// Removes a deadline, and returns its time.
    pub(super) fn cancel(&mut self, deadline: Deadline) -> Time {
        let at = self.times.remove(&deadline).unwrap_or(Time::NEVER);
        self.in_order.remove(&(at, deadline));
        at
    }

    /// Notes that the earliest of the node's timers has fired.
    pub(super) fn fired(&mut self) {
        self.armed.pop_first();
    }

    pub(super) fn pop_expired(&mut self, now: Time) -> Option<Deadline> {
        let (_, deadline) = self.in_order.first().copied().filter(|(at, _)| *at <= now)?;
        self.cancel(deadline);
        Some(deadline)
    }

    /// Makes sure that a timer fires no later than the earliest deadline.
    pub(super) fn arm(&mut self, timers: &mut Timers) {
        if let Some(&(earliest, _)) = self.in_order.first()
            && self.armed.first().is_none_or(|armed| earliest < *armed)
        {
            self.armed.insert(earliest);
            timers.at(earliest, Wake::Proxy);
        }
    }
}
