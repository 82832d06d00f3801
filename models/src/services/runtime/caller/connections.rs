//! State of a caller's connection to one instance, and the calls waiting for it to open.

use sim_core::{SimDuration, Time};

use crate::services::policy::Token;

/// A connection that multiplexes any number of calls.
#[derive(Clone, Default)]
pub(crate) struct Connection {
    established: bool,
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
    pub(crate) fn is_open(&mut self, now: Time, idle: Option<SimDuration>) -> bool {
        self.established &= self.calls > 0 || idle.is_none_or(|idle| now < self.idle_since + idle);
        self.established
    }

    /// Queues a call until the connection opens. If this starts a connection attempt, returns that attempt's number.
    pub(crate) fn wait(&mut self, attempt: Token) -> Option<u32> {
        self.waiting.push(attempt);
        (self.waiting.len() == 1).then(|| {
            self.round += 1;
            self.round
        })
    }

    /// Records the result of a connection attempt and returns the calls that were waiting for it.
    pub(crate) fn connected(&mut self, established: bool, now: Time) -> Vec<Token> {
        (self.established, self.idle_since) = (established, now);
        std::mem::take(&mut self.waiting)
    }

    /// Returns whether connection attempt number `round` is still pending.
    pub(crate) fn is_connecting(&self, round: u32) -> bool {
        self.round == round && !self.established && !self.waiting.is_empty()
    }

    /// Records that a call started on the connection.
    #[inline]
    pub(crate) fn call_started(&mut self) {
        self.calls += 1;
    }

    /// Records that a call on the connection ended.
    #[inline]
    pub(crate) fn call_ended(&mut self, now: Time) {
        (self.calls, self.idle_since) = (self.calls.saturating_sub(1), now);
    }

    pub(crate) fn close(&mut self) {
        self.established = false;
    }
}
