//! The released types of a caller's policies, and the functions that take or return them.

use super::frozen::{Frozen, frozen_enum, like_living, opaque_duration};
use super::retries::LayerRetries;
use crate::env::random::Rng;
use crate::policy::breaker::BreakerConfig;
use crate::policy::bucket::{LeakyBucketConfig, TokenBucketConfig};
use crate::policy::bulkhead::BulkheadConfig;
use crate::policy::concurrency::LimitConfig;
use crate::policy::concurrency_limits::ConcurrencyLimits;
use crate::policy::hedge::HedgeConfig;
use crate::policy::resilience4j::Resilience4j;
use crate::policy::throttle::ThrottleConfig;
use crate::policy::{self as living, CancelReason, PolicyActions, Stack, TiedRequest, Token};
use crate::types::time::{SimDuration, Time};

frozen_enum! {
    /// A caller's resilience policy. Policies are listed outermost first. A `Timeout` listed before a `Retry` limits the
    /// whole call; one listed after the `Retry` limits each attempt. Likewise, a `Breaker` before a `Retry` counts whole
    /// calls, and one after the `Retry` counts attempts.
    #[derive(Clone, Debug, PartialEq)]
    Layer = living::Layer {
        /// Time limit for a call's passage through all later layers, including the wait for the reply.
        Timeout(value: SimDuration),
        /// Deadline propagation: each request carries its deadline to the callee. The deadline is the earliest of the
        /// enclosing timeouts and the caller's own deadline, minus `margin`. No request is sent after the deadline. Without
        /// this layer, a service still forwards a deadline that it received, shortened by each `Timeout` (as gRPC does from
        /// a server's context).
        Deadline {
            /// Time reserved for the reply.
            margin: SimDuration,
        },
        /// Retries of failed calls.
        Retry(value: LayerRetries as frozen),
        /// Hedged requests: a copy goes out before the first request has failed.
        ///
        /// This differs from gRPC's `hedgingPolicy`. Here a call fails as soon as all copies in flight have failed; gRPC
        /// sends the next copy at once after a non-fatal status. No retry budget limits the copies; gRPC's
        /// `retryThrottling` does. `copies` excludes the first request; gRPC's `maxAttempts` includes it, and is at most 5
        /// by default. gRPC does not combine hedging with retries.
        Hedge(value: HedgeConfig),
        /// Circuit breaker: blocks calls while too many fail.
        Breaker(value: BreakerConfig),
        /// Circuit breaker with the rules, names and defaults of the library Resilience4j.
        Resilience4j(value: Resilience4j),
        /// Adaptive throttling: the caller rejects calls locally, with the probability that the callee would reject them.
        Throttle(value: ThrottleConfig),
        /// Bulkhead: a limit on concurrent calls, with an optional queue. Each call has its own; for a pool that
        /// several calls share, use a service's `pools`.
        Bulkhead(value: BulkheadConfig),
        /// Adaptive limit on concurrent calls.
        Concurrency(value: LimitConfig),
        /// Adaptive limit on concurrent calls, with the rules, names and defaults of Netflix's library concurrency-limits.
        ConcurrencyLimits(value: ConcurrencyLimits),
        /// Token bucket: a rate limit that allows bursts and rejects the excess.
        TokenBucket(value: TokenBucketConfig),
        /// Leaky bucket: a rate limit that spaces calls evenly. Some calls can wait; the excess is rejected.
        LeakyBucket(value: LeakyBucketConfig),
        /// Request coalescing: concurrent calls for the same key share one reply. For clients, only reads coalesce.
        Coalesce,
        /// Fallback: replaces a failure with a degraded reply, such as a default or a stale value. Only for calls between
        /// services.
        Fallback,
    }; carrier |text| Layer::Timeout(opaque_duration(&text))
}

like_living!(Layer);

frozen_enum! {
    /// Outcome of a call, or of one attempt.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    Outcome = living::Outcome {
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
    } else Outcome::Refused
}

frozen_enum! {
    /// An action that a policy stack asks its owner (the client or node that makes the calls) to perform.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    PolicyAction = living::PolicyAction {
        /// Send an attempt, and report its outcome to [`Stack::ended`](crate::policy::Stack::ended).
        Send {
            /// Token that identifies the attempt.
            attempt: Token,
            /// Tag of the call.
            tag: u64,
            /// Number of the attempt within its call, from 1.
            number: u32,
            /// Deadline to pass to the callee; [`Time::NEVER`] for none.
            deadline: Time,
            /// Whether this attempt is one of a pair of tied requests, and if so, which attempt is the other.
            twin: TiedRequest,
        },
        /// Cancel an attempt whose result is no longer needed.
        Cancel {
            /// Token of the attempt to cancel.
            attempt: Token,
            /// Reason for the cancellation.
            why: CancelReason,
        },
        /// Call [`Stack::wake`](crate::policy::Stack::wake) at this time.
        Wake {
            /// Time of the wake-up.
            at: Time,
            /// Token to pass to `wake`.
            token: Token,
        },
        /// Complete a call.
        Done {
            /// Tag of the call.
            tag: u64,
            /// Outcome of the call.
            outcome: Outcome as frozen,
        },
        /// Record a named event (a mark), such as "hedged".
        Mark(value: &'static str),
    } else PolicyAction::Mark("policy failed")
}

impl Layer {
    pub fn validate(&self) -> Result<(), String> {
        self.thaw().validate()
    }
}

pub fn validate_for_clients(layers: &[Layer], one_at_a_time: bool) -> Result<(), (usize, String)> {
    living::layer::validate_for_clients(&layers.to_vec().thaw(), one_at_a_time)
}

impl Outcome {
    /// All outcomes, in discriminant order.
    pub const ALL: [Outcome; 11] = [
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
    ];

    #[must_use]
    pub fn is_ok(self) -> bool {
        self.thaw().is_ok()
    }

    #[must_use]
    pub fn is_retryable(self) -> bool {
        self.thaw().is_retryable()
    }

    #[must_use]
    pub fn is_local(self) -> bool {
        self.thaw().is_local()
    }

    #[must_use]
    pub fn is_neutral(self) -> bool {
        self.thaw().is_neutral()
    }

    #[must_use]
    pub fn word(self) -> &'static str {
        self.thaw().word()
    }
}

#[doc(hidden)]
impl Stack {
    #[must_use]
    pub fn new(layers: &[Layer]) -> Stack {
        Stack::of(&layers.to_vec().thaw())
    }

    pub fn ended(
        &mut self,
        attempt: Token,
        outcome: Outcome,
        now: Time,
        rng: &mut Rng,
        actions: &mut PolicyActions,
    ) -> bool {
        self.end_attempt(attempt, outcome.thaw(), now, rng, actions)
    }
}

impl PolicyActions {
    pub fn take(&mut self) -> Option<(u16, PolicyAction)> {
        self.next_action().map(|(owner, action)| (owner, PolicyAction::freeze(&action)))
    }
}
