//! Ends a run when its stop condition is met.

use std::ops::ControlFlow;

use sim_core::__private::{Effect, EngineNode, SimEvent, Step, observer};
use sim_core::{Fingerprint, Observer, Time, Violation};

/// An effect that a stop condition counts.
#[derive(Clone, Copy)]
pub enum StopTrigger<'a> {
    /// A node records this mark.
    Mark(&'a str),
    /// A node reports this role.
    Role(&'a str),
}

/// An observer that ends the run once the stop condition, if any, is met. It stops at the following event, so that the
/// record includes the triggering event.
#[derive(Clone, Copy)]
pub struct StopAt<'a> {
    trigger: Option<StopTrigger<'a>>,
    /// Occurrences remaining before the run stops.
    remaining: u64,
    has_stopped: bool,
}

impl<'a> StopAt<'a> {
    /// Never stops a run.
    pub const NEVER: StopAt<'static> = StopAt { trigger: None, remaining: 1, has_stopped: false };

    /// Stops a run once `trigger` has occurred `times` times.
    #[must_use]
    pub fn new(trigger: StopTrigger<'a>, times: u64) -> StopAt<'a> {
        StopAt { trigger: Some(trigger), remaining: times, has_stopped: false }
    }

    pub(super) fn has_trigger(&self) -> bool {
        self.trigger.is_some()
    }

    #[inline(never)]
    fn count<M, T>(&mut self, effects: &[Effect<M, T>]) {
        let is_trigger = |effect: &&Effect<M, T>| match (*effect, self.trigger) {
            (Effect::Mark(mark), Some(StopTrigger::Mark(wanted))) => *mark == wanted,
            (Effect::Status(status), Some(StopTrigger::Role(role))) => status.role == role,
            _ => false,
        };
        self.remaining = self.remaining.saturating_sub(effects.iter().filter(is_trigger).count() as u64);
    }
}

impl<N: EngineNode> Observer<N> for StopAt<'_> {
    const WANTS_DETAILS: bool = false;

    fn on_engine_event(&mut self, at: Time, _: Fingerprint, _: &SimEvent<'_, N>) -> ControlFlow<Violation> {
        Observer::<N>::before_any(self, at)
    }

    #[inline(always)]
    fn before_any(&mut self, at: Time) -> ControlFlow<Violation> {
        if self.remaining > 0 {
            return ControlFlow::Continue(());
        }
        self.has_stopped = true;
        observer::stop(at)
    }

    #[inline(always)]
    fn is_listening(&self) -> bool {
        self.remaining == 0
    }

    fn has_stopped(&self) -> bool {
        self.has_stopped
    }

    #[inline(always)]
    fn on_engine_step(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        if self.trigger.is_some() {
            self.count(step.effects);
        }
        ControlFlow::Continue(())
    }
}
