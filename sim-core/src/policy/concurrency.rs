//! Adaptive concurrency limits: a limit on calls in flight that adjusts to latencies and failures. Callers use it to
//! protect a callee, and servers use it for admission control.
//!
//! AIMD is TCP's algorithm (Chiu and Jain 1989). Vegas (Brakmo and Peterson 1995) and Gradient follow Netflix's
//! concurrency-limits library; see [`super::concurrency_limits`]. Calls above the limit are rejected, not queued.

use serde::{Deserialize, Serialize};

use super::concurrency_limits::{Bound, ConcurrencyLimits, Gradient2, Vegas};
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;

/// Settings of an adaptive concurrency limit.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct LimitConfig {
    /// Algorithm that adjusts the limit.
    pub rule: Rule,
    /// Initial limit.
    pub initial: u32,
    /// Minimum limit. Default: 1.
    #[serde(default = "one", alias = "least")]
    pub min: u32,
    /// Maximum limit.
    #[serde(alias = "most")]
    pub max: u32,
}

/// Algorithm that adjusts a concurrency limit.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Rule {
    /// Additive increase, multiplicative decrease (AIMD). Each success adds 1/limit, so a limit of n grows by about 1
    /// after n successes. The limit shrinks after a failure or a slow call.
    Aimd {
        /// Factor of each decrease, from 0.1 to 0.999; typically 0.9.
        #[serde(alias = "back_off")]
        backoff_ratio: f64,
        /// Latency above which a call counts as failed.
        #[serde(alias = "slower")]
        slow_call_threshold: SimDuration,
    },
    /// Shrink the limit when latency rises above its long-term average, like `Gradient2Limit` in Netflix's
    /// concurrency-limits.
    Gradient {
        /// Ratio of latency to its long-term average above which the limit shrinks. Netflix's library uses 1.5.
        tolerance: f64,
        /// Weight of each new estimate of the limit, from 0.001 to 1. Netflix's library uses 0.2.
        smoothing: f64,
    },
    /// Adjust the limit to the queue length, estimated from the minimum latency, like `VegasLimit` in Netflix's
    /// concurrency-limits.
    Vegas {
        /// Estimated queue length below which the limit grows, as a multiple of log10(limit). Netflix's library uses 3.
        alpha: f64,
        /// Estimated queue length above which the limit shrinks, as a multiple of log10(limit). Netflix's library uses 6.
        beta: f64,
    },
}

fn one() -> u32 {
    1
}

/// An adaptive concurrency limit's runtime state.
#[derive(Clone, Debug)]
pub struct Limit {
    algorithm: Algorithm,
    min: f64,
    max: f64,
    limit: f64,
    in_flight: u32,
}

/// State of the algorithm that adjusts the limit.
#[derive(Clone, Debug)]
enum Algorithm {
    Aimd { back_off: f64, slower: SimDuration },
    Gradient2(Gradient2),
    Vegas(Vegas),
}

impl LimitConfig {
    /// Creates settings for a limit that starts at `initial` and has a minimum of 1.
    #[must_use]
    pub fn new(rule: Rule, initial: u32, max: u32) -> LimitConfig {
        LimitConfig { rule, initial, min: one(), max }
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.min == 0 || self.initial < self.min || self.max < self.initial {
            return Err(ConfigError::new(
                "",
                format!(
                    "min ({}), initial ({}) and max ({}) must be in ascending order and at least 1",
                    self.min, self.initial, self.max
                ),
            ));
        }
        let (name, value, range) = match self.rule {
            Rule::Aimd { backoff_ratio, .. } => ("backoff_ratio", backoff_ratio, 0.1..=0.999),
            Rule::Gradient { tolerance, smoothing } if (0.001..=1.0).contains(&smoothing) => {
                ("tolerance", tolerance, 1.0..=100.0)
            }
            Rule::Gradient { smoothing, .. } => ("smoothing", smoothing, 0.001..=1.0),
            Rule::Vegas { alpha, beta } if alpha >= beta || !beta.is_finite() => {
                return Err(ConfigError::new(
                    "rule.beta",
                    format!("{beta} must be a finite number above alpha ({alpha})"),
                ));
            }
            Rule::Vegas { alpha, .. } => ("alpha", alpha, 0.01..=1000.0),
        };
        if range.contains(&value) {
            Ok(())
        } else {
            Err(ConfigError::new(name, format!("{value} is out of range {}..{}", range.start(), range.end()))
                .within("rule"))
        }
    }
}

impl Limit {
    /// Becomes `new`, with the calls that are in flight.
    pub(crate) fn restart_as(&mut self, new: Limit) {
        *self = Limit { in_flight: self.in_flight, ..new };
    }

