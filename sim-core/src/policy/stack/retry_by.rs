//! The layer that retries by the user's own policy.

use super::Stack;
use super::actions::{PolicyAction, PolicyActions};
use super::frames::Frame;
use super::layers::LayerState;
use crate::env::random::Rng;
use crate::policy::Outcome;
use crate::policy::custom::decider::{Decider, response};
use crate::policy::custom::decision::Decision;
use crate::policy::custom::inputs::{FailedAttempt, Response};
use crate::policy::custom::settings::CustomPolicy;
use crate::types::time::Time;

#[derive(Clone, Debug)]
pub(crate) struct RetryBy {
    pub(super) decider: Decider,
    /// The start of the latest retry, by frame.
    retried_at: Vec<Time>,
    /// The hint of the reply that is passing through the layers.
    hint: f64,
}

impl RetryBy {
    pub(super) fn new(policy: &CustomPolicy) -> RetryBy {
        RetryBy { decider: Decider::new(policy, Decision::Retry), retried_at: Vec::new(), hint: 0.0 }
    }
}

impl Stack {
    /// Returns the custom policies of the layers.
    pub fn deciders(&self) -> impl Iterator<Item = &Decider> {
        self.layers.iter().filter_map(|layer| match layer {
            LayerState::RetryBy(own) => Some(&own.decider),
            _ => None,
        })
    }

    /// Sets the hint of the attempts that end from now on.
    pub fn set_hint(&mut self, hint: f64) {
        for layer in &mut self.layers {
            if let LayerState::RetryBy(own) = layer {
                own.hint = hint;
            }
        }
    }

    /// Returns whether the call stays open for a retry.
    #[inline(never)]
    pub(super) fn retries_by_policy(
        &mut self,
        frame: u32,
        outcome: Outcome,
        now: Time,
        rng: &mut Rng,
        actions: &mut PolicyActions,
    ) -> bool {
        let state = *self.frames.get(frame);
        let LayerState::RetryBy(layer) = &mut self.layers[usize::from(state.layer)] else {
            unreachable!("the layer has a policy")
        };
        let index = frame as usize;
        let call = u64::from(actions.stack) << 32 | u64::from(frame);
        let began = if state.tries > 1 { layer.retried_at[index] } else { state.began };
        let mut response = response(outcome, now.since(began), now);
        if !response.local && !response.timed_out {
            response.hint = layer.hint;
        }
        if outcome != Outcome::TakenBack {
            layer.decider.seeded(rng.peek(0) ^ now.0 ^ call).observe(&response);
        }
        let mut may_retry = outcome.is_retryable();
        if let Some(rules) = &mut self.rules {
            rules.end_retry(frame);
            may_retry &= rules.retries(outcome, state.is_read);
        }
        let wait = may_retry
            .then(|| layer.decider.seeded(rng.bits()).retry(&failure(&response, call, &state, now)))
            .flatten();
        if layer.decider.error().is_some() {
            actions.push(PolicyAction::Abort);
        }
        let Some(wait) = wait.filter(|wait| now + *wait < state.deadline) else { return false };
        if let Some(rules) = &mut self.rules {
            if !rules.admits_retry() {
                actions.push(PolicyAction::Mark("retry budget empty"));
                return false;
            }
            rules.begin_retry(frame);
        }
        layer.retried_at.resize(layer.retried_at.len().max(index + 1), Time::ZERO);
        layer.retried_at[index] = now + wait;
        self.frames.get_mut(frame).wait = wait;
        actions.push(PolicyAction::Wake { at: now + wait, token: self.frames.token(frame) });
        true
    }
}

fn failure(response: &Response, call: u64, frame: &Frame, now: Time) -> FailedAttempt {
    FailedAttempt {
        now: response.now,
        call,
        attempt: frame.tries,
        elapsed: now.since(frame.began).into(),
        previous_wait: frame.wait.into(),
        time_left: frame.deadline.since(now).into(),
        timed_out: response.timed_out,
        rejected: response.rejected,
        refused: response.refused,
        local: response.local,
        hint: response.hint,
    }
}
