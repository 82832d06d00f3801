//! Plumtree's tree optimisation, which replaces long paths with shorter ones (Leitão, Pereira & Rodrigues, SRDS'07,
//! §3.8).
//!
//! The first broadcast determines the tree's paths, and repairs lengthen them. If an announcement with a lower hop
//! count arrives before the payload, the node switches to the announcer's link. Not modelled: announcements that arrive
//! after the payload, since they took a slower path.

use sim_core::Peer;

use super::message::{Hops, Message};
use super::node::PlumtreeNode;
use super::transport::Transport;

impl PlumtreeNode {
    /// Replaces the link that delivered a payload with the link of an earlier announcement, if that saves at least
    /// `threshold` hops (§3.8).
    pub(super) fn optimize_path(
        &mut self,
        from: u32,
        hops: u16,
        announced: &[(u32, Hops)],
        ctx: &mut impl Transport,
    ) {
        let Some(threshold) = self.shared.settings.tree.threshold else { return };
        let offered = announced.iter().filter_map(|(by, offered)| offered.0.map(|offered| (offered, *by)));
        let Some((shortest, by)) = offered.min() else { return };
        if shortest.saturating_add(threshold) > hops || by == from {
            return;
        }
        // Either peer may have left the active view while its message was in flight.
        let known = &self.views().active;
        if !known.contains(&by) || !known.contains(&from) {
            return;
        }
        ctx.mark("path shortened");
        self.lazy.remove(&by);
        ctx.send(Peer::node(by), Message::Link);
        self.lazy.insert(from);
        ctx.send(Peer::node(from), Message::Prune);
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Peer, Rng, SimDuration, Time};

    use crate::epidemic::gossip::plumtree::config::Tree;
    use crate::epidemic::gossip::plumtree::message::{Hops, Message, Timer};
    use crate::epidemic::gossip::plumtree::node::PlumtreeNode;
    use crate::epidemic::gossip::plumtree::transport::Transport;

    /// A mock transport that records the messages node 0 sends.
    struct Desk {
        rng: Rng,
        sent: Vec<(u32, Message)>,
    }

    impl Transport for Desk {
        fn me(&self) -> Peer {
            Peer::node(0)
        }
        fn now(&self) -> Time {
            Time::ZERO
        }
        fn rng(&mut self) -> &mut Rng {
            &mut self.rng
        }
        fn send(&mut self, to: Peer, message: Message) {
            self.sent.push((to.raw(), message));
        }
        fn arm(&mut self, _: Timer, _: SimDuration) {}
        fn disarm(&mut self, _: Timer) {}
        fn mark(&mut self, _: &'static str) {}
        fn measure(&mut self, _: &'static str, _: i64) {}
    }

    /// Sends node 0 the announcements in `announced` (sender, hops), then the payload from node 9. Checks which peers
    /// node 0 grafts and prunes.
    fn check(threshold: &str, announced: &[(u32, u16)], hops: u16, expected: &[(u32, &str)]) {
        let tree: Tree = ron::from_str(&format!(
            "(active: 9, passive: 9, walk_active: 3, walk_passive: 2, shuffle: \"1s\", shuffled: (1, 1), \
             join_gap: \"0s\", keepalive: \"1s\", detector: Timeout(\"3s\"), missing: \"1s\", refetch: \"1s\", \
             threshold: {threshold})"
        ))
        .expect("a tree");
        let mut desk = Desk { rng: Rng::from_key(1), sent: Vec::new() };
        let mut node = PlumtreeNode::start(&tree.shared(), &mut desk);
        for peer in 1..=9 {
            node.receive(Peer::node(peer), Message::Accept, &mut desk);
        }
        for (from, hops) in announced {
            node.receive(Peer::node(*from), Message::IHave(7, Hops(Some(*hops))), &mut desk);
        }
        node.receive(Peer::node(9), Message::Payload(7, hops, 0), &mut desk);
        let changes = desk.sent.iter().filter_map(|(to, message)| match message {
            Message::Link => Some((*to, "link")),
            Message::Prune => Some((*to, "prune")),
            _ => None,
        });
        assert_eq!(changes.collect::<Vec<_>>(), expected, "{threshold} {announced:?} {hops}");
    }

    #[test]
    fn a_link_is_exchanged_for_one_that_is_shorter_by_the_threshold() {
        let exchanged = |by| [(by, "link"), (9, "prune")];
        check("Some(2)", &[(3, 4)], 6, &exchanged(3));
        check("Some(2)", &[(3, 4)], 5, &[]);
        check("Some(1)", &[(3, 4)], 5, &exchanged(3));
        check("Some(2)", &[(3, 4), (5, 2), (4, 3)], 6, &exchanged(5));
        check("Some(2)", &[], 6, &[]);
        check("Some(2)", &[(3, 8)], 6, &[]);
        check("None", &[(3, 1)], 60, &[]);
    }

    #[test]
    fn a_new_link_gets_payloads_and_the_old_one_announcements() {
        let text = "(active: 9, passive: 9, walk_active: 3, walk_passive: 2, shuffle: \"1s\", shuffled: (1, 1), \
                    join_gap: \"0s\", keepalive: \"1s\", detector: Timeout(\"3s\"), missing: \"1s\", refetch: \"1s\", \
                    threshold: Some(2))";
        let tree: Tree = ron::from_str(text).expect("a tree");
        let mut desk = Desk { rng: Rng::from_key(1), sent: Vec::new() };
        let mut node = PlumtreeNode::start(&tree.shared(), &mut desk);
        for peer in [3, 9] {
            node.receive(Peer::node(peer), Message::Accept, &mut desk);
        }
        node.receive(Peer::node(3), Message::Prune, &mut desk);
        node.receive(Peer::node(3), Message::IHave(7, Hops(Some(1))), &mut desk);
        node.receive(Peer::node(9), Message::Payload(7, 6, 0), &mut desk);
        desk.sent.clear();
        node.broadcast(&mut desk);
        let to = |peer: u32| desk.sent.iter().find(|(to, _)| *to == peer).map(|(_, message)| message.kind());
        assert_eq!((to(3), to(9)), (Some("payload"), Some("ihave")));
        // After node 9 sends `Link`, it receives full payloads again.
        node.receive(Peer::node(9), Message::Link, &mut desk);
        desk.sent.clear();
        node.broadcast(&mut desk);
        assert!(desk.sent.iter().all(|(_, message)| message.kind() == "payload"));
        assert!(ron::from_str::<Tree>(&text.replace("refetch", "refetched")).is_err());
    }
}
