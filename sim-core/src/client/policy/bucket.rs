//! Rate limits: the token bucket, which allows bursts, and the leaky bucket, which spaces calls evenly. A leaky bucket
//! returns the wait of a call; its owner sets the timer.

use serde::{Deserialize, Serialize};

use crate::describe::Describe;
use crate::time::{Span, Time};
use crate::units::Rate;

/// Token bucket settings.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct TokenBucketConfig {
    /// Fill rate.
    pub rate: Rate,
    /// Capacity in tokens, and so the largest burst; at least 1. The bucket starts full.
    pub burst: u32,
}

/// Leaky bucket settings.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct LeakyBucketConfig {
    /// Rate at which calls leave the bucket, evenly spaced.
    pub rate: Rate,
    /// Maximum number of waiting calls. The bucket rejects any beyond it.
    #[serde(alias = "max_queued")]
    #[describe(prefer_alias)]
    pub holds: u32,
}

/// A running token bucket.
#[derive(Clone, Debug)]
pub struct TokenBucket {
    config: TokenBucketConfig,
    tokens: f64,
    at: Time,
}

/// A running leaky bucket.
#[derive(Clone, Debug)]
pub struct LeakyBucket {
    config: LeakyBucketConfig,
    /// Time at which the latest accepted call leaves.
    last: Option<Time>,
}

impl TokenBucketConfig {
    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), String> {
        if self.burst == 0 { Err("burst: room for at least 1 token".into()) } else { Ok(()) }
    }
}

impl TokenBucket {
    /// A full bucket.
    #[must_use]
    pub fn new(config: TokenBucketConfig) -> TokenBucket {
        TokenBucket { config, tokens: f64::from(config.burst), at: Time::ZERO }
    }

    /// Takes a token if there is one.
    pub fn take(&mut self, now: Time) -> bool {
        let filled = now.since(self.at).as_secs_f64() * self.config.rate.get();
        self.tokens = (self.tokens + filled).min(f64::from(self.config.burst));
        self.at = self.at.max(now);
        // A nanosecond's rounding must not cost an evenly spaced caller its token.
        let enough = self.tokens >= 1.0 - 1e-6;
        if enough {
            self.tokens = (self.tokens - 1.0).max(0.0);
        }
        enough
    }
}

impl LeakyBucket {
    /// An empty bucket.
    #[must_use]
    pub fn new(config: LeakyBucketConfig) -> LeakyBucket {
        LeakyBucket { config, last: None }
    }

    /// Wait of a call that arrives now; `None` if the bucket rejects it.
    pub fn take(&mut self, now: Time) -> Option<Span> {
        let step = self.config.rate.interval();
        let leaves = self.last.map_or(now, |last| last + step).max(now);
        let wait = leaves.since(now);
        if wait.0 > step.0.saturating_mul(u64::from(self.config.holds)) {
            return None;
        }
        self.last = Some(leaves);
        Some(wait)
    }
}

#[cfg(test)]
mod tests {
    use super::{LeakyBucket, LeakyBucketConfig, TokenBucket, TokenBucketConfig};
    use crate::time::{Span, Time};
    use crate::units::Rate;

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
        let mut bucket = LeakyBucket::new(LeakyBucketConfig { rate, holds: 2 });
        let waits: Vec<Option<Span>> = (0..4).map(|_| bucket.take(Time::ZERO)).collect();
        assert_eq!(waits, [Some(Span::ZERO), Some(Span::ms(100)), Some(Span::ms(200)), None]);
        assert_eq!(bucket.take(Time(1_000_000_000)), Some(Span::ZERO));
    }
}
