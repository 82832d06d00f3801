//! Events that name no process, and whether the node that they name may stand for it.
//!
//! Not covered: a guess. Clients are told apart by their nodes only if every end then has an invocation and no client has
//! two at once.

use super::event::{Event, Kind, NODE, Process};

/// What the events that name no process have in common.
#[derive(Debug, Default)]
pub(super) struct Nameless {
    pub(super) events: usize,
    /// Whether other events name theirs.
    pub(super) has_others: bool,
    node: Option<Process>,
    has_several_nodes: bool,
    lacks_node: bool,
}

impl Nameless {
    /// Takes in one event.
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

    /// Whether the nodes may tell the clients apart.
    pub(super) fn have_nodes(&self) -> bool {
        self.has_several_nodes && !self.lacks_node && !self.has_others
    }
}
