//! Rate limiters: the token bucket, which allows bursts, and the leaky bucket, which spaces calls evenly. The leaky
//! bucket only computes a call's delay; its caller sets the timer.

use serde::{Deserialize, Serialize};

use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::{SimDuration, Time};
use crate::types::units::Rate;

/// Token bucket settings.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct TokenBucketConfig {
    /// Rate at which tokens are added.
    pub rate: Rate,
    /// Capacity in tokens, which is the largest burst; at least 1. The bucket starts full.
    pub burst: u32,
}

/// Leaky bucket settings.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct LeakyBucketConfig {
    /// Rate at which calls leave the bucket, evenly spaced.
    pub rate: Rate,
    /// Maximum number of waiting calls. Further calls are rejected.
    #[serde(alias = "holds")]
    pub max_queued: u32,
}

/// A token bucket's runtime state.
#[derive(Clone, Debug)]
pub struct TokenBucket {
    config: TokenBucketConfig,
    tokens: f64,
    at: Time,
}

/// A leaky bucket's runtime state.
#[derive(Clone, Debug)]
pub struct LeakyBucket {
    config: LeakyBucketConfig,
    /// Time at which the latest accepted call leaves.
    last: Option<Time>,
}

impl TokenBucketConfig {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.burst == 0 { Err(ConfigError::new("burst", "must be at least 1")) } else { Ok(()) }
    }
}

impl TokenBucket {
    /// Creates a full bucket.
    #[must_use]
    pub fn new(config: TokenBucketConfig) -> TokenBucket {
        TokenBucket { config, tokens: f64::from(config.burst), at: Time::ZERO }
    }

    /// Takes one token. Returns false if none is available.
    pub fn take(&mut self, now: Time) -> bool {
        let filled = now.since(self.at).as_secs_f64() * self.config.rate.get();
        self.tokens = (self.tokens + filled).min(f64::from(self.config.burst));
        self.at = self.at.max(now);
        // Tolerate nanosecond rounding, so a caller that sends at exactly the fill rate is never rejected.
        let enough = self.tokens >= 1.0 - 1e-6;
        if enough {
            self.tokens = (self.tokens - 1.0).max(0.0);
        }
        enough
    }
}

impl LeakyBucket {
    /// Creates an empty bucket.
    #[must_use]
    pub fn new(config: LeakyBucketConfig) -> LeakyBucket {
        LeakyBucket { config, last: None }
    }

    /// Returns how long a call that arrives at `now` must wait, or `None` if the bucket is full.
    pub fn take(&mut self, now: Time) -> Option<SimDuration> {
        let step = self.config.rate.interval();
        let leaves = self.last.map_or(now, |last| last + step).max(now);
        let wait = leaves.since(now);
        if wait.0 > step.0.saturating_mul(u64::from(self.config.max_queued)) {
            return None;
        }
        self.last = Some(leaves);
        Some(wait)
    }
}

#[cfg(test)]
mod tests {
    use super::{LeakyBucket, LeakyBucketConfig, TokenBucket, TokenBucketConfig};
    use crate::types::time::{SimDuration, Time};
    use crate::types::units::Rate;

    #[test]
    fn a_token_bucket_passes_a_burst_and_then_its_rate() {
        let rate = Rate::per_second(10.0).expect("a rate");
        let mut bucket = TokenBucket::new(TokenBucketConfig { rate, burst: 5 });
        let passed = (0..20).filter(|_| bucket.take(Time::ZERO)).count();
        let later = (1..=1000).filter(|ms| bucket.take(Time(ms * 1_000_000))).count();
        assert_eq!((passed, later), (5, 10));
    }

    #[test]
    fn a_leaky_bucket_spaces_calls_out_and_turns_the_rest_away() {
        let rate = Rate::per_second(10.0).expect("a rate");
        let mut bucket = LeakyBucket::new(LeakyBucketConfig { rate, max_queued: 2 });
        let waits: Vec<Option<SimDuration>> = (0..4).map(|_| bucket.take(Time::ZERO)).collect();
        assert_eq!(
            waits,
            [Some(SimDuration::ZERO), Some(SimDuration::ms(100)), Some(SimDuration::ms(200)), None]
        );
        assert_eq!(bucket.take(Time(1_000_000_000)), Some(SimDuration::ZERO));
    }
}
