//! The client writes that survive in a system's log, used to detect lost writes.

use std::collections::BTreeSet;

use sim_core::{Key, Time, Value};

/// Identifies a client's write: (process, serial number within the process).
pub type WriteId = (u32, u32);

/// An acknowledged write.
#[derive(Clone, Debug)]
pub struct Acknowledged {
    pub write: WriteId,
    /// The key that was written, if the operation has one.
    pub key: Option<Key>,
    pub value: Value,
    /// Time at which the client invoked the write.
    pub asked: Time,
    /// Time at which the write was acknowledged.
    pub at: Time,
}

/// The writes that a system still has, overwritten ones included.
#[derive(Clone, Debug, Default)]
pub struct SurvivingWrites {
    /// The writes found in the system's log.
    pub writes: BTreeSet<WriteId>,
    /// The acknowledged writes, or `None` to take them from the client history.
    pub acknowledged: Option<Vec<Acknowledged>>,
}
