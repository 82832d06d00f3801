//! The state of one client operation from invocation to completion: its attempts, and which of them may have taken
//! effect. `session` and `World` decide when and where to send the next attempt.

use crate::clients::middleware::OperationTokens;
use crate::nodes::consistency_level::ConsistencyLevel;
use crate::records::history::{Outcome, Reason};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};
use crate::types::value::{Key, Operation};

/// A pending operation.
pub(crate) struct Op {
    /// Index of the operation in the history.
    pub(crate) entry: usize,
    /// Sequence number of the operation within its client.
    pub(crate) number: u64,
    /// The key of the operation, which itself is in the history entry.
    pub(crate) key: Option<Key>,
    pub(crate) is_read_only: bool,
    pub(crate) level: Option<ConsistencyLevel>,
    /// Number of the latest attempt, from 1.
    pub(crate) attempt: u32,
    /// Number of attempts that count toward the retry limit. Attempts that follow a redirect do not count.
    pub(crate) tries: u32,
    pub(crate) redirects: u32,
    /// Bit set of the attempts that may have taken effect. Bit 127 covers attempt 127 and all later attempts.
    in_doubt: u128,
    /// Number of the latest clean attempt: one that was sent while no earlier attempt could have taken effect.
    last_clean_attempt: u32,
    pub(crate) wait: SimDuration,
    /// Time at which the latest attempt was sent.
    pub(crate) sent_at: Time,
    /// Number of the attempt that started the current hedge group: one request and the copies sent while waiting for
    /// its reply.
    pub(crate) copies_from: u32,
    pub(crate) began_at: Time,
    /// Destination of the latest attempt.
    pub(crate) target: Peer,
    /// Destinations of the current group of hedged requests, including the original. Empty until the first hedge is
    /// sent.
    pub(crate) hedged_at: Vec<Peer>,
    /// Number of requests of the current hedge group that are in flight.
    pub(crate) in_flight: u32,
    /// Time at which the client abandons the operation, even if it has attempts left.
    pub(crate) deadline: Time,
    /// True between the end of one attempt and the sending of the next.
    pub(crate) between_attempts: bool,
    /// True while a retry of the operation counts towards `concurrent_retries`.
    pub(crate) is_retrying: bool,
    /// The operation's tokens in the client's policy stack, if the client has one.
    pub(crate) tokens: Option<Box<OperationTokens>>,
}

/// Number of consecutive redirects that an operation follows without counting them as attempts.
const FREE_REDIRECTS: u32 = 8;

impl Op {
    #[inline(always)]
    pub(crate) fn new(
        entry: usize,
        number: u64,
        operation: &Operation,
        level: Option<ConsistencyLevel>,
    ) -> Op {
        let (attempt, tries, redirects, in_doubt, afresh) = (0, 0, 0, 0, 0);
        Op {
            entry,
            number,
            key: operation.key,
            is_read_only: operation.call.is_read_only(),
            level,
            attempt,
            tries,
            redirects,
            in_doubt,
            last_clean_attempt: afresh,
            wait: SimDuration::ZERO,
            sent_at: Time::ZERO,
            copies_from: 0,
            began_at: Time::ZERO,
            in_flight: 0,
            target: Peer::node(0),
            hedged_at: Vec::new(),
            deadline: Time::NEVER,
            between_attempts: true,
            is_retrying: false,
            tokens: None,
        }
    }
    /// Records that a new attempt was sent.
    #[inline]
    pub(crate) fn sent(&mut self) {
        self.attempt += 1;
        if self.in_doubt == 0 {
            self.last_clean_attempt = self.attempt;
        }
        self.in_doubt |= 1 << self.attempt.min(127);
        self.between_attempts = false;
    }
    /// Returns true if the latest attempt or one of its hedged copies went to `node`.
    pub(crate) fn went_to(&self, node: Peer) -> bool {
        self.target == node || self.hedged_at.contains(&node)
    }
    /// Returns true if a client without a policy stack still waits for `attempt`.
    #[inline]
    pub(crate) fn awaits(&self, attempt: u32) -> bool {
        attempt >= self.copies_from && !self.between_attempts
    }
    /// Records that an attempt definitely had no effect.
    #[inline]
    pub(crate) fn mark_no_effect(&mut self, attempt: u32) {
        if attempt < 127 {
            self.in_doubt &= !(1 << attempt);
        }
    }
    /// Returns true if no earlier attempt could have taken effect when `attempt` was sent.
    pub(crate) fn is_clean_attempt(&self, attempt: u32) -> bool {
        self.last_clean_attempt == attempt
    }
    /// Returns true if the operation is a write and one of its attempts may have taken effect.
    #[inline]
    pub(crate) fn may_have_applied(&self) -> bool {
        self.in_doubt != 0 && !self.is_read_only
    }
    /// Returns the outcome of an operation that ends without success. It is definite only if every attempt had no effect.
    pub(crate) fn failure(&self, reason: Reason) -> Outcome {
        if self.may_have_applied() { Outcome::Unknown(reason) } else { Outcome::Failed(reason) }
    }

    /// Returns whether the operation follows a redirect at once. It always does if the redirect leads from a contact to a
    /// node that the client cannot choose by itself (see [`crate::Node::first_contact`]).
    pub(crate) fn may_follow(&self, from: Peer, to: Peer, first_contact: u32) -> bool {
        let is_contact = |node: Peer| node.index() >= first_contact as usize;
        self.redirects < FREE_REDIRECTS || (is_contact(from) && !is_contact(to))
    }
}
