//! Retries: maximum attempts, backoff and budget. [`Backoff`] is the engine's own, and [`Outcome`](super::Outcome)
//! defines which failures a retry can mend.

use crate::client::policy::budget::BudgetConfig;
use crate::client::retry::Backoff;
use crate::describe::Describe;
use crate::time::Span;
use serde::{Deserialize, Serialize};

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

/// Maximum number of attempts.
const ATTEMPTS_MAX: u32 = 1_000_000;
/// Maximum number of attempts without a wait between them.
const AT_ONCE_MAX: u32 = 10_000;

impl RetryConfig {
    /// At most this many attempts, without a wait or a budget.
    #[must_use]
    pub fn new(attempts: u32) -> RetryConfig {
        RetryConfig { attempts, backoff: Backoff::None, budget: None }
    }

    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), String> {
        if self.attempts == 0 {
            return Err("Retry: attempts: a call is attempted at least once".into());
        }
        if self.attempts > ATTEMPTS_MAX {
            return Err(format!("Retry: attempts: at most {ATTEMPTS_MAX}, found {}", self.attempts));
        }
        let at_once = matches!(self.backoff, Backoff::None | Backoff::Fixed(Span::ZERO));
        if at_once && self.attempts > AT_ONCE_MAX {
            return Err(format!(
                "Retry: attempts: at most {AT_ONCE_MAX} without a backoff, found {}: they may all fail at one instant, and \
                 time would not go on",
                self.attempts
            ));
        }
        if let Backoff::Exponential { base, cap, .. } = self.backoff
            && (base == Span::ZERO || cap < base)
        {
            return Err(format!("Retry: backoff: base ({base}) must be above 0 and at most cap ({cap})"));
        }
        self.budget.map_or(Ok(()), |budget| budget.validate().map_err(|why| format!("Retry: budget: {why}")))
    }
}
