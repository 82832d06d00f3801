//! Retry budgets, which limit the share of retries across all calls. (`RetryConfig` limits the attempts of a single
//! call.)
//!
//! The five budgets come from production systems. `Tokens`: Brooker, "Fixing retries with token buckets and circuit
//! breakers" (2022). `AwsSdk`: the retry quota of the AWS SDKs, as in botocore. `Grpc`: proposal A6, "Throttling Retry
//! Attempts and Hedged RPCs". `FailureRate`: the retry circuit breaker in Brooker's comparison. `Window`: Finagle's
//! `RetryBudget`, which Linkerd also uses.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::{SimDuration, Time};

/// Retry budget: a limit on retries across all calls.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum BudgetConfig {
    /// Token budget: each success adds tokens, and each retry takes one. A retry needs more than one token in the
    /// budget.
    Tokens {
        /// Tokens that a success adds. 0.1 limits retries to a tenth of the successes.
        deposit: f64,
        /// Capacity in tokens. The budget starts full.
        size: f64,
    },
    /// Retry quota of the AWS SDKs' standard mode, with botocore's defaults. Each retry spends its cost from the quota,
    /// and is not sent if too little is left. A success refunds the cost of the call's last retry.
    AwsSdk {
        /// Size of the quota, which starts full. Default: 500.
        #[serde(default = "quota")]
        initial_capacity: u32,
        /// Cost of a retry. Default: 5.
        #[serde(default = "retry_cost")]
        retry_cost: u32,
        /// Cost of a retry after a timeout. Default: 10.
        #[serde(default = "timeout_retry_cost")]
        timeout_retry_cost: u32,
        /// Amount added to the quota when a call succeeds without a retry. Default: 1.
        #[serde(default = "no_retry_increment")]
        no_retry_increment: u32,
    },
    /// gRPC retry throttling: a failure costs one token, and a success adds `token_ratio`. Retries stop while at most
    /// half of `max_tokens` is left. In the long run, they stop when the failure rate exceeds `token_ratio` / (1 +
    /// `token_ratio`).
    Grpc {
        /// Capacity in tokens. The budget starts full.
        max_tokens: f64,
        /// Tokens that a success adds.
        token_ratio: f64,
    },
    /// Failure-rate limit: no retries while the share of failures among all calls so far exceeds `max_share`.
    FailureRate {
        /// Maximum share of failures: 0.1 for 10%.
        #[serde(alias = "at_most")]
        max_share: f64,
    },
    /// Sliding window, as in Finagle: each first attempt earns a fraction of a retry, on top of a fixed allowance per
    /// second.
    Window {
        /// Length of the window. Finagle uses 10 s.
        ttl: SimDuration,
        /// Retries earned by each first attempt. Finagle uses 0.2.
        share: f64,
        /// Retries per second that are always allowed. Finagle uses 10.
        #[serde(alias = "floor")]
        min_retries_per_second: f64,
    },
}

fn quota() -> u32 {
    500
}
fn retry_cost() -> u32 {
    5
}
fn timeout_retry_cost() -> u32 {
    10
}
fn no_retry_increment() -> u32 {
    1
}

/// The cause of a call's most recent retry. The AWS SDK budget uses it to compute the refund.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LastRetry {
    /// No retry.
    None,
    AfterFailure,
    AfterTimeout,
}

/// A retry budget's runtime state. There is one per client and destination.
#[derive(Clone, Debug)]
pub struct RetryBudget {
    config: BudgetConfig,
    tokens: f64,
    calls: f64,
    failures: f64,
    /// The sliding window in ten buckets: (bucket number, retries earned minus retries used).
    buckets: VecDeque<(u64, f64)>,
}

impl BudgetConfig {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let fields = match self {
            BudgetConfig::Tokens { deposit, size } => [("deposit", *deposit), ("size", *size)],
            BudgetConfig::Grpc { max_tokens, token_ratio } => {
                [("max_tokens", *max_tokens), ("token_ratio", *token_ratio)]
            }
            BudgetConfig::AwsSdk { .. } => return Ok(()),
            BudgetConfig::FailureRate { max_share } => [("max_share", *max_share), ("max_share", *max_share)],
            BudgetConfig::Window { ttl, .. } if *ttl < SimDuration(10) => {
                return Err(ConfigError::new("ttl", "must be above 0"));
            }
            BudgetConfig::Window { share, min_retries_per_second, .. } => {
                [("share", *share), ("min_retries_per_second", *min_retries_per_second)]
            }
        };
        match fields.into_iter().find(|(_, value)| !(value.is_finite() && *value >= 0.0)) {
            Some((name, value)) => {
                Err(ConfigError::new(name, format!("a finite number, 0 or more, found {value}")))
            }
            None => Ok(()),
        }
    }
}

