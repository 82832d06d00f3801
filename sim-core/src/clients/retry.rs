//! Client settings for timeouts, retries and backoff.

use serde::{Deserialize, Serialize};

use crate::policy::Guard;
use crate::policy::backoff::Backoff;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;

/// Timeout and retries of a client.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct RetryConfig {
    /// Timeout of each attempt, above 0.
    pub timeout: SimDuration,
    /// Maximum number of attempts per operation, including the first; at least 1. Hedged copies and the first eight
    /// redirects do not count.
    pub attempts: u32,
    /// Wait between attempts. Default: none.
    #[serde(default)]
    pub backoff: Backoff,
    /// Policies that each attempt must pass, in order. Each client has its own policy state. A rejected attempt is not
    /// sent, and ends its operation. Default: none.
    #[serde(default)]
    pub guards: Vec<Guard>,
}

impl RetryConfig {
    /// Creates settings for at most `attempts` attempts, each with the given timeout, and no backoff.
    #[must_use]
    pub fn new(timeout: SimDuration, attempts: u32) -> RetryConfig {
        RetryConfig { timeout, attempts, backoff: Backoff::None, guards: Vec::new() }
    }

    /// Returns the placeholder value for clients that set `policies` instead of `retry`.
    #[must_use]
    pub fn absent() -> RetryConfig {
        RetryConfig { timeout: SimDuration::ZERO, attempts: 0, backoff: Backoff::None, guards: Vec::new() }
    }

    /// Returns true for the placeholder [`RetryConfig::absent`].
    #[must_use]
    pub fn is_absent(&self) -> bool {
        *self == RetryConfig::absent()
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.attempts == 0 {
            return Err(ConfigError::new("attempts", "an operation is attempted at least once"));
        }
        if self.timeout == SimDuration::ZERO {
            return Err(ConfigError::new("timeout", "must be above 0"));
        }
        for (i, guard) in self.guards.iter().enumerate() {
            guard.validate().map_err(|error| error.within(&format!("guards[{i}]")))?;
        }
        self.backoff.validate().map_err(|error| error.within("backoff"))
    }
}
