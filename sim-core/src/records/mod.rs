//! `Record`, the result of a run. Checkers, metrics and reports read only the record, never the engine's state.

pub mod audit;
pub mod debug_format;
pub mod escape;
pub(crate) mod groups;
pub mod history;
mod injection;
pub mod involved;
mod limit;
pub mod progress;
pub mod series;
pub mod shared_list;
mod shared_reads;
pub(crate) mod stored;
pub mod terminology;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use crate::env::fingerprint::Fingerprint;
use crate::env::network::counts::NetworkCounts;
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};
use crate::types::value::{Key, Value};
use audit::RecordedFact;
use escape::Escape;
use history::History;
pub use injection::{FaultParameters, Injection};
pub use limit::Limit;
use progress::ProgressSample;
use shared_list::SharedList;
use terminology::{EpochName, MethodNames, RoleClass};

/// Everything that was recorded about one finished run.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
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
    pub node_count: u32,
    /// The nodes, by index. Empty for clusters of more than 100,000 nodes, which have no names.
    pub nodes: Vec<NodeInfo>,
    /// The names of the clients, by index.
    pub clients: Vec<String>,
    /// All client operations.
    pub history: History,
    /// The `invoked_index` of each operation that ended with an unknown outcome, and the time at which its client gave up.
    #[doc(hidden)]
    pub given_up: Vec<(u64, Time)>,
    /// Number of occurrences of each mark (a named event that a node or a policy reports).
    pub marks: IndexMap<String, u64>,
    /// The first and last occurrence of each mark that a node reported.
    #[doc(hidden)]
    pub mark_spans: Vec<MarkSpan>,
    /// All changes of a node's role or epoch, in order.
    pub statuses: Vec<StatusChange>,
    /// All boots, crashes, halts, pauses and resumes of nodes, in order.
    pub lives: Vec<ProcessChange>,
    /// All injected faults, in order.
    pub faults: Vec<Injection>,
    /// For each network partition, the groups into which it split the nodes.
    #[doc(hidden)]
    pub parted: Vec<PartitionGroups>,
    /// Message counts by delivery outcome.
    pub network: NetworkCounts,
    /// The metric samples that nodes recorded, by metric name.
    pub measures: IndexMap<String, Vec<Measure>>,
    /// The intervals in which all replicas of an object agreed. Empty unless the run sampled its replicas.
    #[doc(hidden)]
    pub agreed: Vec<ConvergedInterval>,
    /// Spans of request traces, in the order in which they ended.
    #[doc(hidden)]
    pub spans: Vec<TraceSpan>,
    /// The violation that stopped the run early, if any.
    pub violation: Option<Violation>,
    /// The cause of `violation`, unless that is a property of the model.
    #[doc(hidden)]
    pub abort: Option<Abort>,
    /// The first deadlock among the nodes, if any.
    #[doc(hidden)]
    pub deadlock: Option<DeadlockReport>,
    /// A process that is not ready at the end of the run, if any. A stored run has only the resulting verdict.
    #[doc(hidden)]
    pub unready: Option<Unready>,
    /// Samples of the protocol's progress. Empty unless a check needed them. A stored run has only the resulting verdicts.
    #[doc(hidden)]
    pub progress: Vec<ProgressSample>,
    /// The actions of async code that the simulation does not cover. A stored run has only the resulting caveats.
    #[doc(hidden)]
    pub escapes: Vec<Escape>,
    /// The number of delays of async tasks that nodes have reported. A stored run has only the resulting caveat.
    #[doc(hidden)]
    pub task_delays: u64,
    /// See `NodeHooks::lasting_nodes`. A stored run lacks it.
    #[doc(hidden)]
    pub lasting_nodes: u32,
    /// The cost of the run in the currency of the scenario's prices. `None` if the scenario has no prices.
    pub cost: Option<f64>,
    /// The facts that the nodes recorded, in order. Empty unless a check needed them.
    #[doc(hidden)]
    pub audit_trail: Vec<RecordedFact>,
    /// The names of the methods that clients invoke by number.
    #[doc(hidden)]
    pub methods: MethodNames,
    /// The roles whose declared class is not that of their name.
    pub(crate) role_classes: Vec<(String, RoleClass)>,
    /// The protocol's name for its epochs, if its roles suggest another.
    pub(crate) epoch_name: Option<EpochName>,
    /// The first node of each group, with the length of the group's name. `None` unless the engine wrote the record.
    pub(crate) group_starts: Option<Vec<(Peer, usize)>>,
    /// See `NodeHooks::managed_nodes`.
    pub(crate) managed_nodes: u32,
    /// The lists for which the history has stand-ins, in the order of their replies.
    pub(crate) shared_lists: Vec<SharedList>,
}

/// The occurrences of one mark at nodes. Those at clients count only in [`Record::marks`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkSpan {
    pub mark: String,
    pub count: u64,
    pub first: (Time, Peer),
    pub last: (Time, Peer),
    /// The model's verb phrase, if the mark is an action of the platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub action: Option<String>,
}

/// An early end of a run that says nothing about the model's properties.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Abort {
    Limit(Limit),
    /// A panic, with its file and line.
    Panic(String),
    /// The last of [`Record::escapes`].
    Escape,
    /// An error of a custom policy.
    Policy,
}

/// The explanation of a deadlock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadlockReport {
    pub headline: String,
    pub story: Vec<String>,
}

/// A process that is not ready to serve.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unready {
    pub node: Peer,
    /// Time after the last fault in which it must become ready.
    pub limit: SimDuration,
    pub reason: String,
    /// The last lines that it has written.
    pub log: Vec<String>,
}

/// A node's name and zone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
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

/// The groups into which a partition split the nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionGroups {
    /// Index of the partition's injection in `Record::faults`.
    pub fault: usize,
    /// Groups whose members can still reach each other. A node that reaches several groups is in none of them.
    pub groups: Vec<Vec<Peer>>,
}

impl Record {
    /// Returns the number of nodes without the managed ones.
    #[must_use]
    pub fn own_nodes(&self) -> u32 {
        self.node_count.saturating_sub(self.managed_nodes)
    }

    /// Stores the cost of the run, rounded to a billionth.
    pub fn set_cost(&mut self, cost: f64) {
        self.cost = Some(stored::billionths(cost) as f64 / 1e9);
    }

    /// Returns the limit that ended the run, if any.
    #[must_use]
    #[doc(hidden)]
    pub fn limit(&self) -> Option<Limit> {
        if let Some(Abort::Limit(limit)) = self.abort { Some(limit) } else { None }
    }

    /// Notes that the run ended early. The result is also the record's violation.
    #[doc(hidden)]
    pub fn set_abort(&mut self, abort: Abort, at: Time, node: Peer, detail: String) -> Violation {
        let violation = Violation { at, node, property: stored::property_of(&abort), detail };
        (self.abort, self.violation) = (Some(abort), Some(violation.clone()));
        violation
    }

    /// Iterates over the faults that had an effect.
    pub fn effective_faults(&self) -> impl Iterator<Item = &Injection> {
        self.faults.iter().filter(|fault| fault.no_effect.is_none())
    }

    /// Returns the name of a node or a client.
    #[must_use]
    pub fn name_of(&self, peer: Peer) -> String {
        let known = if peer.is_client() { None } else { self.nodes.get(peer.index()) };
        known.map_or_else(|| peer.to_string(), |node| node.name.clone())
    }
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
