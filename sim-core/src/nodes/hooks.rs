//! The engine's hooks into a node, beyond what a protocol's author needs.

use super::{Connections, Node, Tcp, Transit, UserNodes};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// The value of `Node::HOOKS`. A node names the hooks that it has, and takes the others from [`NodeHooks::NONE`].
#[expect(clippy::type_complexity, reason = "a hook is plainest with its signature in place")]
pub struct NodeHooks<N: Node> {
    /// The connections between the nodes, from which `Node::CONNECTED` and `Node::CONNECTIONS` take their defaults.
    pub transport: Connections,
    /// Returns the connections of a run. Only a node that embeds the protocols which its configuration selects has this.
    pub connections: fn(&N::Config) -> Connections,
    /// Whether a node's message to itself takes a link's latency. No fault affects it.
    pub delays_loopback: bool,
    /// Returns the way of a message on a link. The engine asks only if [`Connections::keeps_order`] is set, or if a client
    /// of a user node states a zone. The configuration is that of any node.
    pub transit: fn(&N::Config, (Peer, Peer), &N::Message) -> Transit,
    /// Returns the connection that retransmits a message on a link. The engine asks only while packets are lost. Later
    /// messages wait behind a lost one only if [`Connections::keeps_order`] is set.
    pub tcp: fn(&N::Config, (Peer, Peer), &N::Message) -> Option<Tcp>,
    /// Returns false if this node has aborted the connection of a message that it sent, which ends the retransmissions.
    pub keeps_connection: fn(&N, &N::Message) -> bool,
    /// Called when TCP gives up the connection of a message that this node sent to a peer. Returns a timer, which fires
    /// at once.
    pub on_connection_lost: fn(&mut N, Peer, &N::Message) -> Option<N::Timer>,

    /// Returns the number of nodes at the end of the cluster that stand for managed services. No fault targets them, no
    /// partition cuts them off, and no client contacts them.
    pub managed_nodes: fn(&N::Config) -> u32,
    /// Returns the number of nodes at the end of the cluster that no fault crashes or restarts.
    pub lasting_nodes: fn(&N::Config) -> u32,
    /// Returns the nodes that run on the clients' machines.
    pub user_nodes: fn(&N::Config) -> UserNodes,
    /// Tells a model with user nodes the zone that each client states. Called before the run, if any client does.
    pub locate_clients: fn(&N::Config, &[Option<&str>]),

    /// Returns true if the nodes need `on_silence`.
    pub watches_machines: fn(&N::Config) -> bool,
    /// Replaces the heartbeats to a cluster manager that is outside all nodes. Called when a fault begins or ends, with
    /// this node, its clock and two sorted lists. The machines of the first are silent: without power, paused or cut off.
    /// The nodes of the second handle no events. Returns a timer to set. The call is not an event.
    pub on_silence: fn(&mut N, Peer, Time, &[Peer], &[Peer]) -> Option<(N::Timer, SimDuration)>,
    /// Whether the node has a machine of its own, and so applies the faults of its files and processes.
    pub has_machine: bool,
    /// Called when `Context::delegated_faults` has changed. Returns a timer, which fires at once.
    pub on_delegated_fault: fn(&mut N) -> Option<N::Timer>,

    /// Returns the samples that the node has not recorded yet, because their reporting interval is still open. Called with
    /// the node's clock when its process ends, and with `true` when the run ends. The call is not an event.
    pub last_samples: fn(&mut N, Time, bool) -> Option<LastSamples>,

    /// Estimates the bytes of the node's queues, for the memory limit. It must not depend on the allocator.
    pub heap_bytes: fn(&N) -> usize,
}

/// The result of [`NodeHooks::last_samples`].
pub struct LastSamples {
    /// The time until their interval ends. The samples get the time of that end, or of the run's end if it is earlier.
    pub due_in: SimDuration,
    /// The name and the value of each sample.
    pub values: Vec<(&'static str, i64)>,
}

impl<N: Node> NodeHooks<N> {
    /// A node that sends datagrams, and has no hook.
    pub const NONE: NodeHooks<N> = NodeHooks {
        transport: Connections::NONE,
        connections: |_| Connections {
            drops_duplicates: N::CONNECTED,
            reports_resets: N::CONNECTIONS,
            ..Connections::NONE
        },
        delays_loopback: false,
        transit: |_, _, _| Transit::default(),
        tcp: |_, _, _| None,
        keeps_connection: |_, _| true,
        on_connection_lost: |_, _, _| None,
        managed_nodes: |_| 0,
        lasting_nodes: |_| 0,
        user_nodes: |_| UserNodes::default(),
        locate_clients: |_, _| {},
        watches_machines: |_| false,
        on_silence: |_, _, _, _, _| None,
        has_machine: false,
        on_delegated_fault: |_| None,
        last_samples: |_, _, _| None,
        heap_bytes: |_| 0,
    };

    /// Returns the hooks of a node that only declares its connections.
    #[must_use]
    pub const fn over(transport: Connections) -> NodeHooks<N> {
        NodeHooks { transport, ..NodeHooks::NONE }
    }
}
