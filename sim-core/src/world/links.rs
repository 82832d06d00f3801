//! Causal links for observers: which effect scheduled which later event. Runs that do not enable links pay nothing for
//! them.
//!
//! A link identifies a queue entry by its tie-break key, which is unique to each entry that a node or client schedules.

use std::ops::ControlFlow;

use crate::machine::Machine;
use crate::node::Effect;
use crate::observer::{Link, Observer};
use crate::peer::Peer;
use crate::world::{Flow, World};

/// The sequence numbers of a node and of the engine at one point: how many events each had scheduled.
#[derive(Clone, Copy)]
pub(super) struct Before(u32, u32);

impl<N: Machine> World<N> {
    /// Enables reporting of causal links to observers.
    pub fn tell_links(&mut self) {
        self.tells_links = true;
    }

    #[inline(always)]
    pub(super) fn link<O: Observer<N>>(&self, observer: &mut O, link: Link) {
        if O::ACTIVE && self.tells_links {
            observer.link(link);
        }
    }

    /// Captures the current sequence numbers. Call this before a node acts, and pass the result to
    /// [`World::link_since`].
    #[inline]
    pub(super) fn before(&self, node: Peer) -> Before {
        Before(self.slots[node.index()].seq, self.engine_seq)
    }

    /// Reports to the observer every event that the node or the engine has scheduled since `before`.
    #[inline]
    pub(super) fn link_since<O: Observer<N>>(&self, node: Peer, before: Before, observer: &mut O) {
        if O::ACTIVE && self.tells_links {
            let own = (before.0 + 1..=self.slots[node.index()].seq).map(|seq| self.tie(node, seq));
            let engine = (before.1 + 1..=self.engine_seq).map(|seq| self.tie(Peer::ENGINE, seq));
            own.chain(engine).for_each(|tie| observer.link(Link::SetsOut(tie)));
        }
    }

    /// Applies the buffered effects, and reports to the observer which events each effect scheduled.
    #[cold]
    pub(super) fn carry_out_linked<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        self.effects.reverse();
        let mut halted = None;
        while let Some(effect) = self.effects.last() {
            observer.link(Link::Effect);
            if let Effect::Halt(reason) = effect {
                // A halt applies after all other effects, wherever it is in the buffer.
                halted = Some(*reason);
                self.effects.pop();
                continue;
            }
            let before = self.before(node);
            if let ControlFlow::Break(violation) = self.carry_out_last(node, observer) {
                let _ = self.carry_out_reversed(node, &mut ());
                return ControlFlow::Break(violation);
            }
            self.link_since(node, before, observer);
        }
        halted.map_or(ControlFlow::Continue(()), |reason| self.halt(reason, node, observer))
    }
}
