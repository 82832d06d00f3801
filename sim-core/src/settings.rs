//! The types within the settings of clients, faults and the network.
//!
//! They lack some newer settings. `Scenario::set` and `squall::sim` take text, and reach all of them.

pub use crate::clients::load::Arrivals;
pub use crate::clients::script::Scripted;
pub use crate::clients::workload::{KeyDistribution, OperationKind, Values};
pub use crate::compat::released::{
    Backoff, Event, FaultLine, Layer, LayerRetries, PlannedFault, RetryConfig,
};
pub use crate::env::cpu::Overflow;
pub use crate::env::network::LinkRngScope;
pub use crate::env::network::link::GilbertElliott;
pub use crate::faults::ByzantineMode;
pub use crate::faults::intervention::{Change, Entity};
pub use crate::nodes::consistency_level::ConsistencyLevels;
pub use crate::policy::Guard;
pub use crate::policy::backoff::Jitter;
pub use crate::policy::breaker::{BreakerConfig, TripCondition};
pub use crate::policy::bucket::{LeakyBucketConfig, TokenBucketConfig};
pub use crate::policy::budget::BudgetConfig;
pub use crate::policy::bulkhead::BulkheadConfig;
pub use crate::policy::concurrency::{LimitConfig, Rule};
pub use crate::policy::concurrency_limits::ConcurrencyLimits;
pub use crate::policy::hedge::{HedgeConfig, HedgeDelay};
pub use crate::policy::resilience4j::{Resilience4j, SlidingWindowType};
pub use crate::policy::throttle::ThrottleConfig;
pub use crate::types::units::Bandwidth;
