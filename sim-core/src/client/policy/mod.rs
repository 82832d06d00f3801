//! Caller-side resilience policies, one per file. Each is a small state machine that receives events and decides
//! whether a call may proceed.
//!
//! A [`Stack`] runs a list of [`Layer`]s, outermost first. Clients and calls between a model's nodes use the same
//! stacks. [`Guard`]s are a shorter syntax for clients that use the plain `retry` settings. Policies do not wait or set
//! timers; their caller does. Server-side policies are in the `models` crate.

pub mod breaker;
pub mod bucket;
pub mod budget;
pub mod bulkhead;
pub mod coalesce;
pub mod concurrency;
pub mod concurrency_limits;
pub mod hedge;
pub mod layer;
pub mod outcome;
pub mod resilience4j;
pub mod retry;
mod stack;
mod stack_acts;
mod stack_frames;
mod stack_layers;
pub mod throttle;
pub mod window;

use serde::{Deserialize, Serialize};

pub use self::layer::Layer;
pub use self::outcome::Outcome;
pub use self::stack::Stack;
pub use self::stack_acts::{Act, Acts, Call, Twin, Why};
pub use self::stack_frames::Token;

use self::breaker::{Breaker, BreakerConfig};
use self::bucket::{TokenBucket, TokenBucketConfig};
use self::budget::{BudgetConfig, RetryBudget};
use self::hedge::{Hedge, HedgeConfig};
use self::throttle::{Throttle, ThrottleConfig};
use crate::describe::Describe;
use crate::random::Rng;
use crate::time::{Span, Time};

/// A policy that each attempt of a client must pass.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Guard {
    /// Retry budget. First attempts always pass.
    RetryBudget(BudgetConfig),
    /// Circuit breaker: blocks attempts while too many fail.
    Breaker(BreakerConfig),
    /// Adaptive throttling: the client rejects attempts locally, with the probability that the system would reject
    /// them.
    Throttle(ThrottleConfig),
    /// Rate limit: rejects attempts above a rate.
    RateLimit(TokenBucketConfig),
    /// Hedged requests: a copy goes out before the first request has failed, and the first reply counts. The copy goes
    /// to another node where the routing allows it. A retry budget also limits copies. Tied copies are not available,
    /// because a node does not know of the other copy.
    ///
    /// This differs from gRPC's `hedgingPolicy`. Here an attempt fails as soon as all copies in flight have failed; gRPC
    /// sends the next copy at once after a non-fatal status. Each copy restarts `timeout`, and the slower copies are not
    /// cancelled; gRPC has one deadline and cancels them. `copies` excludes the first request; gRPC's `maxAttempts`
    /// includes it, and is at most 5 by default. gRPC does not combine hedging with retries.
    Hedge(HedgeConfig),
    /// Time limit for an operation, including all its attempts. Requests carry the deadline to the nodes.
    Deadline(Span),
    /// Limit on the concurrent operations of a client, at least 1. Operations beyond it fail at once.
    #[describe(size)]
    Bulkhead(u32),
}

impl Guard {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), String> {
        match self {
            Guard::RetryBudget(BudgetConfig::AwsSdk { .. }) => {
                Err("RetryBudget: AwsSdk: write it in `policies`: [Retry((attempts: 3, budget: AwsSdk()))]"
                    .into())
            }
            Guard::RetryBudget(config) => config.validate(),
            Guard::Breaker(config) => config.validate(),
            Guard::Throttle(config) => config.validate(),
            Guard::RateLimit(config) => config.validate(),
            Guard::Hedge(config) if config.tied => Err("Hedge: tied: supported only for calls between services".into()),
            Guard::Hedge(config) => config.validate(),
            Guard::Deadline(Span::ZERO) => Err("Deadline: must be above 0".into()),
            Guard::Bulkhead(0) => Err("Bulkhead: must be at least 1".into()),
            Guard::Deadline(_) | Guard::Bulkhead(_) => Ok(()),
        }
    }
}

/// Runtime state of one client's guards.
#[derive(Clone, Debug)]
pub struct Guards {
    list: Vec<Running>,
}

