//! The observer that every event loop has: it ends a run at its stop condition, and reports the run's outline.
//! A run that needs neither pays one test for each event and each step.

use std::hint::cold_path;
use std::ops::ControlFlow;

use sim_core::engine::nodes::dispatch::EngineNode;
use sim_core::engine::observer::outline::{EventOutline, Outlined, Outliner};
use sim_core::engine::observer::{self, SimEvent, Step};
use sim_core::nodes::Effect;
use sim_core::{Fingerprint, Observer, Time, Violation};

/// An effect that a stop condition counts.
#[derive(Clone, Copy)]
pub enum StopTrigger<'a> {
    /// A node records this mark.
    Mark(&'a str),
    /// A node reports this role.
    Role(&'a str),
}

/// Ends the run once the stop condition, if any, is met. It stops at the following event, so that the record includes
/// the triggering event.
#[derive(Default)]
pub struct Watch<'a> {
    /// The trigger of the stop condition, and the occurrences that remain.
    stop: Option<(StopTrigger<'a>, u64)>,
    outlined: Option<Outlined<'a>>,
    /// Whether there is a stop condition or an outliner.
    wants_steps: bool,
    /// Whether the condition is met, or there is an outliner.
    wants_events: bool,
    has_stopped: bool,
}

impl<'a> Watch<'a> {
    /// Stops a run once `trigger` has occurred `times` times.
    #[must_use]
    pub fn until(trigger: StopTrigger<'a>, times: u64) -> Watch<'a> {
        Watch {
            stop: Some((trigger, times)),
            wants_steps: true,
            wants_events: times == 0,
            ..Watch::default()
        }
    }

    /// Also reports the run to `outliner`.
    #[must_use]
    pub fn outlined(self, outliner: &'a mut dyn Outliner) -> Watch<'a> {
        Watch { outlined: Some(Outlined(outliner)), wants_steps: true, wants_events: true, ..self }
    }

    pub(super) fn is_idle(&self) -> bool {
        !self.wants_steps
    }

    #[inline(never)]
    fn event(&mut self, at: Time, event: EventOutline) -> ControlFlow<Violation> {
        if let Some(Outlined(outliner)) = &mut self.outlined {
            outliner.event(at, event);
        }
        self.has_stopped = matches!(self.stop, Some((_, 0)));
        if self.has_stopped { observer::stop(at) } else { ControlFlow::Continue(()) }
    }

    #[inline(never)]
    fn count<M, T>(&mut self, effects: &[Effect<M, T>]) {
        let Some((trigger, remaining)) = &mut self.stop else { return };
        let is_trigger = |effect: &&Effect<M, T>| match (*effect, *trigger) {
            (Effect::Mark(mark), StopTrigger::Mark(wanted)) => *mark == wanted,
            (Effect::Status(status), StopTrigger::Role(role)) => status.role == role,
            _ => false,
        };
        *remaining = remaining.saturating_sub(effects.iter().filter(is_trigger).count() as u64);
        self.wants_events |= *remaining == 0;
    }
}

impl<N: EngineNode> Observer<N> for Watch<'_> {
    const WANTS_DETAILS: bool = false;

    fn before(&mut self, at: Time, _: Fingerprint, event: &SimEvent<'_, N>) -> ControlFlow<Violation> {
        if !self.wants_events {
            return ControlFlow::Continue(());
        }
        self.event(at, EventOutline::of(event))
    }

    #[inline(always)]
    fn is_listening(&self) -> bool {
        self.wants_events
    }

    fn has_stopped(&self) -> bool {
        self.has_stopped
    }

    #[inline(always)]
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        if self.wants_steps {
            if let Some(outlined) = &mut self.outlined {
                cold_path();
                // With a copy here, other runs need not store the step in memory.
                outlined.step(&Step { ..*step });
            }
            self.count(step.effects);
        }
        ControlFlow::Continue(())
    }
}
