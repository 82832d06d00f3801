//! Adaptive throttling: a client sends fewer requests when the server rejects many ("Site Reliability Engineering", ch.
//! 21).
//!
//! The client rejects a request locally with probability max(0, (requests − K·accepts) / (requests + 1)). Both counts
//! cover a sliding window. The client needs nothing from the server but its replies.

use serde::{Deserialize, Serialize};

use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::{SimDuration, Time};

/// Adaptive throttling settings.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct ThrottleConfig {
    /// Ratio of requests to accepted requests above which the client throttles (K); at least 1. With 2, the client
    /// sends up to twice as many requests as the server accepts.
    pub k: f64,
    /// Length of the sliding window. The SRE book uses two minutes.
    pub window: SimDuration,
}

/// Number of buckets in the sliding window.
const SLOTS: usize = 12;

/// An adaptive throttle's runtime state.
#[derive(Clone, Debug)]
pub struct Throttle {
    config: ThrottleConfig,
    slots: [(u64, u64); SLOTS],
    /// Number of the window's newest bucket, counted from the start of the run.
    newest: u64,
    requests: u64,
    accepts: u64,
}

impl ThrottleConfig {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if !(self.k.is_finite() && self.k >= 1.0) {
            return Err(ConfigError::new("k", format!("a finite number, 1 or more, found {}", self.k)));
        }
        if self.window.0 < SLOTS as u64 {
            return Err(ConfigError::new("window", "must be above 0"));
        }
        Ok(())
    }
}

impl Throttle {
    /// Creates a throttle with an empty window.
    #[must_use]
    pub fn new(config: ThrottleConfig) -> Throttle {
        Throttle { config, slots: [(0, 0); SLOTS], newest: 0, requests: 0, accepts: 0 }
    }

    /// Returns the probability that the next request is rejected locally.
    #[must_use]
    pub fn rejects(&self) -> f64 {
        let (requests, accepts) = (self.requests as f64, self.accepts as f64);
        ((requests - self.config.k * accepts) / (requests + 1.0)).max(0.0)
    }

    /// Returns true if a request may be sent. `draw` is uniform in 0..1. Locally rejected requests count as requests
    /// too, as in the SRE book.
    pub fn admit(&mut self, now: Time, draw: f64) -> bool {
        self.advance(now);
        let passes = draw >= self.rejects();
        self.slots[(self.newest % SLOTS as u64) as usize].0 += 1;
        self.requests += 1;
        passes
    }

    /// Records whether the server accepted a request.
    pub fn ended(&mut self, accepted: bool, now: Time) {
        self.advance(now);
        if accepted {
            self.slots[(self.newest % SLOTS as u64) as usize].1 += 1;
            self.accepts += 1;
        }
    }

    fn advance(&mut self, now: Time) {
        let slot = now.0 / (self.config.window.0 / SLOTS as u64);
        while self.newest < slot {
            if slot - self.newest > SLOTS as u64 {
                self.newest = slot - SLOTS as u64;
            }
            self.newest += 1;
            let old = std::mem::take(&mut self.slots[(self.newest % SLOTS as u64) as usize]);
            self.requests -= old.0;
            self.accepts -= old.1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Throttle, ThrottleConfig};
    use crate::env::random::Rng;
    use crate::types::time::{SimDuration, Time};

    #[test]
    fn at_ten_times_overload_four_fifths_are_turned_away_locally() {
        let config = ThrottleConfig { k: 2.0, window: SimDuration::secs(120) };
        let (mut throttle, mut rng) = (Throttle::new(config), Rng::from_key(3));
        let (mut sent, mut offered) = (0_u32, 0_u32);
        let mut room = 0.0_f64;
        // Send 1,000 requests per second to a server that accepts 100 per second, with bursts of up to 100.
        for i in 0..600_000_u64 {
            let now = Time(i * 1_000_000);
            room = (room + 0.1).min(100.0);
            let passes = throttle.admit(now, rng.unit());
            if passes {
                let accepted = room >= 1.0;
                room -= if accepted { 1.0 } else { 0.0 };
                throttle.ended(accepted, now);
            }
            if i > 200_000 {
                offered += 1;
                sent += u32::from(passes);
            }
        }
        let rejected = 1.0 - f64::from(sent) / f64::from(offered);
        assert!((rejected - 0.8).abs() < 0.01, "{rejected}");
    }

    #[test]
    fn an_old_window_is_forgotten() {
        let mut throttle = Throttle::new(ThrottleConfig { k: 2.0, window: SimDuration::secs(12) });
        for i in 0..100 {
            throttle.admit(Time(i), 1.0);
        }
        assert!(throttle.rejects() > 0.9);
        throttle.ended(true, Time(1_000_000_000_000));
        assert_eq!(throttle.rejects(), 0.0);
    }
}
