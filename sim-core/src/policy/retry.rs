//! Settings of the retry layer: maximum attempts, backoff and budget. A client's `retry` setting uses the same
//! [`Backoff`] type. [`Outcome`](super::Outcome) defines which failures are retryable.

use serde::{Deserialize, Serialize};

use crate::policy::backoff::Backoff;
use crate::policy::budget::BudgetConfig;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;

/// Retries of failed calls.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct RetryConfig {
    /// Maximum number of attempts, including the first. From 1 to 1,000,000, or to 10,000 without a backoff.
    pub attempts: u32,
    /// Wait between attempts. Default: none.
    #[serde(default)]
    pub backoff: Backoff,
    /// Limit on the retries of all calls together. Default: none.
    #[serde(default)]
    pub budget: Option<BudgetConfig>,
}

/// Upper limit on the `attempts` setting.
const ATTEMPTS_MAX: u32 = 1_000_000;
/// Upper limit on the `attempts` setting when there is no backoff.
pub(super) const NO_BACKOFF_MAX: u32 = 10_000;

impl RetryConfig {
    /// Creates settings for at most `attempts` attempts, with no backoff and no budget.
    #[must_use]
    pub fn new(attempts: u32) -> RetryConfig {
        RetryConfig { attempts, backoff: Backoff::None, budget: None }
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.attempts == 0 {
            return Err(ConfigError::new("Retry.attempts", "a call is attempted at least once"));
        }
        if self.attempts > ATTEMPTS_MAX {
            return Err(ConfigError::new(
                "Retry.attempts",
                format!("at most {ATTEMPTS_MAX}, found {}", self.attempts),
            ));
        }
        let no_backoff = matches!(self.backoff, Backoff::None | Backoff::Fixed(SimDuration::ZERO));
        if no_backoff && self.attempts > NO_BACKOFF_MAX {
            return Err(ConfigError::new(
                "Retry.attempts",
                format!(
                    "at most {NO_BACKOFF_MAX} without a backoff, found {}: they may all fail at one instant, and \
                 time would not go on",
                    self.attempts
                ),
            ));
        }
        self.backoff.validate().map_err(|error| error.within("Retry.backoff"))?;
        self.budget.map_or(Ok(()), |budget| budget.validate().map_err(|error| error.within("Retry.budget")))
    }
}
