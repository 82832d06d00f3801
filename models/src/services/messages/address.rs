//! The addresses of connections and of replies.

use std::num::NonZeroU8;

use sim_core::Peer;
use sim_core::policy::Outcome;

use super::{DbCall, Message};

/// The lowest port of a proxy. Its messages carry a port in place of the index of an edge, which is below it.
pub(in crate::services) const FIRST_PROXY_PORT: u16 = 0x8000;

/// Identifies a connection among those that a caller's `connections` keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Port {
    /// Index in the caller's `Part::pools`.
    pub(in crate::services) pool: u8,
    /// The callee's instance if the pool keeps the instances apart; otherwise 0.
    pub(in crate::services) lane: u16,
    pub(in crate::services) slot: u16,
    /// Tells the connection from the earlier ones in its slot.
    pub(in crate::services) generation: NonZeroU8,
}

/// A connection as its callee knows it.
pub(in crate::services) type Socket = (Peer, Port);

/// The parts of a call that its reply repeats.
#[derive(Clone, Copy, Debug)]
pub(in crate::services) struct ReturnAddress {
    pub(in crate::services) attempt: u64,
    pub(in crate::services) edge: u16,
    pub(in crate::services) port: Option<Port>,
    /// See [`Baggage::request`](super::Baggage::request).
    pub(in crate::services) request: u64,
}

impl ReturnAddress {
    #[inline]
    pub(in crate::services) fn reply(self, outcome: Outcome, bytes: u32) -> Message {
        self.reply_with_hint(outcome, bytes, 0.0)
    }

    #[inline]
    pub(in crate::services) fn reply_with_hint(self, outcome: Outcome, bytes: u32, hint: f64) -> Message {
        let ReturnAddress { attempt, edge, port, request } = self;
        Message::Return { attempt, edge, outcome, bytes, port, process: Some(process_of(request)), hint }
    }
}

impl DbCall {
    /// Returns the message that ends this call or login.
    pub(in crate::services) fn reply(&self, outcome: Outcome) -> Message {
        let DbCall { attempt, edge, port, request, reply_bytes, is_login, .. } = *self;
        match port {
            Some(port) if is_login => Message::Opened { port, ok: outcome.is_ok() },
            _ => ReturnAddress { attempt, edge, port, request }.reply(outcome, reply_bytes),
        }
    }
}

/// Returns the client process that has made a user's request.
#[inline]
pub(in crate::services) fn process_of(request: u64) -> u32 {
    (request >> 32) as u32
}