    /// Creates a limit at its initial value.
    #[must_use]
    pub fn new(config: LimitConfig) -> Limit {
        let algorithm = match config.rule {
            Rule::Aimd { backoff_ratio, slow_call_threshold } => {
                Algorithm::Aimd { back_off: backoff_ratio, slower: slow_call_threshold }
            }
            Rule::Gradient { tolerance, smoothing } => {
                Algorithm::Gradient2(Gradient2::new(tolerance, smoothing, 4, 600))
            }
            Rule::Vegas { alpha, beta } => {
                let (alpha, beta) = (Bound::Logarithms(alpha), Bound::Logarithms(beta));
                Algorithm::Vegas(Vegas::new(alpha, beta, 1.0, config.max, 30))
            }
        };
        let (least, most) = (f64::from(config.min), f64::from(config.max));
        Limit { algorithm, min: least, max: most, limit: f64::from(config.initial), in_flight: 0 }
    }
    /// Creates a limit from settings in the format of Netflix's concurrency-limits library.
    #[must_use]
    pub fn of_library(config: &ConcurrencyLimits) -> Limit {
        let (algorithm, initial, least, most) = match *config {
            ConcurrencyLimits::Gradient2Limit {
                initialLimit,
                minLimit,
                maxConcurrency,
                smoothing,
                queueSize,
                longWindow,
                rttTolerance,
            } => {
                let algorithm = Gradient2::new(rttTolerance, smoothing, queueSize, longWindow);
                (Algorithm::Gradient2(algorithm), initialLimit, minLimit, maxConcurrency)
            }
            ConcurrencyLimits::VegasLimit {
                initialLimit,
                maxConcurrency,
                smoothing,
                alpha,
                beta,
                probeMultiplier,
            } => {
                let bound = |calls: Option<u32>, times: f64| {
                    calls.map_or(Bound::Logarithms(times), |calls| Bound::Calls(f64::from(calls)))
                };
                let (alpha, beta) = (bound(alpha, 3.0), bound(beta, 6.0));
                let algorithm = Vegas::new(alpha, beta, smoothing, maxConcurrency, probeMultiplier);
                (Algorithm::Vegas(algorithm), initialLimit, 1, maxConcurrency)
            }
        };
        // Clamp the minimum to the maximum, as Netflix's library does.
        let (least, most) = (f64::from(least.min(most)), f64::from(most));
        Limit { algorithm, min: least, max: most, limit: f64::from(initial), in_flight: 0 }
    }
    /// Returns the current limit.
    #[must_use]
    pub fn limit(&self) -> u32 {
        self.limit as u32
    }
    /// Returns the number of calls in flight.
    #[must_use]
    pub fn in_flight(&self) -> u32 {
        self.in_flight
    }
    /// Admits a call and returns true, unless the limit has been reached.
    pub fn enter(&mut self) -> bool {
        let free = self.in_flight < self.limit();
        self.in_flight += u32::from(free);
        free
    }
    /// Releases a call's slot without using its outcome to adjust the limit.
    pub fn forget(&mut self) {
        self.in_flight -= 1;
    }
    /// Releases a finished call's slot and adjusts the limit to its outcome and latency.
    pub fn ended(&mut self, ok: bool, took: SimDuration) {
        self.sample(ok, took, self.in_flight);
        self.in_flight -= 1;
    }

