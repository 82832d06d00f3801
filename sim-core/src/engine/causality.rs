//! Causal links for observers: which effect scheduled which later event. Runs that do not enable links pay nothing for
//! them.
//!
//! A link identifies a queue entry by its tie-break key, which is unique to each entry that a node or client schedules.

use std::ops::ControlFlow;

use crate::engine::erased::AnyObserver;
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::observer::{CausalLink, Observer};
use crate::engine::slots::Seq;
use crate::engine::{Core, Flow, World};
use crate::types::peer::Peer;

/// How many events one node and the engine had each scheduled at some moment, in that order.
#[derive(Clone, Copy)]
pub(super) struct SeqCheckpoint(u32, u32);

impl<N: EngineNode> World<N> {
    /// Enables reporting of causal links to observers.
    pub fn enable_causal_links(&mut self) {
        self.core.reports_links = true;
    }

    #[inline(always)]
    pub(super) fn link<O: Observer<N>>(&self, observer: &mut O, link: CausalLink) {
        if O::WANTS_DETAILS && self.core.reports_links {
            observer.link(link);
        }
    }

    /// Applies the buffered effects, and reports to the observer which events each effect scheduled.
    #[cold]
    pub(super) fn apply_effects_linked(&mut self, node: Peer, observer: &mut AnyObserver<'_>) -> Flow {
        self.effects.reverse();
        let mut halted = None;
        while let Some(rest) = self.effects.len().checked_sub(1) {
            self.core.link(observer, CausalLink::Effect);
            let before = self.core.seq_checkpoint(self.slots[node.index()].seq);
            if let Some(interruption) = self.apply_down_to(rest, node) {
                self.on_interruption(interruption, &mut halted, node, observer)?;
            }
            self.core.link_since((node, self.slots[node.index()].seq), before, observer);
        }
        self.core.deliver_local_replies(observer)?;
        halted.map_or(ControlFlow::Continue(()), |end| self.halt(end, node, observer))
    }
}

impl Core {
    /// Captures the sequence numbers of a node and the engine. Call this before the node acts, and pass the result to
    /// [`Core::link_since`].
    #[inline]
    pub(super) fn seq_checkpoint(&self, node: Seq) -> SeqCheckpoint {
        SeqCheckpoint(node.0, self.engine_seq)
    }

    /// Reports to the observer every event that the node or the engine has scheduled since the checkpoint `before`.
    pub(super) fn link_since(
        &self,
        (node, seq): (Peer, Seq),
        before: SeqCheckpoint,
        observer: &mut AnyObserver<'_>,
    ) {
        if self.reports_links {
            let from_node = (before.0 + 1..=seq.0).map(|seq| self.tie_key(node, seq));
            let engine = (before.1 + 1..=self.engine_seq).map(|seq| self.tie_key(Peer::ENGINE, seq));
            from_node.chain(engine).for_each(|tie| self.link(observer, CausalLink::SetsOut(tie)));
        }
    }
}
