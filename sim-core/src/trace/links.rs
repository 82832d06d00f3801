//! Which line of a trace each line comes of.
//!
//! Messages, replies, requests and syncs are followed by their names on the event queue, timers by what they are (a node has none
//! twice), operations by their process, and the end of a fault by its begin.

use std::collections::VecDeque;

use super::Head;
use crate::fingerprint::content;
use crate::machine::Machine;
use crate::node::{Effect, Work};
use crate::observer::{Happening, Link};
use crate::peer::Peer;
use crate::sorted::SortedMap;
use crate::time::Time;

/// The lines that others may come of.
#[derive(Default)]
pub(crate) struct Links {
    /// How many lines there are.
    lines: u64,
    /// The line told last, if what comes next may come of it.
    last: Option<u64>,
    /// The line of which the present event comes.
    origin: Option<u64>,
    /// The lines that put on its way what is still there, by its name.
    ways: SortedMap<u64, u64>,
    /// The name of the present event, until it is told.
    name: Option<u64>,
    /// The effects of the latest step that have not been carried out; whether each arms a timer, which needs no name.
    effects: VecDeque<(u64, bool)>,
    is_arming: bool,
    /// The effect by which a node stops itself.
    halts: Option<u64>,
    /// Armed timers: node and content.
    timers: SortedMap<(Peer, u64), u64>,
    /// The latest line of each process's operation.
    operations: SortedMap<u32, u64>,
    /// The beginnings of faults: line of the plan and time.
    faults: SortedMap<(usize, Time), u64>,
}

impl Links {
    fn line(&mut self, cause: Option<u64>, operation: Option<u64>) -> Head {
        self.lines += 1;
        Head { id: self.lines, cause, operation }
    }

    /// The next line, about something that happens.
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
            // Lost where it was sent, or where it arrived.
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

    /// The next line, about an effect of the step that was told last.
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

    /// The line that put on its way what arrived last.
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
                // One that waits for the processor arrives once more.
                self.name = self.origin.and(Some(name));
            }
            Link::Reached(_) => {}
        }
    }
}
