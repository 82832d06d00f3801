//! Ports of `Gradient2Limit` and `VegasLimit` from Netflix's concurrency-limits library, with the library's setting
//! names.
//!
//! Both follow the Java classes (version 0.5.4) step by step, and the tests replay traces recorded from those classes.
//! [`Rule::Gradient`](super::concurrency::Rule::Gradient) and [`Rule::Vegas`](super::concurrency::Rule::Vegas) run the
//! same algorithms with different settings.

use serde::{Deserialize, Serialize};

use crate::env::random::Rng;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;

/// Adaptive limit from Netflix's concurrency-limits library, with its names and defaults. One difference: the library
/// samples the number of calls in flight when a call begins, and Squall when it ends.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
#[expect(non_snake_case, reason = "a scenario names the fields as the library does")]
pub enum ConcurrencyLimits {
    /// Shrink the limit when latency rises above its long-term average. Failed calls count as latency samples, so a
    /// callee that fails fast raises the limit. An overload longer than `longWindow` calls becomes the new baseline.
    Gradient2Limit {
        /// Initial limit. Default: 20.
        #[serde(default = "twenty")]
        initialLimit: u32,
        /// Minimum limit. Default: 20.
        #[serde(default = "twenty")]
        minLimit: u32,
        /// Maximum limit. Default: 200.
        #[serde(default = "two_hundred")]
        maxConcurrency: u32,
        /// Weight of each new estimate, above 0 and at most 1. Default: 0.2.
        #[serde(default = "fifth")]
        smoothing: f64,
        /// Growth of the limit at each step while there is no queue. Default: 4.
        #[serde(default = "four")]
        queueSize: u32,
        /// Number of calls in the long-term average. Default: 600.
        #[serde(default = "six_hundred")]
        longWindow: u32,
        /// Ratio of latency to its long-term average above which the limit shrinks. Default: 1.5.
        #[serde(default = "half_more")]
        rttTolerance: f64,
    },
    /// Adjust the limit to the queue length, estimated from the minimum latency. The minimum is measured again
    /// periodically. The library jitters that period at random; Squall derives the jitter from the latencies.
    VegasLimit {
        /// Initial limit. Default: 20.
        #[serde(default = "twenty")]
        initialLimit: u32,
        /// Maximum limit. Default: 1000.
        #[serde(default = "thousand")]
        maxConcurrency: u32,
        /// Weight of each new estimate, above 0 and at most 1. Default: 1.
        #[serde(default = "whole")]
        smoothing: f64,
        /// Queue length below which the limit grows. Default: 3 · log10(limit).
        #[serde(default)]
        alpha: Option<u32>,
        /// Queue length above which the limit shrinks. Default: 6 · log10(limit).
        #[serde(default)]
        beta: Option<u32>,
        /// Maximum number of calls between measurements of the minimum latency, as a multiple of the limit. Default: 30.
        #[serde(default = "thirty")]
        probeMultiplier: u32,
    },
}

fn four() -> u32 {
    4
}
fn twenty() -> u32 {
    20
}
fn thirty() -> u32 {
    30
}
fn two_hundred() -> u32 {
    200
}
fn six_hundred() -> u32 {
    600
}
fn thousand() -> u32 {
    1000
}
fn fifth() -> f64 {
    0.2
}
fn whole() -> f64 {
    1.0
}
fn half_more() -> f64 {
    1.5
}

impl ConcurrencyLimits {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let (counts, smoothing) = match self {
            ConcurrencyLimits::Gradient2Limit { rttTolerance, .. }
                if !(rttTolerance.is_finite() && *rttTolerance >= 1.0) =>
            {
                return Err(ConfigError::new(
                    "rttTolerance",
                    format!("a finite number, 1 or more, found {rttTolerance}"),
                ));
            }
            ConcurrencyLimits::Gradient2Limit {
                initialLimit,
                minLimit,
                maxConcurrency,
                smoothing,
                longWindow,
                ..
            } => (
                [
                    ("initialLimit", *initialLimit),
                    ("minLimit", *minLimit),
                    ("maxConcurrency", *maxConcurrency),
                    ("longWindow", *longWindow),
                ],
                *smoothing,
            ),
            ConcurrencyLimits::VegasLimit {
                initialLimit,
                maxConcurrency,
                smoothing,
                probeMultiplier,
                ..
            } => (
                [
                    ("initialLimit", *initialLimit),
                    ("maxConcurrency", *maxConcurrency),
                    ("probeMultiplier", *probeMultiplier),
                    ("probeMultiplier", *probeMultiplier),
                ],
                *smoothing,
            ),
        };
        if let Some((name, _)) = counts.into_iter().find(|(_, count)| *count == 0) {
            return Err(ConfigError::new(name, "at least 1"));
        }
        if smoothing > 0.0 && smoothing <= 1.0 {
            Ok(())
        } else {
            Err(ConfigError::new("smoothing", format!("above 0 and at most 1, found {smoothing}")))
        }
    }
}

