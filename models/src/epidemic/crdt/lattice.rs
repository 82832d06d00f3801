//! The traits that every CRDT implements: a join semilattice whose updates are deltas of the same type (Shapiro,
//! Preguiça, Baquero & Zawirski, "Conflict-free Replicated Data Types", SSS'11; Almeida, Shoker & Baquero, "Delta State
//! Replicated Data Types", JPDC 2018, §3).
//!
//! An update does not mutate the state. It returns a delta, which every replica, including the origin, joins into its
//! state.

use sim_core::{Call, Peer, Value};

use super::codec::Codec;

/// A join semilattice; `Default` is its least element.
pub trait Lattice: Clone + Default + PartialEq {
    /// Replaces `self` with the least upper bound of `self` and `other`. Returns whether `self` changed.
    fn join(&mut self, other: &Self) -> bool;
}

/// The origin and time of an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Author {
    /// The replica that makes the update.
    pub node: Peer,
    /// The replica's wall-clock time in nanoseconds.
    pub wall: u64,
}

/// A replicated type: a lattice with updates and a value.
pub trait Replicated: Lattice + Codec {
    /// Returns the delta that applies `call`, or `None` if this type does not support the call.
    fn delta(&self, call: &Call, author: Author) -> Option<Self>;
    /// Returns the value that a read sees.
    fn value(&self) -> Value;
}
