//! The released `NodeInput`. It has no variants for a stop and a disconnect, and holds them as a `Slower` whose pause
//! would be longer than 584 years.

use crate::engine::nodes::dispatch as living;
use crate::engine::nodes::dispatch::EngineNode;
use crate::env::disk::{SyncId, SyncResult};
use crate::nodes::Request;
use crate::types::peer::Peer;
use crate::types::time::SimDuration;

/// An input to a node, which the engine dispatches to the matching handler.
#[derive(Debug)]
pub enum NodeInput<N: EngineNode> {
    Boot,
    /// A message from a node arrives.
    Message {
        /// The sender.
        from: Peer,
        /// The message's content.
        message: N::Message,
    },
    /// A timer fires.
    Timer(N::Timer),
    /// A client request arrives.
    Request(Request),
    /// A disk sync completes.
    Synced(SyncId, SyncResult),
    /// A CPU slowdown has ended.
    Faster,
    /// A CPU slowdown has begun, or the node resumes after a pause. Also stands for a [`NodeInput::signal`].
    Slower {
        /// Length of the pause. Zero for a slowdown.
        stood: SimDuration,
    },
}

/// The high bits of an encoded signal. The low bits are a peer.
const SIGNAL: u64 = u64::MAX << 32;

/// An input that a node gets from its operating system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Signal {
    /// A planned stop begins. See [`Node::on_stop`](crate::Node::on_stop).
    Stop,
    /// The connection to this node was reset. See [`Node::on_disconnect`](crate::Node::on_disconnect).
    Disconnect(Peer),
}

impl<N: EngineNode> From<Signal> for NodeInput<N> {
    fn from(signal: Signal) -> NodeInput<N> {
        let peer = match signal {
            Signal::Stop => Peer::ENGINE,
            Signal::Disconnect(peer) => peer,
        };
        NodeInput::Slower { stood: SimDuration(SIGNAL | u64::from(peer.raw())) }
    }
}

impl<N: EngineNode> NodeInput<N> {
    /// Returns the signal that this input is, if any. Call it before you treat an input as `Slower`.
    #[must_use]
    #[inline]
    pub fn signal(&self) -> Option<Signal> {
        match self {
            NodeInput::Slower { stood } if stood.0 >= SIGNAL => Some(match Peer::from_raw(stood.0 as u32) {
                Peer::ENGINE => Signal::Stop,
                peer => Signal::Disconnect(peer),
            }),
            _ => None,
        }
    }
}

/// Converts the variants that both types have.
macro_rules! convert {
    ($input:expr, $from:ident => $to:ident $(, $other:pat => $result:expr)*) => {
        match $input {
            $from::Boot => $to::Boot,
            $from::Message { from, message } => $to::Message { from: Clone::clone(from), message: Clone::clone(message) },
            $from::Timer(timer) => $to::Timer(Clone::clone(timer)),
            $from::Request(request) => $to::Request(Clone::clone(request)),
            $from::Synced(sync, result) => $to::Synced(Clone::clone(sync), Clone::clone(result)),
            $from::Faster => $to::Faster,
            $from::Slower { stood } => $to::Slower { stood: Clone::clone(stood) },
            $($other => $result,)*
        }
    };
}

type Living<N> = living::NodeInput<N>;

impl<N: EngineNode> From<Living<N>> for NodeInput<N> {
    fn from(input: Living<N>) -> NodeInput<N> {
        NodeInput::freeze(&input)
    }
}

impl<N: EngineNode> From<NodeInput<N>> for Living<N> {
    fn from(input: NodeInput<N>) -> Living<N> {
        input.thaw()
    }
}

impl<N: EngineNode> NodeInput<N> {
    #[inline]
    pub(super) fn freeze(input: &Living<N>) -> NodeInput<N> {
        convert!(
            input, Living => NodeInput,
            Living::Stop => Signal::Stop.into(),
            Living::Disconnect(peer) => Signal::Disconnect(*peer).into()
        )
    }

    pub(super) fn thaw(&self) -> Living<N> {
        match self.signal() {
            Some(Signal::Stop) => Living::Stop,
            Some(Signal::Disconnect(peer)) => Living::Disconnect(peer),
            None => convert!(self, NodeInput => Living),
        }
    }
}
