//! Causal links for observers: which effect scheduled which later event. Runs that do not enable links pay nothing for
//! them.
//!
//! A link identifies a queue entry by its tie-break key, which is unique to each entry that a node or client schedules.

use std::ops::ControlFlow;

use crate::engine::observer::{CausalLink, Observer};
use crate::engine::{Flow, World};
use crate::nodes::dispatch::EngineNode;
use crate::types::peer::Peer;

/// How many events one node and the engine had each scheduled at some moment, in that order.
#[derive(Clone, Copy)]
pub(super) struct SeqCheckpoint(u32, u32);

impl<N: EngineNode> World<N> {
    /// Enables reporting of causal links to observers.
    pub fn enable_causal_links(&mut self) {
        self.reports_links = true;
    }

    #[inline(always)]
    pub(super) fn link<O: Observer<N>>(&self, observer: &mut O, link: CausalLink) {
        if O::WANTS_DETAILS && self.reports_links {
            observer.link(link);
        }
    }

    /// Captures the current sequence numbers. Call this before a node acts, and pass the result to
    /// [`World::link_since`].
    #[inline]
    pub(super) fn seq_checkpoint(&self, node: Peer) -> SeqCheckpoint {
        SeqCheckpoint(self.slots[node.index()].seq, self.engine_seq)
    }

    /// Reports to the observer every event that the node or the engine has scheduled since the checkpoint `before`.
    #[inline]
    pub(super) fn link_since<O: Observer<N>>(&self, node: Peer, before: SeqCheckpoint, observer: &mut O) {
        if O::WANTS_DETAILS && self.reports_links {
            let from_node = (before.0 + 1..=self.slots[node.index()].seq).map(|seq| self.tie_key(node, seq));
            let engine = (before.1 + 1..=self.engine_seq).map(|seq| self.tie_key(Peer::ENGINE, seq));
            from_node.chain(engine).for_each(|tie| observer.link(CausalLink::SetsOut(tie)));
        }
    }

    /// Applies the buffered effects, and reports to the observer which events each effect scheduled.
    #[cold]
    pub(super) fn apply_effects_linked<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        self.effects.reverse();
        let mut halted = None;
        while let Some(rest) = self.effects.len().checked_sub(1) {
            observer.link(CausalLink::Effect);
            let before = self.seq_checkpoint(node);
            if let Some(interruption) = self.apply_down_to(rest, node) {
                self.on_interruption(interruption, &mut halted, node, observer)?;
            }
            self.link_since(node, before, observer);
        }
        halted.map_or(ControlFlow::Continue(()), |reason| self.halt(reason, node, observer))
    }
}
