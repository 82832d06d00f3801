//! Client-side routing: picks the node for each request according to [`Routing`].

use std::ops::Range;

use crate::clients::Routing;
use crate::clients::operation::Op;
use crate::env::random::Rng;
use crate::types::peer::Peer;

/// Routing state of one client.
pub(crate) struct Router {
    routing: Routing,
    nodes: u32,
    /// See [`crate::Node::first_contact`].
    first_contact: u32,
    /// The current node of a sticky or pinned client. With `RoundRobin`, the node used last.
    target: Peer,
    /// The current node for reads. Used only by `StickyLocal`.
    reads_from: Peer,
}

/// The two random numbers for one routing decision, computed on demand. Both are reserved even if unused, so changing
/// the routing mode does not change later draws.
pub(crate) struct RouteDraws(Rng);

impl RouteDraws {
    #[inline(always)]
    pub(crate) fn reserve(rng: &mut Rng) -> RouteDraws {
        let draws = RouteDraws(rng.clone());
        rng.skip(2);
        draws
    }

    /// Draws one of `nodes` nodes.
    fn any(mut self, nodes: u32) -> u32 {
        self.0.below(u64::from(nodes)) as u32
    }

    /// Draws one of `nodes` − 1 nodes.
    fn other(mut self, nodes: u32) -> u32 {
        self.0.skip(1);
        self.0.below(u64::from(nodes) - 1) as u32
    }
}

impl Router {
    /// Creates the router for the client with index `client`. `contacts` ends with the cluster's last node.
    pub(crate) fn new(routing: Routing, client: u32, contacts: &Range<u32>, rng: &mut Rng) -> Router {
        let (first_contact, nodes) = (contacts.start.min(contacts.end.saturating_sub(1)), contacts.end);
        let target = Peer::node(match routing {
            Routing::Local | Routing::StickyLocal => client % nodes,
            Routing::LocalFrom(first) => first + client % (nodes - first),
            Routing::Node(node) | Routing::StickyFrom(node) => node,
            Routing::RoundRobin => (client + nodes - 1) % nodes,
            Routing::Sticky | Routing::Random => {
                first_contact + rng.below(u64::from(nodes - first_contact)) as u32
            }
        });
        Router { routing, nodes, first_contact, target, reads_from: target }
    }

    /// Picks the node for the next attempt. A sticky client's retry leaves the node that failed.
    #[inline(always)]
    pub(crate) fn route(&mut self, op: &Op, draws: RouteDraws) -> Peer {
        match self.routing {
            Routing::Local | Routing::LocalFrom(_) | Routing::Node(_) => self.target,
            Routing::Random => Peer::node(draws.any(self.nodes)),
            Routing::RoundRobin => {
                self.target = self.next_node(self.target);
                self.target
            }
            Routing::Sticky | Routing::StickyLocal | Routing::StickyFrom(_) => {
                if op.attempt > 0 {
                    *self.target(op) = self.alternative(op, draws);
                }
                *self.target(op)
            }
        }
    }

    /// Picks the node for a hedged copy, preferring a node that has not received the request. A sticky client keeps its
    /// current node, because no attempt has failed.
    pub(crate) fn route_copy(&mut self, op: &Op, draws: RouteDraws) -> Peer {
        match self.routing {
            Routing::Local | Routing::LocalFrom(_) | Routing::Node(_) => self.target,
            Routing::Random | Routing::RoundRobin => {
                let chosen = self.route(op, draws);
                self.untried(op, chosen)
            }
            Routing::Sticky | Routing::StickyLocal | Routing::StickyFrom(_) => {
                let chosen = self.alternative(op, draws);
                self.untried(op, chosen)
            }
        }
    }

    /// Switches a sticky client to another node if the operation that it has just abandoned was sent to its current
    /// node.
    pub(crate) fn fail_over(&mut self, op: &Op, draws: RouteDraws) {
        if self.is_sticky() {
            let chosen = self.alternative(op, draws);
            *self.target(op) = self.untried(op, chosen);
        }
    }

    /// Moves a sticky client to the node that replied, or that a redirect named.
    #[inline]
    pub(crate) fn follow(&mut self, op: &Op, node: Peer) {
        if self.is_sticky() && node.index() < self.nodes as usize {
            *self.target(op) = node;
        }
    }

    /// Returns true if the client follows redirects. Clients pinned to one node do not.
    #[inline]
    pub(crate) fn follows_redirects(&self) -> bool {
        !matches!(self.routing, Routing::Local | Routing::LocalFrom(_) | Routing::Node(_))
    }

    #[inline]
    fn is_sticky(&self) -> bool {
        matches!(self.routing, Routing::Sticky | Routing::StickyLocal | Routing::StickyFrom(_))
    }

    #[inline(always)]
    fn target(&mut self, op: &Op) -> &mut Peer {
        let is_local = self.routing == Routing::StickyLocal && op.is_read_only;
        if is_local { &mut self.reads_from } else { &mut self.target }
    }

    /// Returns a sticky client's current node, or another random node if the latest attempt already went there.
    fn alternative(&mut self, op: &Op, draws: RouteDraws) -> Peer {
        let current = *self.target(op);
        if op.went_to(current) { self.random_other(op, draws) } else { current }
    }

    /// Returns a random contact other than a sticky client's current node, unless that is the only contact.
    fn random_other(&mut self, op: &Op, draws: RouteDraws) -> Peer {
        let current = *self.target(op);
        let contacts = self.nodes - self.first_contact;
        if (current.index() as u32) < self.first_contact {
            return Peer::node(self.first_contact + draws.any(contacts));
        }
        if contacts == 1 {
            return current;
        }
        let other = self.first_contact + draws.other(contacts);
        Peer::node(other + u32::from(other >= current.index() as u32))
    }

    /// Returns the first node, going round from `start`, that has received neither the latest attempt nor a hedged copy
    /// of it. If every node has, returns `start`, or the next node if `start` was the latest destination.
    fn untried(&self, op: &Op, start: Peer) -> Peer {
        let round = std::iter::successors(Some(start), |node| Some(self.next_node(*node)));
        let fallback = if start == op.target { self.next_node(start) } else { start };
        round.take(self.nodes as usize).find(|node| !op.went_to(*node)).unwrap_or(fallback)
    }

    #[inline]
    fn next_node(&self, node: Peer) -> Peer {
        Peer::node((node.index() as u32 + 1) % self.nodes)
    }
}
