//! The trait of a policy.

use std::error::Error;
use std::time::Duration;

use super::inputs::{Arrival, Candidate, Completion, FailedAttempt, Response, ServiceLoad};
use crate::env::random::Rng;

/// The result of a policy's method. An error ends the run without a verdict.
pub type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// Four decisions of a distributed system. Implement those that your scenario uses.
///
/// A value serves all requests of one client, server or autoscaler, or of one edge of an instance, until its process
/// ends. Take time only from the inputs, and random numbers only from `rng`.
#[expect(unused_variables, reason = "the names document the arguments")]
pub trait Policy: Send + 'static {
    /// For `RetryBy`: returns the wait before the next attempt, or `None` to give up.
    fn retry(&mut self, failure: &FailedAttempt, rng: &mut Rng) -> Result<Option<Duration>> {
        Err("the policy has no method `retry`".into())
    }

    /// For `admit_by`: accepts or rejects a request.
    fn admit(&mut self, arrival: &Arrival, rng: &mut Rng) -> Result<Admission> {
        Err("the policy has no method `admit`".into())
    }

    /// For `balance_by`: returns an index into `candidates`, which is never empty.
    fn choose(&mut self, candidates: &[Candidate], rng: &mut Rng) -> Result<usize> {
        Err("the policy has no method `choose`".into())
    }

    /// For `ScaleBy`: returns the number of instances to run.
    fn replicas(&mut self, load: &ServiceLoad, rng: &mut Rng) -> Result<u32> {
        Err("the policy has no method `replicas`".into())
    }

    /// For `RetryBy` and `balance_by`: learns from the end of an attempt.
    fn observe(&mut self, response: &Response, rng: &mut Rng) -> Result {
        Ok(())
    }

    /// For `admit_by`: learns from the end of an accepted request. Returns the hint of its reply, or 0.
    fn complete(&mut self, completion: &Completion, rng: &mut Rng) -> Result<f64> {
        Ok(0.0)
    }

    /// For `balance_by`: forgets an instance, whose number now belongs to a new one.
    fn forget(&mut self, instance: u32) {}

    /// Returns the values that `squall replay --at` shows.
    fn state(&self) -> Vec<(String, f64)> {
        Vec::new()
    }

    /// Estimates the state that grows during a run, for the memory limit.
    #[doc(hidden)]
    fn heap_bytes(&self) -> usize {
        0
    }
}

/// A server's decision on a request.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum Admission {
    /// The request gets a worker, or waits for one.
    Accept,
    /// The request fails at once.
    Reject {
        /// A number for the caller's policy, such as the seconds of `Retry-After`, or 0.
        hint: f64,
    },
}