#[derive(Clone, Debug)]
enum Running {
    Budget(RetryBudget),
    Breaker(Breaker),
    Throttle(Throttle),
    Rate(TokenBucket),
    Hedge(Hedge),
    Deadline(Span),
    Bulkhead(u32),
}

impl Guards {
    /// Creates the runtime state for `guards`.
    #[must_use]
    pub fn new(guards: &[Guard]) -> Guards {
        let start = |guard: &Guard| match guard {
            Guard::RetryBudget(config) => Running::Budget(RetryBudget::new(*config)),
            Guard::Breaker(config) => Running::Breaker(Breaker::new(*config)),
            Guard::Throttle(config) => Running::Throttle(Throttle::new(*config)),
            Guard::RateLimit(config) => Running::Rate(TokenBucket::new(*config)),
            Guard::Hedge(config) => Running::Hedge(Hedge::new(*config)),
            Guard::Deadline(span) => Running::Deadline(*span),
            Guard::Bulkhead(places) => Running::Bulkhead(*places),
        };
        Guards { list: guards.iter().map(start).collect() }
    }

    /// Returns true if there are no guards.
    #[must_use]
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// Returns the time limit for an operation, if there is a `Deadline` guard.
    #[must_use]
    #[inline]
    pub fn deadline(&self) -> Option<Span> {
        self.list.iter().find_map(|guard| match guard {
            Running::Deadline(span) => Some(*span),
            _ => None,
        })
    }

    /// Returns the delay before the next hedged copy, given that `sent` requests have gone out.
    #[must_use]
    #[inline]
    pub fn copy_after(&self, sent: u32) -> Option<Span> {
        self.list.iter().find_map(|guard| match guard {
            Running::Hedge(hedge) => hedge.delay(sent),
            _ => None,
        })
    }

    /// Charges the retry budgets for a hedged copy. Returns false if the copy is not allowed.
    pub fn admit_copy(&mut self, now: Time) -> bool {
        self.list.iter_mut().all(|guard| match guard {
            Running::Budget(budget) => budget.take_retry(now),
            _ => true,
        })
    }

    /// Records the latency of an attempt, including its hedged copies.
    #[inline]
    pub fn took(&mut self, span: Span) {
        for guard in &mut self.list {
            if let Running::Hedge(hedge) = guard {
                hedge.took(span);
            }
        }
    }

    /// Returns true if every guard admits the attempt. `first` marks an operation's first attempt, and `under_way` is
    /// the client's number of pending operations. Always consumes one random draw per throttle.
    pub fn admit(&mut self, first: bool, under_way: u32, now: Time, rng: &mut Rng) -> bool {
        let mut admitted = true;
        let mut passed = 0;
        for guard in &mut self.list {
            let passes = match guard {
                Running::Budget(budget) if first => {
                    budget.first_try(now);
                    true
                }
                Running::Budget(budget) => !admitted || budget.take_retry(now),
                Running::Breaker(breaker) => !admitted || breaker.admit(now),
                Running::Throttle(throttle) => {
                    let draw = rng.unit();
                    !admitted || throttle.admit(now, draw)
                }
                Running::Rate(bucket) => !admitted || bucket.take(now),
                Running::Bulkhead(places) => !first || under_way <= *places,
                Running::Hedge(_) | Running::Deadline(_) => true,
            };
            admitted &= passes;
            passed += usize::from(admitted);
        }
        if !admitted {
            // A later guard rejected the attempt, so release the probe slots of the breakers that admitted it.
            for guard in &mut self.list[..passed] {
                if let Running::Breaker(breaker) = guard {
                    breaker.forget(now);
                }
            }
        }
        admitted
    }

    /// Records the outcome and latency of an admitted attempt.
    #[inline]
    pub fn ended(&mut self, ok: bool, took: Span, now: Time) {
        for guard in &mut self.list {
            match guard {
                Running::Budget(budget) => budget.ended(ok),
                Running::Breaker(breaker) => breaker.ended(ok, took, now),
                Running::Throttle(throttle) => throttle.ended(ok, now),
                Running::Rate(_) | Running::Hedge(_) | Running::Deadline(_) | Running::Bulkhead(_) => {}
            }
        }
    }
}