/// Runtime state of a `Gradient2Limit`.
#[derive(Clone, Debug)]
pub(super) struct Gradient2 {
    pub(super) tolerance: f64,
    pub(super) smoothing: f64,
    pub(super) queue: f64,
    pub(super) window: f64,
    pub(super) average: f64,
    pub(super) samples: u32,
    pub(super) sum: f64,
}

/// Number of initial latency samples whose plain mean seeds the long-term average.
const WARM_UP_SAMPLES: u32 = 10;

impl Gradient2 {
    pub(super) fn new(tolerance: f64, smoothing: f64, queue: u32, window: u32) -> Gradient2 {
        let (queue, window) = (f64::from(queue), f64::from(window));
        Gradient2 { tolerance, smoothing, queue, window, average: 0.0, samples: 0, sum: 0.0 }
    }

    /// Returns the new limit after a call that took `ns` nanoseconds.
    pub(super) fn next(&mut self, limit: f64, ns: f64, in_flight: u32) -> f64 {
        if self.samples < WARM_UP_SAMPLES {
            self.samples += 1;
            self.sum += ns;
            self.average = self.sum / f64::from(self.samples);
        } else {
            let weight = 2.0 / (self.window + 1.0);
            self.average = self.average * (1.0 - weight) + ns * weight;
        }
        let average = self.average;
        if average / ns > 2.0 {
            // Latency has dropped after an overload, so decay the long-term average faster.
            self.average *= 0.95;
        }
        if f64::from(in_flight) < limit / 2.0 {
            return limit;
        }
        let gradient = (self.tolerance * average / ns).clamp(0.5, 1.0);
        limit * (1.0 - self.smoothing) + (limit * gradient + self.queue) * self.smoothing
    }
}

/// A threshold (alpha or beta) on the estimated queue length in `VegasLimit`.
#[derive(Clone, Copy, Debug)]
pub(super) enum Bound {
    /// A fixed number of calls.
    Calls(f64),
    /// A multiple of log10(limit).
    Logarithms(f64),
}

impl Bound {
    fn at(self, logarithm: f64) -> f64 {
        match self {
            Bound::Calls(calls) => calls,
            Bound::Logarithms(times) => times * logarithm,
        }
    }
}

/// Runtime state of a `VegasLimit`.
#[derive(Clone, Debug)]
pub(super) struct Vegas {
    pub(super) alpha: Bound,
    pub(super) beta: Bound,
    pub(super) smoothing: f64,
    pub(super) max: f64,
    pub(super) probe_multiplier: f64,
    /// Minimum latency since the last probe (the periodic reset of this minimum), in nanoseconds. 0 before the first
    /// call.
    pub(super) min_rtt_ns: f64,
    pub(super) since_probe: f64,
    /// Pseudo-random factor, from 0.5 to 1, that scales the interval between resets of `min_rtt_ns`.
    pub(super) jitter: f64,
}

impl Vegas {
    pub(super) fn new(alpha: Bound, beta: Bound, smoothing: f64, max: u32, probe_multiplier: u32) -> Vegas {
        Vegas {
            alpha,
            beta,
            smoothing,
            max: f64::from(max),
            probe_multiplier: f64::from(probe_multiplier),
            min_rtt_ns: 0.0,
            since_probe: 0.0,
            jitter: 0.75,
        }
    }

    /// Returns the new limit after a call with outcome `ok` that took `ns` nanoseconds.
    pub(super) fn next(&mut self, limit: f64, ok: bool, ns: f64, in_flight: u32) -> f64 {
        self.since_probe += 1.0;
        if self.jitter * self.probe_multiplier * limit <= self.since_probe {
            self.since_probe = 0.0;
            self.jitter = 0.5 + Rng::from_key(ns.to_bits()).unit() / 2.0;
            self.min_rtt_ns = ns;
            return limit;
        }
        if self.min_rtt_ns == 0.0 || ns < self.min_rtt_ns {
            self.min_rtt_ns = ns;
            return limit;
        }
        let logarithm = f64::from((limit as u32).checked_ilog10().unwrap_or(0).max(1));
        let queue = libm::ceil(limit * (1.0 - self.min_rtt_ns / ns));
        let (alpha, beta) = (self.alpha.at(logarithm), self.beta.at(logarithm));
        let wanted = if !ok {
            limit - logarithm
        } else if f64::from(in_flight) * 2.0 < limit {
            return limit;
        } else if queue <= logarithm {
            limit + beta
        } else if queue < alpha {
            limit + logarithm
        } else if queue > beta {
            limit - logarithm
        } else {
            return limit;
        };
        limit * (1.0 - self.smoothing) + wanted.min(self.max).max(1.0) * self.smoothing
    }
}
