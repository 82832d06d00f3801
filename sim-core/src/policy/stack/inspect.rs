//! The state of a stack's layers, for metrics and views.

use super::Stack;
use super::frames::Token;
use super::layers::LayerState;
use crate::policy::breaker::BreakerState;
use crate::types::time::Time;

impl Stack {
    /// Returns the state of the outermost breaker, as a call arriving at `now` would find it. `None` if there is no
    /// breaker.
    #[must_use]
    pub fn breaker(&self, now: Time) -> Option<BreakerState> {
        self.find_layer(|layer| match layer {
            LayerState::Breaker(breaker) => Some(breaker.state_at(now)),
            _ => None,
        })
    }

    /// Returns the numbers of calls, failed calls and slow calls that last opened the outermost breaker.
    #[must_use]
    pub fn breaker_opened_by(&self) -> Option<(u32, u32, u32)> {
        self.find_layer(|layer| match layer {
            LayerState::Breaker(breaker) => Some(breaker.opened_by()),
            _ => None,
        })?
    }

    /// Returns the number of attempts sent so far for the call that `attempt` belongs to. `None` if the token is stale.
    #[must_use]
    pub fn attempts(&self, attempt: Token) -> Option<u32> {
        let root = self.frames.get(self.frames.find(attempt)?).root;
        Some(if self.is_plain() { 1 } else { self.frames.get(root).sent })
    }

    /// Returns whether the first retry budget would allow a retry at `now`. `None` if there is no budget.
    #[must_use]
    pub fn may_retry(&self, now: Time) -> Option<bool> {
        self.find_layer(|layer| match layer {
            LayerState::Retry(_, Some(budget)) => Some(budget.clone().take_retry(now)),
            _ => None,
        })
    }

    /// Returns the numbers of active and of waiting calls in the first bulkhead, if any.
    #[must_use]
    pub fn bulkhead(&self) -> Option<(u32, u32)> {
        self.find_layer(|layer| match layer {
            LayerState::Bulkhead(bulkhead) => Some(bulkhead.load()),
            LayerState::SharedBulkhead(bulkhead) => Some(bulkhead.load()),
            _ => None,
        })
    }

    fn find_layer<T>(&self, read: impl Fn(&LayerState) -> Option<T>) -> Option<T> {
        self.layers.iter().find_map(|layer| match layer {
            LayerState::Shared(state, _) => read(&state.lock()),
            own => read(own),
        })
    }
}
