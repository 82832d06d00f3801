//! `Record`, the result of a run. Checkers, metrics and reports read only the record, never the engine's state.

pub(crate) mod audit;
pub(crate) mod debug_format;
mod facts;
pub(crate) mod fingerprint;
pub(crate) mod history;
pub(crate) mod recording;
pub(crate) mod terminology;
pub(crate) mod trace;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use crate::types::peer::Peer;
use crate::types::time::Time;
use crate::types::value::{Key, Value};
use fingerprint::Fingerprint;
use history::History;

/// Everything that was recorded about one finished run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// The scenario's name. Empty for a run configured in code.
    pub scenario: String,
    /// Hash of the scenario as run, including overrides. Empty for a run configured in code.
    pub scenario_hash: String,
    /// The run's random seed.
    pub seed: u64,
    /// Hash of all events of the run.
    pub fingerprint: Fingerprint,
    /// Number of events processed.
    pub events: u64,
    /// Time at which the run ended.
    pub ended: Time,
    /// Time at which all faults were healed and the recovery period began.
    pub healed: Option<Time>,
    /// Number of nodes.
    #[serde(default)]
    pub node_count: u32,
    /// The nodes, by index. Empty for clusters of more than 100,000 nodes, which have no names.
    pub nodes: Vec<NodeInfo>,
    /// The names of the clients, by index.
    pub clients: Vec<String>,
    /// All client operations.
    pub history: History,
    /// Number of occurrences of each mark (a named event that a node or a policy reports).
    pub marks: IndexMap<String, u64>,
    /// All changes of a node's role or epoch, in order.
    pub statuses: Vec<StatusChange>,
    /// All boots, crashes, halts, pauses and resumes of nodes, in order.
    pub lives: Vec<ProcessChange>,
    /// All injected faults, in order.
    pub faults: Vec<Injection>,
    /// For each network partition, the groups into which it split the nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parted: Vec<PartitionGroups>,
    /// Message counts by delivery outcome.
    pub network: NetworkCounts,
    /// The metric samples that nodes recorded, by metric name. A few reserved names hold the data behind
    /// [`Record::cost`] and [`Record::group_of`].
    pub measures: IndexMap<String, Vec<Measure>>,
    /// The intervals in which all replicas of an object agreed. Empty unless the run sampled its replicas.
    #[serde(default)]
    pub agreed: Vec<ConvergedInterval>,
    /// Spans of request traces, in the order in which they ended.
    #[serde(default)]
    pub spans: Vec<TraceSpan>,
    /// The violation that stopped the run early, if any.
    pub violation: Option<Violation>,
}

/// A node's name and zone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeInfo {
    /// The node's name in the scenario, such as `n0`.
    pub name: String,
    /// The node's zone, as `region/zone`. Empty without a topology.
    pub place: String,
}

/// A change of a node's role or epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusChange {
    /// Time of the change.
    pub at: Time,
    /// The node that changed.
    pub node: Peer,
    /// The new role, as the protocol names it.
    pub role: String,
    /// The term, view or epoch.
    pub epoch: u64,
}

/// A node's process started, stopped, was paused or resumed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessChange {
    pub at: Time,
    /// The affected node.
    pub node: Peer,
    /// The change in the process's state.
    pub life: ProcessEvent,
}

/// A change in the state of a node's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProcessEvent {
    /// The process booted.
    Up,
    /// A fault crashed the process.
    Crashed,
    /// The process stopped itself.
    Halted,
    /// The process was suspended, and keeps its state.
    Paused,
    /// The process resumed after a pause.
    Resumed,
}

/// One injection of a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Injection {
    /// Time at which the fault began.
    pub at: Time,
    /// Time at which the fault ended. `None` if it lasted until the end of the run or has no duration.
    pub until: Option<Time>,
    /// The fault's name, such as `Crash` or `Partition`.
    pub fault: String,
    /// The affected nodes and clients.
    pub targets: Vec<Peer>,
    /// Human-readable details, such as `n0 n1 | n2 n3 n4` for a partition.
    pub detail: String,
    /// Index of the entry in the fault plan (the configured list of faults) that caused this injection.
    pub line: usize,
}

