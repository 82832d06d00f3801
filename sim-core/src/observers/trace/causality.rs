//! Causality tracking, which finds the cause of each trace line.
//!
//! A message, reply, request or sync is linked to the line that scheduled it by its id in the event queue. A timer is
//! linked to the line that set it by its node and value, which together are unique. The lines of an operation are
//! linked by their client process. The end of a fault is linked to its start.

use std::collections::VecDeque;

use super::LineIds;
use crate::collections::FxIndexMap;
use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::observer::{CausalLink, SimEvent};
use crate::env::fingerprint::content_hash;
use crate::nodes::Effect;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// Assigns trace line numbers, and remembers the lines that can cause later ones.
#[derive(Default)]
pub(crate) struct CauseTracker {
    /// Number of lines so far.
    lines: u64,
    /// The most recent line, if it can be the cause of the next.
    last: Option<u64>,
    /// The line that caused the current event.
    origin: Option<u64>,
    /// For each scheduled event's id, the line that scheduled it.
    scheduled_by: FxIndexMap<u64, u64>,
    /// Id of the current event, until its line is emitted.
    event_id: Option<u64>,
    /// The latest step's effects that have not been executed yet, each as its trace line and whether `scheduled_by`
    /// omits its events. Timers are tracked in `timers`, not by event id.
    effects: VecDeque<(u64, bool)>,
    is_omitted: bool,
    /// The line of a pending `Halt` effect.
    halts: Option<u64>,
    /// The line that set each pending timer, by node and timer hash.
    timers: FxIndexMap<(Peer, u64), u64>,
    /// The latest line of each process's operation.
    operations: FxIndexMap<u32, u64>,
    /// The line at which each active fault began, by plan entry and start time.
    faults: FxIndexMap<(usize, Time), u64>,
}

impl CauseTracker {
    fn line(&mut self, cause: Option<u64>, operation: Option<u64>) -> LineIds {
        self.lines += 1;
        LineIds { id: self.lines, cause, operation }
    }

    /// Allocates the next line for an event and determines its cause.
    pub(crate) fn event<N: EngineNode>(&mut self, event: &SimEvent<'_, N>) -> LineIds {
        let next = self.lines + 1;
        if let Some(event_id) = self.event_id.take() {
            self.scheduled_by.swap_remove(&event_id);
        }
        let (cause, operation) = match event {
            SimEvent::Work { node, work } => match work {
                NodeInput::Timer(timer) => (self.timers.swap_remove(&(*node, content_hash(timer))), None),
                NodeInput::Disconnect(_) => (self.origin, None),
                NodeInput::Boot | NodeInput::Faster | NodeInput::Slower { .. } | NodeInput::Stop => {
                    (self.last, None)
                }
                NodeInput::Message { .. } | NodeInput::Request(_) | NodeInput::Synced(..) => {
                    (self.origin, None)
                }
            },
            // A message is dropped either when it is sent or when it arrives.
            SimEvent::Dropped { .. } => (self.last.or(self.origin), None),
            SimEvent::Invoked(entry) => {
                self.operations.insert(entry.process, next);
                (None, Some(entry.invoked_index))
            }
            SimEvent::Attempt { id, .. } => (self.operations.insert(id.process, next), None),
            SimEvent::Completed(entry) => {
                let last_line = self.operations.swap_remove(&entry.process);
                (entry.answered_by.and(self.origin).or(last_line), Some(entry.invoked_index))
            }
            SimEvent::Injected(fault) => {
                self.faults.insert((fault.line, fault.at), next);
                (self.origin, None)
            }
            SimEvent::Ended(fault) => (self.faults.swap_remove(&(fault.line, fault.at)), None),
            SimEvent::Life { .. } => (self.halts.take().or(self.last), None),
        };
        let head = self.line(cause, operation);
        self.last = Some(head.id);
        head
    }

    /// Allocates the next line for an effect of the latest step.
    pub(crate) fn effect<M, T: std::hash::Hash>(&mut self, node: Peer, effect: &Effect<M, T>) -> LineIds {
        let head = self.line(self.last, None);
        self.effects.push_back((head.id, matches!(effect, Effect::Arm { .. })));
        match effect {
            Effect::Arm { timer, .. } => drop(self.timers.insert((node, content_hash(timer)), head.id)),
            Effect::Halt(_) | Effect::Exit => self.halts = Some(head.id),
            _ => {}
        }
        head
    }

    /// Like [`CauseTracker::effect`], for a line that nobody will ask for as the cause of a message or a timer.
    pub(crate) fn pass_effect<M, T: std::hash::Hash>(&mut self, node: Peer, effect: &Effect<M, T>) {
        if matches!(effect, Effect::Send { .. } | Effect::Arm { .. }) {
            self.lines += 1;
            self.effects.push_back((self.lines, true));
        } else {
            self.effect(node, effect);
        }
    }

    /// Returns the line that scheduled the most recently arrived event.
    pub(crate) fn origin(&self) -> Option<u64> {
        self.origin
    }

    pub(crate) fn follow(&mut self, link: CausalLink) {
        match link {
            CausalLink::Effect => {
                let (line, is_omitted) = self.effects.pop_front().unzip();
                (self.last, self.is_omitted) = (line, is_omitted == Some(true));
            }
            CausalLink::SetsOut(event_id) => {
                if let Some(last) = self.last.filter(|_| !self.is_omitted) {
                    self.scheduled_by.insert(event_id, last);
                }
            }
            CausalLink::Arrives(event_id) => {
                self.effects.clear();
                (self.last, self.is_omitted) = (None, false);
                self.origin = self.scheduled_by.get(&event_id).copied();
                // Keep the entry for now, because an event that waits for the CPU arrives a second time.
                self.event_id = self.origin.and(Some(event_id));
            }
            CausalLink::Reached(_) => {}
        }
    }
}
