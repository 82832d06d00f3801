//! Resilience policies, written as state machines that receive events and return actions.
//!
//! A caller's policies are layers, composed in the order written with the first outermost: see [`Stack`]. Both service
//! calls and the clients of any model use these layers, so they are defined in the engine (`sim_core::policy`) and
//! re-exported here. The server-side policies are defined here: queue disciplines, load shedding, deduplication and
//! caches.

pub mod cache;
pub(crate) mod dedup;
pub(crate) mod eviction;
pub(crate) mod queue;
pub mod shed;

pub use sim_core::policy::breaker::{Breaker, BreakerConfig, State as BreakerState};
pub use sim_core::policy::{
    Call, CancelReason, Layer, Outcome, PolicyAction, PolicyActions, Stack, TiedRequest, Token,
};