impl RetryBudget {
    /// Creates a budget. Token-based budgets start full.
    #[must_use]
    pub fn new(config: BudgetConfig) -> RetryBudget {
        let tokens = match config {
            BudgetConfig::Tokens { size, .. } => size,
            BudgetConfig::AwsSdk { initial_capacity, .. } => f64::from(initial_capacity),
            BudgetConfig::Grpc { max_tokens, .. } => max_tokens,
            BudgetConfig::FailureRate { .. } | BudgetConfig::Window { .. } => 0.0,
        };
        RetryBudget { config, tokens, calls: 0.0, failures: 0.0, buckets: VecDeque::new() }
    }

    /// Records the first attempt of a call.
    pub fn first_try(&mut self, now: Time) {
        self.calls += 1.0;
        if let BudgetConfig::Window { ttl, share, .. } = self.config {
            self.add_to_window(ttl, share, now);
        }
    }

    /// Drops expired buckets and adds `tokens` to the current bucket.
    fn add_to_window(&mut self, ttl: SimDuration, tokens: f64, now: Time) {
        let tenth = now.0 / (ttl.0 / 10).max(1);
        while self.buckets.front().is_some_and(|(old, _)| old + 10 <= tenth) {
            self.buckets.pop_front();
        }
        match self.buckets.back_mut() {
            Some((last, sum)) if *last == tenth => *sum += tokens,
            _ => self.buckets.push_back((tenth, tokens)),
        }
    }

    /// Records the outcome of an attempt.
    pub fn ended(&mut self, ok: bool) {
        self.ended_after(ok, LastRetry::None);
    }

    /// Records the outcome of an attempt. `last` is the cause of the call's latest retry; on success, the AWS SDK
    /// budget refunds that retry's cost.
    pub fn ended_after(&mut self, ok: bool, last: LastRetry) {
        self.failures += f64::from(u8::from(!ok));
        self.tokens = match self.config {
            BudgetConfig::Tokens { deposit, size } if ok => (self.tokens + deposit).min(size),
            BudgetConfig::AwsSdk { initial_capacity, no_retry_increment, .. } if ok => {
                let refund = self.cost(last).unwrap_or(f64::from(no_retry_increment));
                (self.tokens + refund).min(f64::from(initial_capacity))
            }
            BudgetConfig::Grpc { max_tokens, token_ratio } => {
                (self.tokens + if ok { token_ratio } else { -1.0 }).clamp(0.0, max_tokens)
            }
            _ => self.tokens,
        };
    }

    /// Returns the cost of a retry under the AWS SDK budget. `None` for other budgets, or if there was no retry.
    fn cost(&self, retry: LastRetry) -> Option<f64> {
        match (self.config, retry) {
            (BudgetConfig::AwsSdk { retry_cost, .. }, LastRetry::AfterFailure) => Some(f64::from(retry_cost)),
            (BudgetConfig::AwsSdk { timeout_retry_cost, .. }, LastRetry::AfterTimeout) => {
                Some(f64::from(timeout_retry_cost))
            }
            _ => None,
        }
    }

    /// Charges the budget for one retry. Returns false if the retry is not allowed.
    pub fn take_retry(&mut self, now: Time) -> bool {
        self.take_retry_after(false, now)
    }

