//! Client requests and the replies that nodes send.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use crate::nodes::consistency_level::ConsistencyLevel;
use crate::records::history::{Answer, Reason};
use crate::types::peer::Peer;
use crate::types::time::Time;
use crate::types::value::{Operation, Value};

/// Identifies one attempt of one client operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId {
    /// The client that sent the request. The reply goes to this client.
    pub client: Peer,
    /// The client process that issued the operation. A process runs one operation at a time, so this number also serves
    /// as a session id.
    pub process: u32,
    /// The operation's sequence number within its process, from 1. The same for all attempts of the operation.
    pub serial: u32,
    /// Number of the attempt, from 1.
    pub attempt: u32,
}

/// A client request, as a node receives it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The id to pass to `Context::reply`.
    pub id: RequestId,
    /// The requested operation.
    pub operation: Operation,
    /// The consistency level, if the client sets one.
    pub level: Option<ConsistencyLevel>,
    /// The token from this session's latest reply for the same key. It plays the role of the version context in the
    /// Dynamo paper (§4.4).
    pub token: Option<Token>,
    /// Time after which the client no longer needs a reply. `None` unless the client's policies propagate deadlines. A
    /// node's CPU skips expired requests. In transit, the deadline is in true simulated time; the handler receives it
    /// as a reading of the node's monotonic clock.
    pub deadline: Option<Time>,
}

/// Opaque bytes that a node attaches to a reply. The client sends them back with the same session's next request for
/// that key, or for any key with [`Node::ONE_TOKEN`](crate::Node::ONE_TOKEN).
pub type Token = Arc<[u8]>;

impl Hash for Request {
    /// Skips absent fields, so that adding an optional field does not change existing fingerprints.
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.id.hash(state);
        self.operation.hash(state);
        if let Some(level) = &self.level {
            level.hash(state);
        }
        if let Some(token) = &self.token {
            token.hash(state);
        }
        if let Some(deadline) = &self.deadline {
            deadline.hash(state);
        }
    }
}

/// A node's reply to a client request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reply {
    /// The operation succeeded with this result.
    Done(Answer),
    /// This attempt had no effect and never will. The client should try another node: the given one, if there is one.
    Redirect(Option<Peer>),
    /// This attempt had no effect and never will, because the node is overloaded, shutting down or does not support the
    /// call.
    Rejected,
    /// This attempt definitely failed and must not be retried, as with an aborted transaction. The operation's outcome is
    /// still unknown if another attempt may have taken effect.
    Failed(Reason),
    /// The operation succeeded. The session must send the token with its next request for this key.
    Told(Answer, Token),
    /// The process crashed and the connection was reset. The attempt may or may not have taken effect.
    Reset,
}

impl Reply {
    /// Returns a successful reply with a value.
    #[must_use]
    pub fn value(value: Value) -> Reply {
        Reply::Done(Answer::Value(value))
    }
    /// Returns a successful reply without a value.
    #[must_use]
    pub fn done() -> Reply {
        Reply::value(Value::Nil)
    }
}
