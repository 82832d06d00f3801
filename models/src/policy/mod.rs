//! Resilience policies, written as state machines that receive events and return actions.
//!
//! A caller's policies are layers, composed in the order written with the first outermost: see [`Stack`]. Both service
//! calls and the clients of any model use them, so they live in the engine (`sim-core/src/client/policy/`) and this
//! module re-exports them. The server-side policies are defined here: queue disciplines, load shedding, deduplication
//! and caches.

pub mod cache;
pub mod dedup;
pub mod eviction;
pub mod queue;
pub mod shed;

pub use sim_core::client::policy::breaker::{Breaker, BreakerConfig, State as BreakerState, Trip};
pub use sim_core::client::policy::bucket::{LeakyBucket, LeakyBucketConfig, TokenBucket, TokenBucketConfig};
pub use sim_core::client::policy::budget::{BudgetConfig, RetryBudget};
pub use sim_core::client::policy::throttle::{Throttle, ThrottleConfig};
pub use sim_core::client::policy::{Act, Acts, Call, Layer, Outcome, Stack, Token, Twin, Why};
pub use sim_core::client::policy::{
    bulkhead, coalesce, concurrency, concurrency_limits, hedge, outcome, retry,
};
pub use sim_core::client::retry::{Backoff, Jitter};