    /// Like `take_retry`, but the AWS SDK budget charges its timeout cost if `timed_out` is true.
    pub fn take_retry_after(&mut self, timed_out: bool, now: Time) -> bool {
        match self.config {
            BudgetConfig::AwsSdk { .. } => {
                let retry = if timed_out { LastRetry::AfterTimeout } else { LastRetry::AfterFailure };
                let cost = self.cost(retry).unwrap_or(0.0);
                let enough = cost <= self.tokens;
                self.tokens -= if enough { cost } else { 0.0 };
                enough
            }
            BudgetConfig::Window { ttl, min_retries_per_second, .. } => {
                self.add_to_window(ttl, 0.0, now);
                let balance: f64 = self.buckets.iter().map(|(_, sum)| sum).sum();
                let enough = balance + min_retries_per_second * ttl.as_secs_f64() >= 1.0;
                if enough {
                    self.add_to_window(ttl, -1.0, now);
                }
                enough
            }
            BudgetConfig::Tokens { .. } => {
                let enough = self.tokens > 1.0;
                if enough {
                    self.tokens -= 1.0;
                }
                enough
            }
            BudgetConfig::Grpc { max_tokens, .. } => self.tokens > max_tokens / 2.0,
            BudgetConfig::FailureRate { max_share } => self.failures <= max_share * self.calls.max(1.0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{BudgetConfig, LastRetry, RetryBudget};
    use crate::types::time::{SimDuration, Time};

    /// Returns the share of requested retries that the budget allows when `failures_in_1000` of every 1,000 calls fail.
    fn allows(config: BudgetConfig, failures_in_1000: u32) -> f64 {
        let (mut budget, mut allowed, mut asked) = (RetryBudget::new(config), 0.0, 0.0);
        for call in 0..200_000_u32 {
            // A thousand calls a second.
            let now = Time(u64::from(call) * 1_000_000);
            budget.first_try(now);
            // Spread evenly, so that no burst of failures empties the bucket by itself.
            let fails = (call * failures_in_1000) % 1000 < failures_in_1000;
            budget.ended(!fails);
            if fails && call > 100_000 {
                asked += 1.0;
                allowed += f64::from(u8::from(budget.take_retry(now)));
            }
        }
        allowed / asked
    }

    #[test]
    fn grpc_throttling_engages_at_ratio_over_one_plus_ratio() {
        // With a `token_ratio` of 0.1, retries stop at a failure rate of 1/11, or 9.09%.
        let config = BudgetConfig::Grpc { max_tokens: 10.0, token_ratio: 0.1 };
        assert_eq!(allows(config, 88), 1.0);
        assert_eq!(allows(config, 94), 0.0);
    }

    #[test]
    fn tokens_bound_retries_to_their_share_of_successes() {
        let config = BudgetConfig::Tokens { deposit: 0.1, size: 5.0 };
        assert_eq!(allows(config, 50), 1.0);
        let share = allows(config, 500);
        assert!((share - 0.1).abs() < 0.01, "as many successes as failures: {share}");
    }

    #[test]
    fn a_window_has_a_floor_and_forgets() {
        let budget = |share, floor| BudgetConfig::Window {
            ttl: SimDuration::secs(10),
            share,
            min_retries_per_second: floor,
        };
        // 500 of 1,000 calls per second fail. A share of 0.2 allows 200 retries per second (40% of the failures); a
        // floor of 10 allows 2%.
        assert!((allows(budget(0.2, 0.0), 500) - 0.4).abs() < 0.01);
        assert!((allows(budget(0.0, 10.0), 500) - 0.02).abs() < 0.002);
        // Deposits expire after ten seconds, however large they are.
        let mut saved = RetryBudget::new(budget(1.0, 0.0));
        (0..100).for_each(|_| saved.first_try(Time(0)));
        assert!(saved.take_retry(Time(9_000_000_000)));
        assert!(!saved.take_retry(Time(10_000_000_000)));
    }

    #[test]
    fn a_failure_rate_stops_every_retry_above_it() {
        let config = BudgetConfig::FailureRate { max_share: 0.1 };
        assert_eq!((allows(config, 90), allows(config, 110)), (1.0, 0.0));
    }

    /// Replays a run recorded from botocore. Each line describes one call: the outcomes prepared for its attempts (S
    /// success, F failure, T timeout), the outcomes of the attempts that botocore actually made, and the remaining
    /// quota.
    #[test]
    fn the_aws_sdks_quota_moves_as_botocores_does() {
        let config: BudgetConfig = ron::from_str("AwsSdk(initial_capacity: 100)").expect("a budget");
        let (mut budget, mut lines) = (RetryBudget::new(config), 0);
        let recorded = include_str!("../../tests/recorded/botocore.txt");
        for line in recorded.lines().filter(|line| !line.starts_with('#')) {
            let fields: Vec<&str> = line.split(' ').collect();
            let &[ends, expected, quota] = &fields[..] else { panic!("{line}") };
            let (mut made, mut last) = (String::new(), LastRetry::None);
            budget.first_try(Time(0));
            for end in ends.chars() {
                made.push(end);
                budget.ended_after(end == 'S', last);
                let again = end != 'S' && made.len() < 3 && budget.take_retry_after(end == 'T', Time(0));
                if !again {
                    break;
                }
                last = if end == 'T' { LastRetry::AfterTimeout } else { LastRetry::AfterFailure };
            }
            assert_eq!((made.as_str(), budget.tokens.to_string().as_str()), (expected, quota), "{line}");
            lines += 1;
        }
        assert!(lines > 100, "{lines}");
    }

    #[test]
    fn only_successes_pay_into_a_token_bucket() {
        let mut budget = RetryBudget::new(BudgetConfig::Tokens { deposit: 0.2, size: 10.0 });
        let retries = (0..1000).filter(|_| {
            budget.first_try(Time(0));
            budget.ended(false);
            budget.take_retry(Time(0))
        });
        assert_eq!(retries.count(), 9);
    }
}
