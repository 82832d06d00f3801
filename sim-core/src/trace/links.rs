//! Causality tracking, which finds the cause of each trace line.
//!
//! Messages, replies, requests and syncs are matched by their event queue id. Timers are matched by node and value,
//! which is unique. Operations are matched by process, and the end of a fault by its start.

use std::collections::VecDeque;

use super::Head;
use crate::fingerprint::content;
use crate::machine::Machine;
use crate::node::{Effect, Work};
use crate::observer::{Happening, Link};
use crate::peer::Peer;
use crate::sorted::SortedMap;
use crate::time::Time;

/// Assigns trace line numbers, and remembers the lines that can cause later ones.
#[derive(Default)]
pub(crate) struct Links {
    /// Number of lines so far.
    lines: u64,
    /// The most recent line, if it can be the cause of the next.
    last: Option<u64>,
    /// The line that caused the current event.
    origin: Option<u64>,
    /// For each scheduled event's id, the line that scheduled it.
    ways: SortedMap<u64, u64>,
    /// Id of the current event, until its line is emitted.
    name: Option<u64>,
    /// The latest step's effects that have not been executed yet: (line, sets a timer). Timers need no event id.
    effects: VecDeque<(u64, bool)>,
    is_arming: bool,
    /// The line of a pending `Halt` effect.
    halts: Option<u64>,
    /// The line that set each pending timer, by node and timer hash.
    timers: SortedMap<(Peer, u64), u64>,
    /// The latest line of each process's operation.
    operations: SortedMap<u32, u64>,
    /// The line at which each active fault began, by plan entry and start time.
    faults: SortedMap<(usize, Time), u64>,
}

impl Links {
    fn line(&mut self, cause: Option<u64>, operation: Option<u64>) -> Head {
        self.lines += 1;
        Head { id: self.lines, cause, operation }
    }

    /// Allocates the next line for an event and determines its cause.
    pub(crate) fn happening<N: Machine>(&mut self, happening: &Happening<'_, N>) -> Head {
        let next = self.lines + 1;
        if let Some(name) = self.name.take() {
            self.ways.remove(&name);
        }
        let (cause, operation) = match happening {
            Happening::Work { node, work } => match work {
                Work::Timer(timer) => (self.timers.remove(&(*node, content(timer))), None),
                Work::Boot | Work::Faster | Work::Slower { .. } => (self.last, None),
                Work::Message { .. } | Work::Request(_) | Work::Synced(..) => (self.origin, None),
            },
            // A message is dropped either when it is sent or when it arrives.
            Happening::Dropped { .. } => (self.last.or(self.origin), None),
            Happening::Invoked(entry) => {
                self.operations.insert(entry.process, next);
                (None, Some(entry.invoked_index))
            }
            Happening::Attempt { id, .. } => (self.operations.insert(id.process, next), None),
            Happening::Completed(entry) => {
                let asked = self.operations.remove(&entry.process);
                (entry.answered_by.and(self.origin).or(asked), Some(entry.invoked_index))
            }
            Happening::Injected(fault) => {
                self.faults.insert((fault.line, fault.at), next);
                (self.origin, None)
            }
            Happening::Ended(fault) => (self.faults.remove(&(fault.line, fault.at)), None),
            Happening::Life { .. } => (self.halts.take().or(self.last), None),
        };
        let head = self.line(cause, operation);
        self.last = Some(head.id);
        head
    }

    /// Allocates the next line for an effect of the latest step.
    pub(crate) fn effect<M, T: std::hash::Hash>(&mut self, node: Peer, effect: &Effect<M, T>) -> Head {
        let head = self.line(self.last, None);
        self.effects.push_back((head.id, matches!(effect, Effect::Arm { .. })));
        match effect {
            Effect::Arm { timer, .. } => drop(self.timers.insert((node, content(timer)), head.id)),
            Effect::Halt(_) => self.halts = Some(head.id),
            _ => {}
        }
        head
    }

    /// Returns the line that scheduled the most recently arrived event.
    pub(crate) fn origin(&self) -> Option<u64> {
        self.origin
    }

    pub(crate) fn follow(&mut self, link: Link) {
        match link {
            Link::Effect => {
                let (line, is_arming) = self.effects.pop_front().unzip();
                (self.last, self.is_arming) = (line, is_arming == Some(true));
            }
            Link::SetsOut(name) => {
                if let Some(last) = self.last.filter(|_| !self.is_arming) {
                    self.ways.insert(name, last);
                }
            }
            Link::Arrives(name) => {
                self.effects.clear();
                (self.last, self.is_arming) = (None, false);
                self.origin = self.ways.get(&name).copied();
                // Keep the entry for now, because an event that waits for the CPU arrives a second time.
                self.name = self.origin.and(Some(name));
            }
            Link::Reached(_) => {}
        }
    }
}
