//! Triggers: schedules the injections of the fault plan, by time or when an event occurs.

use crate::engine::Core;
use crate::engine::event_encoding::FaultEvent;
use crate::engine::injection::plan::TriggerEvent;
use crate::faults::Trigger;
use crate::types::peer::Peer;
use crate::types::time::Time;

impl Core {
    pub(in crate::engine) fn start_plan(&mut self) {
        self.plan.begin(&self.streams);
        for line in 0..self.plan.lines.len() {
            if self.plan.lines[line].enabled {
                self.schedule_injection(line);
            }
        }
    }

    pub(super) fn schedule_injection(&mut self, line: usize) {
        if let Some(at) = self.plan.next_attempt(line, self.now, &self.streams)
            && at < Time::ZERO + self.plan.heal_at()
        {
            self.schedule_engine(at, FaultEvent::Inject { line: line as u32, cause: None });
        }
    }

    /// Matches an event against the fault plan, and schedules the injections and fault ends that it triggers.
    pub(in crate::engine) fn check_triggers(&mut self, occurrence: TriggerEvent<'_>, node: Peer) {
        if !self.plan.listens || self.plan.healed {
            return;
        }
        for line in 0..self.plan.lines.len() {
            let state = &mut self.plan.lines[line];
            if !state.enabled {
                continue;
            }
            if state.spec.until.as_ref().is_some_and(|event| occurrence.matches(event)) {
                self.plan
                    .active_of(line)
                    .into_iter()
                    .for_each(|id| self.schedule_engine(self.now, FaultEvent::EndFault { id }));
            }
            let state = &mut self.plan.lines[line];
            let after = match &state.spec.when {
                Trigger::On { event, after, skip, times, from } => {
                    if !occurrence.matches(event) || self.now < Time::ZERO + *from {
                        continue;
                    }
                    state.seen += 1;
                    if state.seen <= *skip || state.caused >= *times {
                        continue;
                    }
                    *after
                }
                Trigger::InOrder { events, after, times } => {
                    if state.caused >= *times || !occurrence.matches(&events[state.seen as usize]) {
                        continue;
                    }
                    state.seen += 1;
                    if (state.seen as usize) < events.len() {
                        continue;
                    }
                    state.seen = 0;
                    *after
                }
                _ => continue,
            };
            state.caused += 1;
            let at = self.now + after;
            self.schedule_engine(at, FaultEvent::Inject { line: line as u32, cause: Some(node) });
        }
    }
}