/// The groups into which a partition split the nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionGroups {
    /// Index of the partition's injection in `Record::faults`.
    pub fault: usize,
    /// Groups whose members can still reach each other. A node that reaches several groups is in none of them.
    pub groups: Vec<Vec<Peer>>,
}

/// Start of the suffix in `Injection::detail` that marks a fault without effect.
const NO_EFFECT: &str = "(no effect: ";

impl Injection {
    /// Returns the reason if the fault had no effect, such as a factor of 1 or all nodes on one side of a partition.
    #[must_use]
    pub fn no_effect(&self) -> Option<&str> {
        let (_, reason) = self.detail.split_once(NO_EFFECT)?;
        reason.strip_suffix(')')
    }

    /// Appends to `detail` that the fault had no effect, and why.
    pub(crate) fn mark_no_effect(&mut self, reason: &str) {
        self.detail = format!("{} {NO_EFFECT}{reason})", self.detail.trim_end_matches([' ', '|']));
    }
}

impl Record {
    /// Iterates over the faults that had an effect.
    pub fn effective_faults(&self) -> impl Iterator<Item = &Injection> {
        self.faults.iter().filter(|fault| fault.no_effect().is_none())
    }

    /// Returns the name of a node or a client.
    #[must_use]
    pub fn name_of(&self, peer: Peer) -> String {
        let known = if peer.is_client() { None } else { self.nodes.get(peer.index()) };
        known.map_or_else(|| peer.to_string(), |node| node.name.clone())
    }
}

/// Counts of messages by delivery outcome, including client requests and replies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NetworkCounts {
    /// Messages sent.
    pub sent: u64,
    /// Messages delivered to a running node or a client.
    pub delivered: u64,
    /// Total bytes sent.
    pub bytes: u64,
    /// Messages lost on a link.
    pub lost: u64,
    /// Messages delivered a second time.
    pub duplicated: u64,
    /// Messages blocked by a partition.
    pub blocked: u64,
    /// Messages dropped because a link's queue was full or they exceeded its MTU.
    pub overflowed: u64,
    /// Messages dropped because a checksum detected corruption.
    pub corrupted: u64,
    /// Messages that arrived at a node that was down.
    pub to_dead: u64,
    /// Messages rejected because a node's inbox was full.
    pub inbox_full: u64,
}

/// One sample of a metric that a node recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Measure {
    /// Time of the sample.
    pub at: Time,
    /// The node that recorded the sample.
    pub node: Peer,
    /// The measured value.
    pub value: i64,
}

/// An interval in which every sample found the same values on all replicas of an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConvergedInterval {
    /// The object's key. `None` for a model with a single object.
    pub key: Option<Key>,
    /// The value that the replicas agreed on, or several values if they all hold the same concurrent versions
    /// (siblings). `Nil` for a deleted object. Empty if no replica had the object.
    pub values: Vec<Value>,
    /// Time of the first sample in the interval.
    pub from: Time,
    /// Time of the last sample in the interval.
    pub until: Time,
}

/// A span of a distributed trace: one node's work on one request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TraceSpan {
    /// Trace id, which identifies the request.
    pub trace: u64,
    /// Span id, unique within the trace.
    pub span: u64,
    /// Id of the parent span. 0 for the root.
    pub parent: u64,
    /// The node that did the work.
    pub node: Peer,
    /// Name of the work.
    pub name: String,
    /// Start time.
    pub begin: Time,
    /// End time.
    pub end: Time,
    /// True if the work succeeded.
    pub ok: bool,
}

impl TraceSpan {
    /// Wraps a line of a node's log. Other crates match on all effects, so a log line has no effect of its own. It is a
    /// span that belongs to no node.
    pub(crate) fn log_line(name: String) -> TraceSpan {
        let (begin, end) = (Time::ZERO, Time::ZERO);
        TraceSpan { trace: 0, span: 0, parent: 0, node: Peer::ENGINE, name, begin, end, ok: true }
    }

    pub(crate) fn is_log_line(&self) -> bool {
        self.node == Peer::ENGINE
    }
}

/// A violation of one of the model's properties.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// Time at which the violation was detected.
    pub at: Time,
    /// The node at which the violation was detected.
    pub node: Peer,
    /// The property's name.
    pub property: String,
    /// Human-readable description of the violation.
    pub detail: String,
}
