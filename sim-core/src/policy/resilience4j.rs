//! Settings of Resilience4j's circuit breaker, with the library's names. [`Breaker`](super::breaker::Breaker)
//! implements it.

use serde::{Deserialize, Serialize};

use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;
use crate::types::units::Ratio;

/// Resilience4j's circuit breaker, with the library's names and defaults. Write the library's rate 1 as 1%, because a
/// bare 1 is 100%. As in the library, a late reply to a call from before the breaker opened counts if it arrives while
/// the breaker is half-open.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
#[expect(non_snake_case, reason = "a scenario names the fields as the library does")]
pub struct Resilience4j {
    /// Failure rate in the window at which the breaker opens. Default: 50%.
    #[describe(percent)]
    pub failureRateThreshold: Ratio,
    /// Slow-call rate in the window at which the breaker opens. Default: 100%.
    #[describe(percent)]
    pub slowCallRateThreshold: Ratio,
    /// Latency above which a call is slow, whether it fails or not. Default: 60 s.
    #[describe(milliseconds)]
    pub slowCallDurationThreshold: SimDuration,
    /// Number of calls that pass while the breaker is half-open; their rates decide whether it closes. Default: 10.
    pub permittedNumberOfCallsInHalfOpenState: u32,
    /// Type of the window. Default: COUNT_BASED.
    pub slidingWindowType: SlidingWindowType,
    /// Length of the window, in calls or in seconds. Default: 100.
    pub slidingWindowSize: u32,
    /// Minimum number of calls in the window. With fewer, the breaker does not evaluate the rates. Default: 100.
    pub minimumNumberOfCalls: u32,
    /// Time that the breaker stays open. Default: 60 s.
    #[describe(milliseconds)]
    pub waitDurationInOpenState: SimDuration,
}

/// Type of a breaker's window.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
#[expect(non_camel_case_types, reason = "a scenario names them as the library does")]
pub enum SlidingWindowType {
    /// The last `slidingWindowSize` calls.
    #[default]
    COUNT_BASED,
    /// The calls of the last `slidingWindowSize` seconds.
    TIME_BASED,
}

impl Default for Resilience4j {
    fn default() -> Resilience4j {
        Resilience4j {
            failureRateThreshold: Ratio::HALF,
            slowCallRateThreshold: Ratio::ONE,
            slowCallDurationThreshold: SimDuration::secs(60),
            permittedNumberOfCallsInHalfOpenState: 10,
            slidingWindowType: SlidingWindowType::COUNT_BASED,
            slidingWindowSize: 100,
            minimumNumberOfCalls: 100,
            waitDurationInOpenState: SimDuration::secs(60),
        }
    }
}

impl Resilience4j {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        for (name, share) in [
            ("failureRateThreshold", self.failureRateThreshold),
            ("slowCallRateThreshold", self.slowCallRateThreshold),
        ] {
            if share.get() <= 0.0 {
                return Err(ConfigError::new(name, "a share above 0"));
            }
        }
        for (name, count) in [
            ("permittedNumberOfCallsInHalfOpenState", self.permittedNumberOfCallsInHalfOpenState),
            ("slidingWindowSize", self.slidingWindowSize),
            ("minimumNumberOfCalls", self.minimumNumberOfCalls),
        ] {
            if count == 0 {
                return Err(ConfigError::new(name, "at least 1"));
            }
        }
        if self.waitDurationInOpenState < SimDuration::ms(1) {
            return Err(ConfigError::new("waitDurationInOpenState", "at least 1ms"));
        }
        Ok(())
    }
}
