//! Byzantine faults: a node replays one of its earlier messages, equivocates, or forges the sender.
//!
//! The engine alters the messages, so these faults work with any protocol and need no support from it.

use std::collections::VecDeque;

use crate::fault::Lie;
use crate::machine::Machine;
use crate::node::Effect;
use crate::observer::Observer;
use crate::peer::Peer;
use crate::random::Rng;
use crate::world::{Flow, World};

/// Maximum number of sent messages that a Byzantine node stores for replay.
const PAST_MAX: usize = 64;

/// State of one active Byzantine fault on one node.
pub(super) struct Liar<M> {
    /// ID of the fault injection.
    pub(super) id: u32,
    pub(super) node: Peer,
    how: Lie,
    share: f64,
    rng: Rng,
    past: VecDeque<M>,
}

impl<M> Liar<M> {
    pub(super) fn new(id: u32, node: Peer, how: Lie, share: f64, rng: Rng) -> Liar<M> {
        Liar { id, node, how, share, rng, past: VecDeque::new() }
    }
}

impl<N: Machine> World<N> {
    /// Pops the last buffered effect, which must be a send, applies the sender's Byzantine faults to the message, and
    /// sends it.
    #[cold]
    pub(super) fn send_lies<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        let Some(Effect::Send { to, mut message }) = self.effects.pop() else { return Flow::Continue(()) };
        let (nodes, mut name) = (self.slots.len() as u64, node);
        for liar in self.liars.iter_mut().filter(|liar| liar.node == node && to != node) {
            // Draw two values for every message, even if they go unused, so that the random stream stays aligned.
            let (hit, which) = (liar.rng.unit(), liar.rng.bits());
            let told = message.clone();
            let lies = hit < liar.share;
            match liar.how {
                Lie::Forge if lies => name = Peer::node((which % nodes) as u32),
                Lie::Replay if lies && !liar.past.is_empty() => {
                    message = liar.past[which as usize % liar.past.len()].clone();
                }
                // Odd-numbered nodes receive the previous message of the same kind.
                Lie::Equivocate if lies && to.index() % 2 == 1 => {
                    let kind = N::kind(&message);
                    let before = liar.past.iter().rev().find(|past| N::kind(past) == kind);
                    message = before.cloned().unwrap_or(message);
                }
                _ => {}
            }
            if lies && (name != node || N::content(&message) != N::content(&told)) {
                self.plan.unnoticed.notice([liar.id]);
            }
            if liar.past.len() == PAST_MAX {
                liar.past.pop_front();
            }
            liar.past.push_back(told);
        }
        self.send_as((node, name), to, message, observer)
    }
}
