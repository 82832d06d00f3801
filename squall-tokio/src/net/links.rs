//! The links that a test's own code has cut or holds. A scenario's faults act in the engine instead.

use std::collections::BTreeSet;

use sim_core::Peer;
use transport::Packet;

use super::directory::Directory;

/// A sender and a receiver.
pub(crate) type Link = (Peer, Peer);

#[derive(Default)]
pub(crate) struct Links {
    pub(crate) cut: BTreeSet<Link>,
    pub(crate) held: BTreeSet<Link>,
    /// The packets that have reached the end of a held link, in order.
    waiting: Vec<Packet>,
    released: Vec<Packet>,
}

impl Links {
    pub(crate) fn drop_blocked(&self, sent: &mut Vec<Packet>, directory: &Directory) {
        sent.retain(|packet| !self.cut.contains(&link_of(packet, directory)));
    }

    /// Returns whether an arriving packet reaches its node now.
    pub(crate) fn admits(&mut self, packet: &Packet, directory: &Directory) -> bool {
        let [is_cut, is_held] =
            [&self.cut, &self.held].map(|links| links.contains(&link_of(packet, directory)));
        self.waiting.extend((is_held && !is_cut).then(|| packet.clone()));
        !is_cut && !is_held
    }

    /// Returns whether the link was held.
    pub(crate) fn release(&mut self, link: Link, directory: &Directory) -> bool {
        self.released.extend(self.waiting.extract_if(.., |packet| link_of(packet, directory) == link));
        self.held.remove(&link)
    }

    pub(crate) fn take_released(&mut self, to: Peer, directory: &Directory) -> Vec<Packet> {
        self.released.extract_if(.., |packet| link_of(packet, directory).1 == to).collect()
    }
}

fn link_of(packet: &Packet, directory: &Directory) -> Link {
    (directory.node_at(*packet.from().ip()), directory.node_at(*packet.to().ip()))
}
