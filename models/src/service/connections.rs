//! State of a caller's connection to one instance, and the calls waiting for it to open.

use sim_core::time::{Span, Time};

use crate::policy::Token;

/// A connection that multiplexes any number of calls.
#[derive(Clone, Default)]
pub(super) struct Connection {
    stands: bool,
    /// Sequence number of the latest connection attempt.
    round: u32,
    waiting: Vec<Token>,
    /// Number of calls in flight on the connection.
    calls: u32,
    /// Time at which the last call ended or the connection opened.
    idle_since: Time,
}

impl Connection {
    /// Returns whether the connection is open, first closing it if it has been unused for `idle`.
    pub(super) fn is_open(&mut self, now: Time, idle: Option<Span>) -> bool {
        self.stands &= self.calls > 0 || idle.is_none_or(|idle| now < self.idle_since + idle);
        self.stands
    }

    /// Queues a call until the connection opens. If this starts a connection attempt, returns that attempt's number.
    pub(super) fn wait(&mut self, attempt: Token) -> Option<u32> {
        self.waiting.push(attempt);
        (self.waiting.len() == 1).then(|| {
            self.round += 1;
            self.round
        })
    }

    /// Records the result of a connection attempt and returns the calls that were waiting for it.
    pub(super) fn connected(&mut self, stands: bool, now: Time) -> Vec<Token> {
        (self.stands, self.idle_since) = (stands, now);
        std::mem::take(&mut self.waiting)
    }

    /// Returns whether connection attempt number `round` is still pending.
    pub(super) fn is_awaited(&self, round: u32) -> bool {
        self.round == round && !self.stands && !self.waiting.is_empty()
    }

    /// Records that a call started on the connection.
    pub(super) fn carries(&mut self) {
        self.calls += 1;
    }

    /// Records that a call on the connection ended.
    pub(super) fn carried(&mut self, now: Time) {
        (self.calls, self.idle_since) = (self.calls.saturating_sub(1), now);
    }

    pub(super) fn close(&mut self) {
        self.stands = false;
    }
}
