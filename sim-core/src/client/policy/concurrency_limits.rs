//! Concurrency limits of Netflix's library concurrency-limits, under its own names: `Gradient2Limit` and `VegasLimit`.
//!
//! Both follow the library's classes (version 0.5.4) step by step; the tests replay recorded runs of these classes.
//! [`Rule::Gradient`](super::concurrency::Rule::Gradient) and [`Rule::Vegas`](super::concurrency::Rule::Vegas) are the
//! same limits with other settings.

use serde::{Deserialize, Serialize};

use crate::describe::Describe;
use crate::random::Rng;

/// Concurrency limit from Netflix's library concurrency-limits, with the library's names and defaults. One difference:
/// the library uses the number of calls in flight when a call begins, Squall the number when it ends.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
#[expect(non_snake_case, reason = "a scenario names the fields as the library does")]
pub enum ConcurrencyLimits {
    /// Comparison of each latency with a long-term average. Failures count as latencies like any other, so a callee
    /// that fails fast raises the limit. An overload of more than `longWindow` calls becomes the new normal.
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
        /// Ratio of a latency to the average above which the limit shrinks. Default: 1.5.
        #[serde(default = "half_more")]
        rttTolerance: f64,
    },
    /// Queue estimate from the minimum latency, which the limit measures again from time to time. The library draws the
    /// times of these measurements at random; Squall derives them from the latencies.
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
    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), String> {
        let (counts, smoothing) = match self {
            ConcurrencyLimits::Gradient2Limit { rttTolerance, .. }
                if !(rttTolerance.is_finite() && *rttTolerance >= 1.0) =>
            {
                return Err(format!("rttTolerance: a finite number, 1 or more, found {rttTolerance}"));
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
            return Err(format!("{name}: at least 1"));
        }
        if smoothing > 0.0 && smoothing <= 1.0 {
            Ok(())
        } else {
            Err(format!("smoothing: above 0 and at most 1, found {smoothing}"))
        }
    }
}

/// A running `Gradient2Limit`.
#[derive(Clone, Debug)]
pub(super) struct Gradient2 {
    pub(super) tolerance: f64,
    pub(super) smoothing: f64,
    pub(super) queue: f64,
    pub(super) window: f64,
    pub(super) average: f64,
    pub(super) seen: u32,
    pub(super) sum: f64,
}

/// Number of latencies whose mean starts the long-term average.
const FIRST: u32 = 10;

impl Gradient2 {
    pub(super) fn new(tolerance: f64, smoothing: f64, queue: u32, window: u32) -> Gradient2 {
        let (queue, window) = (f64::from(queue), f64::from(window));
        Gradient2 { tolerance, smoothing, queue, window, average: 0.0, seen: 0, sum: 0.0 }
    }

    /// The limit after a call with this latency, with `in_flight` calls in flight.
    pub(super) fn next(&mut self, limit: f64, ns: f64, in_flight: u32) -> f64 {
        if self.seen < FIRST {
            self.seen += 1;
            self.sum += ns;
            self.average = self.sum / f64::from(self.seen);
        } else {
            let weight = 2.0 / (self.window + 1.0);
            self.average = self.average * (1.0 - weight) + ns * weight;
        }
        let average = self.average;
        if average / ns > 2.0 {
            // After an overload the average comes down faster than by itself.
            self.average *= 0.95;
        }
        if f64::from(in_flight) < limit / 2.0 {
            return limit;
        }
        let gradient = (self.tolerance * average / ns).clamp(0.5, 1.0);
        limit * (1.0 - self.smoothing) + (limit * gradient + self.queue) * self.smoothing
    }
}

/// A bound of the queue in `VegasLimit`.
#[derive(Clone, Copy, Debug)]
pub(super) enum Bound {
    /// This many calls.
    Calls(f64),
    /// This multiple of log10(limit).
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

/// A running `VegasLimit`.
#[derive(Clone, Debug)]
pub(super) struct Vegas {
    pub(super) alpha: Bound,
    pub(super) beta: Bound,
    pub(super) smoothing: f64,
    pub(super) most: f64,
    pub(super) probe_multiplier: f64,
    /// Minimum latency since the last measurement; 0 before the first call.
    pub(super) least_ns: f64,
    pub(super) since_probe: f64,
    /// Random factor from 0.5 to 1.
    pub(super) jitter: f64,
}

impl Vegas {
    pub(super) fn new(alpha: Bound, beta: Bound, smoothing: f64, most: u32, probe_multiplier: u32) -> Vegas {
        Vegas {
            alpha,
            beta,
            smoothing,
            most: f64::from(most),
            probe_multiplier: f64::from(probe_multiplier),
            least_ns: 0.0,
            since_probe: 0.0,
            jitter: 0.75,
        }
    }

    /// The limit after a call with this outcome and latency, with `in_flight` calls in flight.
    pub(super) fn next(&mut self, limit: f64, ok: bool, ns: f64, in_flight: u32) -> f64 {
        self.since_probe += 1.0;
        if self.jitter * self.probe_multiplier * limit <= self.since_probe {
            self.since_probe = 0.0;
            self.jitter = 0.5 + Rng::from_key(ns.to_bits()).unit() / 2.0;
            self.least_ns = ns;
            return limit;
        }
        if self.least_ns == 0.0 || ns < self.least_ns {
            self.least_ns = ns;
            return limit;
        }
        let logarithm = f64::from((limit as u32).checked_ilog10().unwrap_or(0).max(1));
        let queue = libm::ceil(limit * (1.0 - self.least_ns / ns));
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
        limit * (1.0 - self.smoothing) + wanted.min(self.most).max(1.0) * self.smoothing
    }
}
