//! Tracks events without a `process` field, to decide whether their `node` field can substitute for it.
//!
//! The reader uses nodes as processes only if every completion then has an invocation and no client has two concurrent
//! operations.

use crate::histories::event::{Event, Kind, NODE, Process};

/// Statistics about the events that name no process.
#[derive(Debug, Default)]
pub(crate) struct MissingProcess {
    pub(crate) events: usize,
    /// Whether any event does name a process or client.
    pub(crate) has_others: bool,
    node: Option<Process>,
    has_several_nodes: bool,
    lacks_node: bool,
}

impl MissingProcess {
    /// Updates the statistics with one event.
    #[inline]
    pub(crate) fn observe(&mut self, event: &Event) {
        match event.process {
            Process::Unstated => self.observe_unnamed(event),
            Process::Nemesis => {}
            _ => self.has_others = true,
        }
    }

    #[cold]
    fn observe_unnamed(&mut self, event: &Event) {
        match &event.client {
            (Process::Unstated, _) => {
                self.events += 1;
                self.lacks_node |= event.kind != Some(Kind::Info);
            }
            (node, NODE) => {
                self.events += 1;
                self.has_several_nodes |= self.node.get_or_insert_with(|| node.clone()) != node;
            }
            _ => self.has_others = true,
        }
    }

    /// Returns whether the `node` field can identify the clients: no event names a process or client, every event other
    /// than `:info` names a node, and there are several nodes.
    pub(crate) fn can_use_nodes(&self) -> bool {
        self.has_several_nodes && !self.lacks_node && !self.has_others
    }
}
