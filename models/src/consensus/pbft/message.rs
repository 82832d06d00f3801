//! Messages and timers of PBFT. All messages are assumed to be signed, but signatures are not included in message
//! sizes.

use std::fmt;
use std::sync::Arc;

use sim_core::env::fingerprint::content_hash;
use sim_core::{Answer, PayloadItem, Peer};

use crate::kit::Command;

/// A view number. Each view has one primary (§4).
pub type View = u64;

/// A request's position in the execution order, starting at 1.
pub type Sequence = u64;

/// A client's request.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Request {
    /// The client library that signed the request and receives the replies.
    pub client: Peer,
    /// The operation to execute, with its client process and serial number.
    pub command: Command,
}

/// What a sequence number is assigned to: a request, or `None` for the null request with which a new primary fills a
/// gap (§4.4).
pub type Value = Option<Arc<Request>>;

/// A primary's assignment of a value to a sequence number.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Proposal {
    /// View of the primary.
    pub view: View,
    /// The proposed request.
    pub value: Value,
    /// Digest of `value`.
    pub digest: u64,
}

impl Proposal {
    /// Creates a proposal and computes its digest.
    #[must_use]
    pub fn new(view: View, value: Value) -> Proposal {
        Proposal { view, digest: content_hash(&value), value }
    }
}

/// A replica's vote to move to a new view, with its checkpoint and prepared proposals (§4.4).
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct ViewChange {
    /// The view to move to.
    pub view: View,
    /// Sender of the vote.
    pub replica: Peer,
    /// Sequence number of the sender's last stable checkpoint.
    pub stable: Sequence,
    /// The sender's latest prepared proposal for each sequence number after `stable`. In the paper, each is proved by
    /// the prepare messages of 2f backups.
    pub prepared: Vec<(Sequence, Proposal)>,
}

/// The new primary's announcement that a view has started (§4.4).
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct NewView {
    pub view: View,
    /// The view-change votes of 2f + 1 replicas. They determine the values that the new primary proposes again.
    pub changes: Vec<Arc<ViewChange>>,
}

/// Messages of PBFT.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// A client library sends a request, or a backup relays it to the primary.
    Submit(Arc<Request>),
    /// Phase 1: the primary assigns a sequence number.
    PrePrepare {
        /// View of the primary.
        view: View,
        /// The assigned sequence number.
        sequence: Sequence,
        /// The request that receives this sequence number.
        value: Value,
    },
    /// Phase 2: a backup has accepted the assignment.
    Prepare {
        /// View of the primary.
        view: View,
        /// Sequence number of the proposal.
        sequence: Sequence,
        /// Digest of the value.
        digest: u64,
    },
    /// Phase 3: the sender has seen 2f backups accept the proposal.
    Commit {
        /// View of the primary.
        view: View,
        /// Sequence number of the proposal.
        sequence: Sequence,
        /// Digest of the value.
        digest: u64,
    },
    /// A replica's reply to a client's request.
    Result {
        /// View of the replica.
        view: View,
        /// The client's logical process.
        process: u32,
        /// Serial number of the operation within `process`.
        serial: u32,
        /// The result of the operation.
        answer: Answer,
    },
    /// Announces the digest of a replica's state at a checkpoint (§4.3).
    Checkpoint {
        /// Sequence number of the last request in the checkpoint.
        sequence: Sequence,
        /// Digest of the state.
        digest: u64,
    },
    /// A replica votes for the next view.
    ViewChange(Arc<ViewChange>),
    /// The new primary starts the next view.
    NewView(Arc<NewView>),
    /// A stalled replica reports its progress, so that others resend what it lacks.
    Status {
        /// The sender's view.
        view: View,
        /// Whether the sender is still waiting for that view to start.
        is_changing: bool,
        /// Sequence number of the sender's last stable checkpoint.
        stable: Sequence,
        /// Sequence number of the sender's last executed request.
        executed: Sequence,
    },
    /// Committed values for a lagging replica. Each value is assumed to come with its proof, the commit messages of 2f +
    /// 1 replicas.
    Learn {
        /// Sequence number of the first value.
        first: Sequence,
        /// Values for consecutive sequence numbers.
        values: Vec<Value>,
    },
    /// A state transfer at a stable checkpoint. The state is assumed to come with its proof, the checkpoint messages of
    /// 2f + 1 replicas.
    State {
        /// Sequence number of the last request in the state.
        sequence: Sequence,
        /// The serialised state machine.
        state: Arc<Vec<u8>>,
    },
}

