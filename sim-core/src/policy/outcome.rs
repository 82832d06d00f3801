//! Outcomes of calls between services, as the caller sees them.

/// Outcome of a call, or of one attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The callee completed the call.
    Ok,
    /// A `Fallback` layer replaced a failure with a substitute reply, such as a default value.
    Degraded,
    /// The callee failed; a retry may succeed.
    Failed,
    /// The callee failed, and a retry cannot succeed (a poison message).
    Fatal,
    /// The callee rejected the call because it is overloaded or draining, or the deadline has passed.
    Rejected,
    /// Connection refused.
    Refused,
    /// No reply in time.
    Timeout,
    /// An open breaker blocked the call.
    ShortCircuit,
    /// A caller-side rate limit, bulkhead or throttle rejected the call.
    Limited,
    /// No instance was available.
    NoInstance,
    /// Cancelled before completion, because the caller gave up or the other tied request started first.
    TakenBack,
    /// The connection was reset, so the call may have taken effect. Only a reply has this outcome.
    Reset,
}

impl Outcome {
    /// All outcomes, in discriminant order.
    pub const ALL: [Outcome; 12] = [
        Outcome::Ok,
        Outcome::Degraded,
        Outcome::Failed,
        Outcome::Fatal,
        Outcome::Rejected,
        Outcome::Refused,
        Outcome::Timeout,
        Outcome::ShortCircuit,
        Outcome::Limited,
        Outcome::NoInstance,
        Outcome::TakenBack,
        Outcome::Reset,
    ];

    /// Returns true if the caller received a usable reply.
    #[inline]
    #[must_use]
    pub fn is_ok(self) -> bool {
        matches!(self, Outcome::Ok | Outcome::Degraded)
    }
    /// Returns true if a retry could succeed.
    #[inline]
    #[must_use]
    pub fn is_retryable(self) -> bool {
        !matches!(self, Outcome::Ok | Outcome::Degraded | Outcome::Fatal | Outcome::TakenBack)
    }
    /// Returns true if the call failed at the caller, without a request being sent.
    #[inline]
    #[must_use]
    pub fn is_local(self) -> bool {
        matches!(self, Outcome::ShortCircuit | Outcome::Limited | Outcome::NoInstance)
    }
    /// Returns true if the outcome says nothing about the callee's health.
    #[inline]
    #[must_use]
    pub fn is_neutral(self) -> bool {
        self.is_local() || self == Outcome::TakenBack
    }
    /// Returns the outcome's name as used in marks and metrics.
    #[must_use]
    pub fn word(self) -> &'static str {
        match self {
            Outcome::Ok => "ok",
            Outcome::Degraded => "degraded",
            Outcome::Failed => "failed",
            Outcome::Fatal => "fatal",
            Outcome::Rejected => "rejected",
            Outcome::Refused => "refused",
            Outcome::Timeout => "timeout",
            Outcome::ShortCircuit => "short-circuited",
            Outcome::Limited => "limited",
            Outcome::NoInstance => "no instance",
            Outcome::TakenBack => "taken back",
            Outcome::Reset => "reset",
        }
    }
}
