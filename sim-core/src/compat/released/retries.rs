//! The released `Backoff`, which has no `factor`, and the settings that contain it.

use super::frozen::{Frozen, OPAQUE_MIN, frozen_struct, like_living, opaque_duration};
use crate::env::random::Rng;
use crate::policy::Guard;
use crate::policy::backoff::{Backoff as Living, Jitter};
use crate::policy::budget::BudgetConfig;
use crate::types::time::SimDuration;

/// Wait before a retry. A scenario's text can also set a `factor`.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Backoff {
    /// No wait.
    #[default]
    None,
    /// Constant wait.
    Fixed(SimDuration),
    /// Exponential backoff: `base`·2ⁿ⁻¹ after attempt n, at most `cap`, with jitter.
    Exponential {
        /// First wait, above 0.
        base: SimDuration,
        /// Maximum wait, at least `base`.
        cap: SimDuration,
        /// Jitter of the wait.
        jitter: Jitter,
    },
}

impl Frozen for Backoff {
    type Living = Living;

    fn thaw(&self) -> Living {
        match *self {
            Backoff::None => Living::None,
            Backoff::Fixed(wait) if wait < OPAQUE_MIN => Living::Fixed(wait),
            Backoff::Fixed(wait) => self.carried().unwrap_or(Living::Fixed(wait)),
            Backoff::Exponential { base, cap, jitter } => {
                Living::Exponential { base, cap, jitter, factor: None }
            }
        }
    }

    fn freeze(living: &Living) -> Backoff {
        match *living {
            Living::None => Backoff::None,
            Living::Fixed(wait) => Backoff::Fixed(wait),
            Living::Exponential { base, cap, jitter, factor: None } => {
                Backoff::Exponential { base, cap, jitter }
            }
            _ => Backoff::carry(living, |text| Backoff::Fixed(opaque_duration(&text))),
        }
    }
}

frozen_struct! {
    /// Retries of failed calls.
    #[derive(Clone, Copy, Debug, PartialEq)]
    LayerRetries = crate::policy::retry::RetryConfig {
        /// Maximum number of attempts, including the first.
        pub attempts: u32,
        /// Wait between attempts.
        pub backoff: Backoff as frozen,
        /// Limit on the retries of all calls together.
        pub budget: Option<BudgetConfig>,
    }
}

frozen_struct! {
    /// Timeout and retries of a client.
    #[derive(Clone, Debug, PartialEq)]
    RetryConfig = crate::clients::retry::RetryConfig {
        /// Timeout of each attempt, above 0.
        pub timeout: SimDuration,
        /// Maximum number of attempts per operation, including the first.
        pub attempts: u32,
        /// Wait between attempts.
        pub backoff: Backoff as frozen,
        /// Policies that each attempt must pass, in order.
        pub guards: Vec<Guard>,
    }
}

like_living!(Backoff, LayerRetries, RetryConfig);

impl Backoff {
    /// Returns the backoff after attempt number `attempt` (from 1), given the previous backoff.
    #[must_use]
    pub fn wait(&self, attempt: u32, previous: SimDuration, rng: &mut Rng) -> SimDuration {
        self.thaw().wait(attempt, previous, rng)
    }
}

impl LayerRetries {
    /// Creates settings with no backoff and no budget.
    #[must_use]
    pub fn new(attempts: u32) -> LayerRetries {
        LayerRetries { attempts, backoff: Backoff::None, budget: None }
    }

    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), String> {
        self.thaw().validate()
    }
}

impl RetryConfig {
    /// Creates settings with no backoff.
    #[must_use]
    pub fn new(timeout: SimDuration, attempts: u32) -> RetryConfig {
        RetryConfig { timeout, attempts, backoff: Backoff::None, guards: Vec::new() }
    }

    /// Returns the placeholder value for clients that set `policies` instead of `retry`.
    #[must_use]
    pub fn absent() -> RetryConfig {
        RetryConfig::freeze(&crate::clients::retry::RetryConfig::absent())
    }

    /// Returns true for that placeholder.
    #[must_use]
    pub fn is_absent(&self) -> bool {
        self.thaw().is_absent()
    }

    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), String> {
        self.thaw().validate()
    }
}
