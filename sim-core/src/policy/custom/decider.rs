//! Runs the custom policy of one client or node: gives it random numbers, checks its results, and keeps its first error.

use std::fmt;

use super::decision::Decision;
use super::inputs::{Arrival, Candidate, Completion, FailedAttempt, Response, ServiceLoad};
use super::interface::{Admission, Policy, Result};
use super::settings::CustomPolicy;
use crate::env::random::Rng;
use crate::policy::Outcome;
use crate::policy::retry::NO_BACKOFF_MAX;
use crate::policy::shared_state::Shared;
use crate::types::time::{SimDuration, Time};

/// A running policy. Its clones share it.
#[derive(Clone)]
pub struct Decider(Shared<Running>);

struct Running {
    decision: Decision,
    /// The error replaces the policy.
    policy: std::result::Result<Box<dyn Policy>, String>,
    rng: Rng,
}

impl Decider {
    #[must_use]
    pub fn new(settings: &CustomPolicy, decision: Decision) -> Decider {
        let policy = settings.start(decision).map_err(|error| error.to_string());
        Decider(Shared::new(Running { decision, policy, rng: Rng::from_key(0) }))
    }

    /// Returns the policy to its first state, as in a new process.
    pub fn restart(&self, settings: &CustomPolicy) {
        let mut running = self.0.lock();
        if running.policy.is_ok() {
            running.policy = settings.start(running.decision).map_err(|error| error.to_string());
        }
    }

    /// Derives the policy's next random numbers from one of its owner, however many the policy draws.
    pub fn seeded(&self, draw: u64) -> &Decider {
        self.0.lock().rng = Rng::from_key(draw);
        self
    }

    /// Returns the error with which the owner has to end the run.
    #[must_use]
    pub fn error(&self) -> Option<String> {
        let running = self.0.lock();
        running.policy.as_ref().err().map(|error| format!("{}: {error}", running.decision.setting()))
    }

    pub(crate) fn retry(&self, failure: &FailedAttempt) -> Option<SimDuration> {
        self.ask(|policy, rng| {
            let wait = policy.retry(failure, rng)?.map(SimDuration::from);
            if wait == Some(SimDuration::ZERO) && failure.attempt >= NO_BACKOFF_MAX {
                return Err(format!(
                    "{NO_BACKOFF_MAX} attempts of a call have failed; add a wait or give up"
                )
                .into());
            }
            Ok(wait)
        })?
    }

    #[must_use]
    pub fn admit(&self, arrival: &Arrival) -> Admission {
        let admission = self.ask(|policy, rng| match policy.admit(arrival, rng)? {
            Admission::Reject { hint } => Ok(Admission::Reject { hint: finite(hint)? }),
            Admission::Accept => Ok(Admission::Accept),
        });
        admission.unwrap_or(Admission::Accept)
    }

    /// Returns the number of the chosen instance.
    #[must_use]
    pub fn choose(&self, candidates: &[Candidate]) -> Option<u32> {
        self.ask(|policy, rng| {
            let index = policy.choose(candidates, rng)?;
            let beyond =
                || format!("`choose` returned the index {index} for {} candidates", candidates.len());
            Ok(candidates.get(index).ok_or_else(beyond)?.instance)
        })
    }

    #[must_use]
    pub fn replicas(&self, load: &ServiceLoad) -> Option<u32> {
        self.ask(|policy, rng| policy.replicas(load, rng))
    }

    pub fn observe(&self, response: &Response) {
        self.ask(|policy, rng| policy.observe(response, rng));
    }

    /// Returns the hint of the reply.
    #[must_use]
    pub fn complete(&self, completion: &Completion) -> f64 {
        self.ask(|policy, rng| finite(policy.complete(completion, rng)?)).unwrap_or(0.0)
    }

    pub fn forget(&self, instance: u32) {
        if let Ok(policy) = &mut self.0.lock().policy {
            policy.forget(instance);
        }
    }

    #[must_use]
    pub fn state(&self) -> Vec<(String, f64)> {
        self.ask(|policy, _| Ok(policy.state())).unwrap_or_default()
    }

    #[must_use]
    pub fn heap_bytes(&self) -> usize {
        self.ask(|policy, _| Ok(policy.heap_bytes())).unwrap_or(0)
    }

    fn ask<T>(&self, question: impl FnOnce(&mut dyn Policy, &mut Rng) -> Result<T>) -> Option<T> {
        let Running { policy, rng, .. } = &mut *self.0.lock();
        match question(policy.as_mut().ok()?.as_mut(), rng) {
            Ok(answer) => Some(answer),
            Err(error) => {
                *policy = Err(error.to_string());
                None
            }
        }
    }
}

impl fmt::Debug for Decider {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Decider").field(&self.state()).finish()
    }
}

/// Describes the end of an attempt.
#[must_use]
pub fn response(outcome: Outcome, took: SimDuration, now: Time) -> Response {
    Response {
        now: now.since(Time::ZERO).into(),
        latency: took.into(),
        ok: outcome.is_ok(),
        timed_out: outcome == Outcome::Timeout,
        rejected: outcome == Outcome::Rejected,
        refused: matches!(outcome, Outcome::Refused | Outcome::Reset),
        local: outcome.is_local(),
        ..Response::default()
    }
}

fn finite(hint: f64) -> Result<f64> {
    if hint.is_finite() { Ok(hint) } else { Err(format!("the hint is {hint}").into()) }
}
