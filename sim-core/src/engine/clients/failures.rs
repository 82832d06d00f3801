//! Kinds of failure in replies to clients.
//!
//! A [`Reply`] does not tell all kinds apart: a refused connection, an overload and an error are all `Rejected`. So the
//! kind travels beside the reply. It is not part of the fingerprint.

use crate::engine::{Core, World};
use crate::nodes::dispatch::EngineNode;
use crate::nodes::{Context, Effect, Reply, RequestId};
use crate::policy::failures::{FailureKind, FailureRules};
use crate::records::history::Reason;

/// The mark that follows the reply of [`Context::reply_reset`].
const RESET_MARK: &str = "reset";

/// A failed attempt, as the client sees it.
#[derive(Clone, Copy)]
pub(in crate::engine) struct Failure {
    pub(in crate::engine) kind: FailureKind,
    /// Reason in the history, if the operation ends with this attempt.
    pub(in crate::engine) reason: Reason,
}

impl Failure {
    pub(in crate::engine) const TIMEOUT: Failure =
        Failure { kind: FailureKind::Timeout, reason: Reason::Timeout };

    /// Returns the failure in an unsuccessful reply. `stated` is the kind that travelled beside the reply.
    pub(in crate::engine) fn of(reply: &Reply, stated: Option<FailureKind>) -> Failure {
        let (usual, reason) = match *reply {
            Reply::Reset => (FailureKind::Reset, Reason::Unreachable),
            Reply::Failed(reason @ Reason::Timeout) => (FailureKind::Timeout, reason),
            Reply::Failed(reason @ Reason::Unreachable) => (FailureKind::Refused, reason),
            Reply::Failed(reason @ Reason::Rejected) => (FailureKind::Overloaded, reason),
            Reply::Failed(reason) => (FailureKind::Error, reason),
            _ if stated == Some(FailureKind::Error) => (FailureKind::Error, Reason::Aborted),
            _ => (FailureKind::Overloaded, Reason::Rejected),
        };
        Failure { kind: stated.unwrap_or(usual), reason }
    }
}

impl<M, T> Context<'_, M, T> {
    /// Replies `Failed(Unreachable)` for a request that this node passed on over a connection that was then reset. The
    /// client sees the kind `Reset` instead of `Refused`. Also records the mark `reset`.
    #[doc(hidden)]
    pub fn reply_reset(&mut self, id: RequestId) {
        self.reply(id, Reply::Failed(Reason::Unreachable));
        self.mark(RESET_MARK);
    }
}

impl<N: EngineNode> World<N> {
    /// Sets the rules for the kinds of failure of the client group with index `group`. Call it before the run.
    /// [`FailureRules::validate_for_clients`] finds rules that have no effect.
    pub fn set_failure_rules(&mut self, group: usize, rules: &FailureRules) {
        self.core.clients.set_rules(group, rules);
    }

    /// Returns the kind that a handler stated for `reply`, which was just popped from the effects.
    #[inline]
    pub(in crate::engine) fn stated_kind(&self, reply: &Reply) -> Option<FailureKind> {
        let is_reset = matches!(reply, Reply::Failed(Reason::Unreachable))
            && matches!(self.effects.last(), Some(Effect::Mark(RESET_MARK)));
        is_reset.then_some(FailureKind::Reset)
    }
}

impl Core {
    /// Counts a failed attempt, if the client has rules.
    #[inline]
    pub(in crate::engine) fn count_failure(&mut self, client: usize, kind: FailureKind) {
        if self.clients.rules(client).is_some() {
            self.counts.mark(FailureKind::REQUEST_MARKS[kind as usize]);
        }
    }
}
