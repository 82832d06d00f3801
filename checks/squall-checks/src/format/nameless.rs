//! Tracks events without a `process` field, to decide whether their `node` field can substitute for it.
//!
//! The reader uses nodes as processes only if every completion then has an invocation and no client has two concurrent
//! operations.

use super::event::{Event, Kind, NODE, Process};

/// Statistics about the events that name no process.
#[derive(Debug, Default)]
pub(super) struct Nameless {
    pub(super) events: usize,
    /// Whether any event does name a process or client.
    pub(super) has_others: bool,
    node: Option<Process>,
    has_several_nodes: bool,
    lacks_node: bool,
}

impl Nameless {
    /// Updates the statistics with one event.
    #[inline]
    pub(super) fn see(&mut self, event: &Event) {
        match event.process {
            Process::Unstated => self.see_nameless(event),
            Process::Other => {}
            _ => self.has_others = true,
        }
    }

    #[cold]
    fn see_nameless(&mut self, event: &Event) {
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

    /// Returns whether nodes can identify the clients: all events name only a node, and there are several nodes.
    pub(super) fn have_nodes(&self) -> bool {
        self.has_several_nodes && !self.lacks_node && !self.has_others
    }
}
