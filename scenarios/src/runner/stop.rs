//! Ends a run when the scenario's stop condition is met.

use std::ops::ControlFlow;

use sim_core::engine::observer;
use sim_core::nodes::Effect;
use sim_core::nodes::dispatch::EngineNode;
use sim_core::{Fingerprint, Observer, SimEvent, Step, Time, Violation};

use crate::format::schema::{Scenario, Stop};

/// An observer that ends the run once the stop condition, if any, is met. It stops at the following event, so that the
/// record includes the triggering event.
#[derive(Clone, Copy)]
pub(super) struct StopAt<'a> {
    stop: Option<&'a Stop>,
    /// Occurrences remaining before the run stops.
    remaining: u64,
    has_stopped: bool,
}

impl StopAt<'_> {
    pub(super) fn of(scenario: &Scenario) -> StopAt<'_> {
        let stop = scenario.run.stop.as_ref();
        let remaining = match stop {
            Some(Stop::Times(_, times)) => *times,
            Some(Stop::All(_)) => u64::from(scenario.cluster.nodes),
            Some(Stop::Mark(_) | Stop::Becomes(_)) | None => 1,
        };
        StopAt { stop, remaining, has_stopped: false }
    }

    #[inline(never)]
    fn count<M, T>(&mut self, stop: &Stop, effects: &[Effect<M, T>]) {
        let is_trigger = |effect: &&Effect<M, T>| match (*effect, stop) {
            (Effect::Mark(mark), Stop::Mark(wanted) | Stop::Times(wanted, _) | Stop::All(wanted)) => {
                mark == wanted
            }
            (Effect::Status(status), Stop::Becomes(role)) => status.role == role,
            _ => false,
        };
        self.remaining = self.remaining.saturating_sub(effects.iter().filter(is_trigger).count() as u64);
    }
}

impl<N: EngineNode> Observer<N> for StopAt<'_> {
    const WANTS_DETAILS: bool = false;

    fn before(&mut self, at: Time, _: Fingerprint, _: &SimEvent<'_, N>) -> ControlFlow<Violation> {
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
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        if let Some(stop) = self.stop {
            self.count(stop, step.effects);
        }
        ControlFlow::Continue(())
    }
}