    /// Adjusts the limit after a call that ended with `in_flight` calls in flight.
    fn sample(&mut self, ok: bool, took: SimDuration, in_flight: u32) {
        let ns = (took.0 as f64).max(1.0);
        let next = match &mut self.algorithm {
            Algorithm::Aimd { back_off, slower } if !ok || took > *slower => self.limit * *back_off,
            // Do not grow the limit while less than half of it is in use.
            Algorithm::Aimd { .. } if f64::from(in_flight) * 2.0 < self.limit => self.limit,
            Algorithm::Aimd { .. } => self.limit + 1.0 / self.limit,
            Algorithm::Gradient2(algorithm) => algorithm.next(self.limit, ns, in_flight),
            Algorithm::Vegas(algorithm) => algorithm.next(self.limit, ok, ns, in_flight),
        };
        if next != self.limit {
            self.limit = next.clamp(self.min, self.max);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Algorithm, ConcurrencyLimits, Limit, LimitConfig, Rule};
    use crate::types::time::SimDuration;

    /// Limit at which the rule settles, for a server with ten workers and 10 ms per call in a closed loop. Latency is
    /// proportional to the number of calls in flight.
    fn settles(rule: Rule) -> u32 {
        let mut limit = Limit::new(LimitConfig { rule, initial: 20, min: 1, max: 1000 });
        for _ in 0..20_000 {
            while limit.enter() {}
            let load = f64::from(limit.in_flight()) / 10.0;
            limit.ended(true, SimDuration::ms(10).times(load.max(1.0)));
        }
        limit.limit()
    }

    #[test]
    fn aimd_finds_a_limit_near_the_capacity() {
        let aimd = settles(Rule::Aimd { backoff_ratio: 0.9, slow_call_threshold: SimDuration::ms(30) });
        assert!((20..=31).contains(&aimd), "AIMD stays under three times the capacity: {aimd}");
    }

    #[test]
    fn a_gradient_shrinks_when_latency_jumps() {
        let rule = Rule::Gradient { tolerance: 1.5, smoothing: 0.2 };
        let mut limit = Limit::new(LimitConfig { rule, initial: 100, min: 1, max: 200 });
        let mut drive = |ms: u64, times: u32| {
            for _ in 0..times {
                while limit.enter() {}
                limit.ended(true, SimDuration::ms(ms));
            }
            limit.limit()
        };
        assert_eq!(drive(10, 2000), 200);
        assert!(drive(100, 60) < 60);
    }

    #[test]
    fn failures_shrink_a_limit_that_heeds_them() {
        for rule in [
            Rule::Aimd { backoff_ratio: 0.5, slow_call_threshold: SimDuration::secs(1) },
            Rule::Vegas { alpha: 3.0, beta: 6.0 },
        ] {
            let mut limit = Limit::new(LimitConfig { rule, initial: 50, min: 1, max: 100 });
            for _ in 0..50 {
                assert!(limit.enter());
                limit.ended(false, SimDuration::ms(1));
            }
            assert!(limit.limit() <= 2, "{rule:?} {}", limit.limit());
        }
    }

    /// Replays a run recorded from Netflix's concurrency-limits. Each line describes a batch of identical calls: their
    /// number, their latency in µs, the calls in flight as a percentage of the limit, whether the calls were dropped,
    /// and the library's estimate of the limit afterwards.
    fn replay(config: &str, recorded: &str) {
        let config: ConcurrencyLimits = ron::from_str(config).expect("a limit");
        let mut limit = Limit::of_library(&config);
        let mut lines = 0;
        for line in recorded.lines().filter(|line| !line.starts_with('#')) {
            let fields: Vec<f64> = line.split(' ').map(|field| field.parse().expect("a number")).collect();
            let &[times, us, percent, dropped, expected] = &fields[..] else { panic!("{line}") };
            for _ in 0..times as u32 {
                if let Algorithm::Vegas(algorithm) = &mut limit.algorithm {
                    algorithm.jitter = 0.75;
                }
                let in_flight = limit.limit() * percent as u32 / 100;
                limit.sample(dropped == 0.0, SimDuration::us(us as u64), in_flight);
            }
            assert!((limit.limit - expected).abs() < 1e-5, "{line}: {}", limit.limit);
            lines += 1;
        }
        assert!(lines > 20, "{lines}");
    }

    #[test]
    fn the_librarys_limits_move_as_the_library_does() {
        replay("Gradient2Limit()", include_str!("../../tests/recorded/gradient2.txt"));
        replay(
            "Gradient2Limit(initialLimit: 50, minLimit: 5, maxConcurrency: 1000, rttTolerance: 2, smoothing: 0.5, queueSize: 8, longWindow: 100)",
            include_str!("../../tests/recorded/gradient2-set.txt"),
        );
        replay("VegasLimit()", include_str!("../../tests/recorded/vegas.txt"));
        replay(
            "VegasLimit(initialLimit: 100, maxConcurrency: 500, alpha: Some(4), beta: Some(9), smoothing: 0.5, probeMultiplier: 10)",
            include_str!("../../tests/recorded/vegas-set.txt"),
        );
    }

    #[test]
    fn gradient_and_vegas_are_the_librarys() {
        let of = |rule, min| Limit::new(LimitConfig { rule, initial: 20, min, max: 200 });
        let mut pairs = [
            (of(Rule::Gradient { tolerance: 1.5, smoothing: 0.2 }, 20), "Gradient2Limit()"),
            (of(Rule::Vegas { alpha: 3.0, beta: 6.0 }, 1), "VegasLimit(maxConcurrency: 200)"),
        ]
        .map(|(ours, text)| (ours, Limit::of_library(&ron::from_str(text).expect("a limit"))));
        for ms in (10..500).chain([20; 500]) {
            for (ours, library) in &mut pairs {
                ours.sample(true, SimDuration::ms(ms), 1000);
                library.sample(true, SimDuration::ms(ms), 1000);
                assert_eq!(ours.limit(), library.limit(), "{ms} ms");
            }
        }
    }
}