/// Timers of PBFT.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A replica has waited too long for a request, or for the next view.
    Suspect,
    /// A replica checks whether it has stalled.
    Look,
    /// The request of this client process has timed out, so the library resends it to all replicas.
    Unanswered(u32),
}

fn size(value: &Value) -> u32 {
    if value.is_some() { 48 } else { 16 }
}

impl ViewChange {
    fn bytes(&self) -> u32 {
        32 + self.prepared.iter().map(|(_, proposal)| 24 + size(&proposal.value)).sum::<u32>()
    }
}

impl Message {
    /// Names of all message kinds.
    pub(super) const KINDS: &'static [&'static str] = &[
        "submit",
        "pre-prepare",
        "prepare",
        "commit",
        "result",
        "checkpoint",
        "view-change",
        "new-view",
        "status",
        "learn",
        "state",
    ];

    /// Returns the name of the message kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Submit(_) => "submit",
            Message::PrePrepare { .. } => "pre-prepare",
            Message::Prepare { .. } => "prepare",
            Message::Commit { .. } => "commit",
            Message::Result { .. } => "result",
            Message::Checkpoint { .. } => "checkpoint",
            Message::ViewChange(_) => "view-change",
            Message::NewView(_) => "new-view",
            Message::Status { .. } => "status",
            Message::Learn { .. } => "learn",
            Message::State { .. } => "state",
        }
    }

    /// Passes each client value in this message to the callback.
    pub fn carries(&self, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        match self {
            Message::Submit(request) => request.command.carries(visit),
            Message::PrePrepare { value, .. } => {
                value.iter().for_each(|request| request.command.carries(visit));
            }
            Message::Learn { values, .. } => {
                values.iter().flatten().for_each(|request| request.command.carries(visit));
            }
            Message::Result { answer: Answer::Value(value), .. } => visit(PayloadItem::Value(value)),
            _ => {}
        }
    }

    /// Returns the message's size on the wire, in bytes.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        32 + match self {
            Message::Submit(_) => 48,
            Message::PrePrepare { value, .. } => size(value),
            Message::ViewChange(change) => change.bytes(),
            Message::NewView(new) => new.changes.iter().map(|change| change.bytes()).sum(),
            Message::Learn { values, .. } => values.iter().map(size).sum(),
            Message::State { state, .. } => state.len() as u32,
            _ => 16,
        }
    }
}

/// Formats a value as its operation, or as `-` for a null request.
pub(super) fn format_value(value: &Value) -> String {
    value.as_ref().map_or_else(|| "-".to_string(), |request| request.command.operation.to_string())
}

impl fmt::Debug for Message {
    /// Formats the message on one line: `pre-prepare v2 #7 write x1 235`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = self.kind();
        let short = |digest: &u64| format!("{:08x}", digest >> 32);
        match self {
            Message::Submit(request) => write!(f, "{kind} {}", request.command.operation),
            Message::PrePrepare { view, sequence, value } => {
                write!(f, "{kind} v{view} #{sequence} {}", format_value(value))
            }
            Message::Prepare { view, sequence, digest } | Message::Commit { view, sequence, digest } => {
                write!(f, "{kind} v{view} #{sequence} {}", short(digest))
            }
            Message::Result { view, answer: Answer::Value(value), .. } => write!(f, "{kind} v{view} {value}"),
            Message::Result { view, answer, .. } => write!(f, "{kind} v{view} {answer:?}"),
            Message::Checkpoint { sequence, digest } => write!(f, "{kind} #{sequence} {}", short(digest)),
            Message::ViewChange(change) => {
                let ViewChange { view, stable, prepared, .. } = &**change;
                write!(f, "{kind} v{view}, stable #{stable}, {} prepared", prepared.len())
            }
            Message::NewView(new) => {
                let voters: Vec<String> =
                    new.changes.iter().map(|change| change.replica.to_string()).collect();
                write!(f, "{kind} v{}, votes of {}", new.view, voters.join(" "))
            }
            Message::Status { view, is_changing, stable, executed } => {
                let state = if *is_changing { "awaits" } else { "in" };
                write!(f, "{kind}: {state} v{view}, stable #{stable}, executed #{executed}")
            }
            Message::Learn { first, values } => {
                let values: Vec<String> = values.iter().map(format_value).collect();
                write!(f, "{kind} from #{first}: [{}]", values.join(", "))
            }
            Message::State { sequence, state } => write!(f, "{kind} #{sequence}, {} bytes", state.len()),
        }
    }
}
