//! Messages between replicas and clients' libraries, and timers. All messages are signed; signatures take no bytes.

use std::fmt;
use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::fingerprint::content;
use sim_core::history::Answer;
use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;

use crate::kit::Command;

/// A period with one primary (§4).
pub type View = u64;

/// A place in the order of requests, from 1 up.
pub type Sequence = u64;

/// A client's request.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Request {
    /// The library that signed it and awaits the answers.
    pub client: Peer,
    /// The command.
    pub command: Command,
}

/// What a sequence number can stand for: a request, or nothing where a new primary fills a gap (§4.4).
pub type Value = Option<Arc<Request>>;

/// A primary's assignment of a value to a sequence number.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Proposal {
    /// View of the primary.
    pub view: View,
    /// The value.
    pub value: Value,
    /// Its digest.
    pub digest: u64,
}

impl Proposal {
    /// A proposal in this view.
    #[must_use]
    pub fn new(view: View, value: Value) -> Proposal {
        Proposal { view, digest: content(&value), value }
    }
}

/// A replica's vote for a view, and what it brings along (§4.4).
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct ViewChange {
    /// The next view.
    pub view: View,
    /// Sender of the vote.
    pub replica: Peer,
    /// Its last stable checkpoint.
    pub stable: Sequence,
    /// The latest proposal that it has prepared for each later sequence number. Prepare messages of 2f backups prove it.
    pub prepared: Vec<(Sequence, Proposal)>,
}

/// The beginning of a view (§4.4).
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct NewView {
    /// The view.
    pub view: View,
    /// Votes of 2f + 1 replicas. The values that the new primary proposes again follow from them.
    pub changes: Vec<Arc<ViewChange>>,
}

/// Messages of PBFT.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// A client's library sends a request, or a backup relays it to the primary.
    Submit(Arc<Request>),
    /// Phase 1: the primary assigns a sequence number.
    PrePrepare {
        /// View of the primary.
        view: View,
        /// The number.
        sequence: Sequence,
        /// The value that gets it.
        value: Value,
    },
    /// Phase 2: a backup has accepted the assignment.
    Prepare {
        /// View of the primary.
        view: View,
        /// The number.
        sequence: Sequence,
        /// Digest of the value.
        digest: u64,
    },
    /// Phase 3: 2f backups have accepted it.
    Commit {
        /// View of the primary.
        view: View,
        /// The number.
        sequence: Sequence,
        /// Digest of the value.
        digest: u64,
    },
    /// A replica's answer to a request.
    Result {
        /// View of the replica.
        view: View,
        /// The client's logical process.
        process: u32,
        /// Number of the operation within it.
        serial: u32,
        /// The answer.
        answer: Answer,
    },
    /// The state of a replica after it has executed a request (§4.3).
    Checkpoint {
        /// Number of the request.
        sequence: Sequence,
        /// Digest of the state.
        digest: u64,
    },
    /// A replica votes for the next view.
    ViewChange(Arc<ViewChange>),
    /// The next view begins.
    NewView(Arc<NewView>),
    /// A replica does not proceed, and asks for what it lacks.
    Status {
        /// Its view.
        view: View,
        /// It awaits the beginning of that view.
        is_changing: bool,
        /// Its last stable checkpoint.
        stable: Sequence,
        /// Number of the last request that it has executed.
        executed: Sequence,
    },
    /// Values with these numbers, each with the commit messages of 2f + 1 replicas as its proof.
    Learn {
        /// Number of the first value.
        first: Sequence,
        /// The values.
        values: Vec<Value>,
    },
    /// The state at a stable checkpoint. The checkpoint messages of 2f + 1 replicas prove it.
    State {
        /// Number of the last request in it.
        sequence: Sequence,
        /// The state.
        state: Arc<Vec<u8>>,
    },
}

/// Timers of PBFT.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A replica has waited too long for a request, or for the next view.
    Suspect,
    /// A replica looks whether it proceeds.
    Look,
    /// A client's process has no answer yet.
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
    /// Names of all kinds.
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

    /// The name of its kind.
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

    /// The values of clients in it.
    pub fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        match self {
            Message::Submit(request) => request.command.carries(tell),
            Message::PrePrepare { value, .. } => {
                value.iter().for_each(|request| request.command.carries(tell));
            }
            Message::Learn { values, .. } => {
                values.iter().flatten().for_each(|request| request.command.carries(tell));
            }
            Message::Result { answer: Answer::Value(value), .. } => tell(Carried::Value(value)),
            _ => {}
        }
    }

    /// Its size on the wire.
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

/// A value in words; `-` for nothing.
pub(super) fn told(value: &Value) -> String {
    value.as_ref().map_or_else(|| "-".to_string(), |request| request.command.operation.to_string())
}

impl fmt::Debug for Message {
    /// One line: `pre-prepare v2 #7 write x1 235`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = self.kind();
        let short = |digest: &u64| format!("{:08x}", digest >> 32);
        match self {
            Message::Submit(request) => write!(f, "{kind} {}", request.command.operation),
            Message::PrePrepare { view, sequence, value } => {
                write!(f, "{kind} v{view} #{sequence} {}", told(value))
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
                    new.changes.iter().map(|change| change.replica.to_string()).collect_vec();
                write!(f, "{kind} v{}, votes of {}", new.view, voters.join(" "))
            }
            Message::Status { view, is_changing, stable, executed } => {
                let state = if *is_changing { "awaits" } else { "in" };
                write!(f, "{kind}: {state} v{view}, stable #{stable}, executed #{executed}")
            }
            Message::Learn { first, values } => {
                let values: Vec<String> = values.iter().map(told).collect_vec();
                write!(f, "{kind} from #{first}: [{}]", values.join(", "))
            }
            Message::State { sequence, state } => write!(f, "{kind} #{sequence}, {} bytes", state.len()),
        }
    }
}
