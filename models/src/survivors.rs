//! Which writes of clients a system still has, where the log that it goes on with tells.

use sim_core::sorted::SortedSet;
use sim_core::time::Time;
use sim_core::value::{Key, Value};

/// A client's write: its process, and its number within the process.
pub type WriteId = (u32, u32);

/// An acknowledged write.
#[derive(Clone, Debug)]
pub struct Acknowledged {
    /// Its name.
    pub write: WriteId,
    /// The object.
    pub key: Option<Key>,
    /// What was written.
    pub value: Value,
    /// When it was asked for.
    pub asked: Time,
    /// When it was acknowledged.
    pub at: Time,
}

/// The writes that a system still has, overwritten ones included.
#[derive(Clone, Debug, Default)]
pub struct Survivors {
    /// Those in its log.
    pub writes: SortedSet<WriteId>,
    /// What was acknowledged; `None` if the clients' history tells.
    pub acknowledged: Option<Vec<Acknowledged>>,
}
