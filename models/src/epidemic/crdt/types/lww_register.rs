//! The last-writer-wins register (INRIA RR-7506, §3.2.1). The latest wall-clock time wins, and the highest replica ID
//! breaks ties. Clock skew can lose writes.

use sim_core::{Call, Peer, Value};

use crate::epidemic::crdt::codec::stored;
use crate::epidemic::crdt::lattice::{Author, Lattice, Replicated};

/// The timestamp of a write, with the replica as a tie-breaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stamp {
    /// Wall-clock time in nanoseconds.
    pub at: u64,
    /// The replica that made the write.
    pub node: Peer,
}

stored!(Stamp { at, node });

/// A last-writer-wins register. Supports `Write`, `Delete` and `Read`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LwwRegister {
    written: Option<(Stamp, Value)>,
}

stored!(LwwRegister { written });

impl Lattice for LwwRegister {
    fn join(&mut self, other: &LwwRegister) -> bool {
        // If two writes have the same timestamp and replica, the greater value wins. Any rule works if all replicas use
        // it.
        let newer = other.written > self.written;
        if newer {
            self.written.clone_from(&other.written);
        }
        newer
    }
}

impl Replicated for LwwRegister {
    fn delta(&self, call: &Call, author: Author) -> Option<LwwRegister> {
        let value = match call {
            Call::Write(value) => value.clone(),
            Call::Delete => Value::Nil,
            _ => return None,
        };
        Some(LwwRegister { written: Some((Stamp { at: author.wall, node: author.node }, value)) })
    }

    fn value(&self) -> Value {
        self.written.as_ref().map_or(Value::Nil, |(_, value)| value.clone())
    }
}
