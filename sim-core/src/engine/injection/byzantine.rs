//! Byzantine faults: a node replays one of its earlier messages, equivocates, or forges the sender.
//!
//! The engine alters the messages, so these faults work with any protocol and need no support from it.

use std::collections::VecDeque;

use crate::engine::World;
use crate::engine::nodes::dispatch::EngineNode;
use crate::env::random::Rng;
use crate::faults::ByzantineMode;
use crate::types::peer::Peer;

/// Maximum number of sent messages that a Byzantine node stores for replay.
const MAX_REPLAY_MESSAGES: usize = 64;

/// One active Byzantine fault on one node.
pub(in crate::engine) struct Liar {
    /// ID of the fault injection.
    pub(in crate::engine) id: u32,
    pub(super) node: Peer,
    pub(super) how: ByzantineMode,
    pub(super) share: f64,
    pub(super) rng: Rng,
}

/// A liar, and the messages that it has sent.
pub(in crate::engine) struct ByzantineNode<M> {
    pub(in crate::engine) liar: Liar,
    past: VecDeque<M>,
}

impl<M> ByzantineNode<M> {
    pub(in crate::engine) fn new(liar: Liar) -> ByzantineNode<M> {
        ByzantineNode { liar, past: VecDeque::new() }
    }
}

impl<N: EngineNode> World<N> {
    /// Alters a message according to the Byzantine faults of its sender, and returns the name that it is sent under.
    #[cold]
    pub(in crate::engine) fn falsify(&mut self, node: Peer, to: Peer, message: &mut N::Message) -> Peer {
        let (nodes, mut name) = (self.slots.len() as u64, node);
        let senders = self.byzantine_nodes.iter_mut().filter(|sender| sender.liar.node == node && to != node);
        for ByzantineNode { liar, past } in senders {
            // Draw two values for every message, even if they go unused, so that later messages always get the same
            // draws.
            let (hit, which) = (liar.rng.unit(), liar.rng.bits());
            let original = message.clone();
            let lies = hit < liar.share;
            match liar.how {
                ByzantineMode::Forge if lies => name = Peer::node((which % nodes) as u32),
                ByzantineMode::Replay if lies && !past.is_empty() => {
                    *message = past[which as usize % past.len()].clone();
                }
                // Odd-numbered nodes receive the previous message of the same kind.
                ByzantineMode::Equivocate if lies && to.index() % 2 == 1 => {
                    let kind = N::kind(message);
                    if let Some(before) = past.iter().rev().find(|sent| N::kind(sent) == kind) {
                        *message = before.clone();
                    }
                }
                _ => {}
            }
            if lies && (name != node || N::content(message) != N::content(&original)) {
                self.core.plan.unnoticed.notice([liar.id]);
            }
            if past.len() == MAX_REPLAY_MESSAGES {
                past.pop_front();
            }
            past.push_back(original);
        }
        name
    }
}
