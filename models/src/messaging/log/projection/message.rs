//! Messages between applications and the nodes of a projection.

use std::fmt;

use sim_core::{Key, Value};

#[derive(Clone, PartialEq, Hash)]
pub enum ProjectionMessage {
    /// An application asks for the state of a key.
    Query {
        /// Query ID.
        number: u64,
        /// Key to read.
        key: Option<Key>,
        /// The partition that contains the key's events.
        partition: u32,
        /// Offset up to which the node must have applied the partition.
        at_least: u64,
    },
    /// A projection node's reply to `Query`.
    Answer {
        /// Query ID.
        number: u64,
        /// The key's state, and the offset up to which the node has applied the partition. `None` if the node is down
        /// or still replaying events.
        state: Option<(Value, u64)>,
    },
}

impl ProjectionMessage {
    /// Returns the name of the message kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            ProjectionMessage::Query { .. } => "query",
            ProjectionMessage::Answer { .. } => "answer",
        }
    }

    /// Returns the reply that models a refused connection when the receiver's process is down.
    pub(in crate::messaging::log) fn refusal(&self) -> Option<ProjectionMessage> {
        let ProjectionMessage::Query { number, .. } = self else { return None };
        Some(ProjectionMessage::Answer { number: *number, state: None })
    }
}

impl fmt::Debug for ProjectionMessage {
    /// Formats the message on one line: `query #7 x3 from offset 25`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ProjectionMessage::Query { number, key, at_least, .. } => {
                write!(f, "query #{number}")?;
                key.map_or(Ok(()), |key| write!(f, " x{key}"))?;
                if *at_least > 0 { write!(f, " from offset {at_least}") } else { Ok(()) }
            }
            ProjectionMessage::Answer { number, state } => match state {
                Some((value, offset)) => write!(f, "answer #{number}: {value} at offset {offset}"),
                None => write!(f, "answer #{number}: not ready"),
            },
        }
    }
}
