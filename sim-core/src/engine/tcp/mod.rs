//! Retransmission on the connections that a model declares with `NodeHooks::tcp`.
//!
//! A connection has no state and no events until the network loses one of its messages. A *recovery* then holds that
//! message and all later ones. Observers see a message that arrives late, or that is dropped when its connection ends.

mod recovery;
mod sender;

use crate::engine::World;
use crate::engine::event_encoding::MESSAGE;
use crate::engine::nodes::dispatch::EngineNode;
use crate::nodes::Tcp;
use crate::types::peer::Peer;
pub(super) use recovery::Recoveries;
use sender::Held;

impl<N: EngineNode> World<N> {
    /// Returns the connection that retransmits a lost message.
    #[inline(always)]
    pub(super) fn retransmitter(&self, link: (Peer, Peer), message: &N::Message) -> Option<Tcp> {
        N::tcp_of(self.configs.first()?, link, message).filter(|tcp| !tcp.opens)
    }

    /// Returns whether a message travels by TCP to a machine without power, which cannot even refuse it.
    pub(super) fn meets_silence(&self, link: (Peer, Peer), message: &N::Message) -> bool {
        self.core.is_powerless(link.1)
            && self.configs.first().is_some_and(|config| N::tcp_of(config, link, message).is_some())
    }

    /// Keeps a message that the network lost when it was sent.
    #[cold]
    pub(super) fn hold_lost(&mut self, link: (Peer, Peer), tcp: Tcp, message: N::Message) {
        let (id, held) = self.store_held(link, tcp, message);
        self.core.add_lost(id, held);
    }

    /// Queues a new message behind a lost one.
    #[cold]
    pub(super) fn hold_unsent(&mut self, link: (Peer, Peer), tcp: Tcp, message: N::Message) {
        let (id, held) = self.store_held(link, tcp, message);
        self.core.add_unsent(id, held);
    }

    /// Keeps a message that a partition or a power loss has stopped on arrival, and those in flight behind it. Returns
    /// their number.
    #[cold]
    pub(super) fn hold_blocked(&mut self, link: (Peer, Peer), tcp: Tcp, tie: u64, slot: u32) -> u64 {
        let mut count = 1;
        let id = self.recovery_of(link, tcp, slot);
        for entry in self.core.recall(link, tcp) {
            let later = entry.slot & !MESSAGE;
            if self.retransmitter(link, &self.messages[later]) == Some(tcp) {
                self.core.queue.remove(entry.at, entry.tie).expect("the message is in flight");
                count += 1;
                self.core.add_lost(id, self.held(entry.tie, later));
            }
        }
        self.core.add_lost(id, self.held(tie, slot));
        if self.slots[link.0.index()].state.is_none() {
            self.core.recoveries.orphan(id, self.core.is_powerless(link.0));
        }
        count
    }

    fn store_held(&mut self, link: (Peer, Peer), tcp: Tcp, message: N::Message) -> (u32, Held) {
        let tie = self.core.tie_key(link.0, self.slots[link.0.index()].seq.advance());
        let slot = self.messages.insert(|| message);
        (self.recovery_of(link, tcp, slot), self.held(tie, slot))
    }

    fn recovery_of(&mut self, link: (Peer, Peer), tcp: Tcp, slot: u32) -> u32 {
        let transit = N::way(&self.configs[0], link, &self.messages[slot]);
        self.core.recovery((link, transit), tcp, &mut || {
            let sample = self.messages[slot].clone();
            self.messages.insert(|| sample)
        })
    }

    fn held(&self, tie: u64, slot: u32) -> Held {
        let message = &self.messages[slot];
        Held { tie, slot, bytes: N::bytes(message), kind: N::kind(message) }
    }
}
