//! The released `Record` and `Injection`. They have the fields of the stored form, and its encodings.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use super::frozen::Frozen;
use crate::env::fingerprint::Fingerprint;
use crate::env::network::counts::NetworkCounts;
use crate::records::history::History;
use crate::records::involved::Involved;
pub use crate::records::stored::Injection;
use crate::records::{
    self as living, Abort, ConvergedInterval, Limit, Measure, NodeInfo, PartitionGroups, ProcessChange,
    StatusChange, TraceSpan, Violation, groups, stored,
};
use crate::types::peer::Peer;
use crate::types::time::Time;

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

/// Moves the fields that both types have.
macro_rules! convert {
    ($record:ident => $to:path { $($rest:tt)* }) => {{
        use $to as Target;
        Target {
            scenario: $record.scenario,
            scenario_hash: $record.scenario_hash,
            seed: $record.seed,
            fingerprint: $record.fingerprint,
            events: $record.events,
            ended: $record.ended,
            healed: $record.healed,
            node_count: $record.node_count,
            nodes: $record.nodes,
            clients: $record.clients,
            history: $record.history,
            marks: $record.marks,
            statuses: $record.statuses,
            lives: $record.lives,
            parted: $record.parted,
            network: $record.network,
            agreed: $record.agreed,
            spans: $record.spans,
            violation: $record.violation,
            $($rest)*
        }
    }};
}

#[doc(hidden)]
impl From<living::Record> for Record {
    fn from(mut record: living::Record) -> Record {
        record.measures.extend(stored::reserved_measures(&record));
        convert!(record => self::Record { faults: Vec::freeze(&record.faults), measures: record.measures })
    }
}

#[doc(hidden)]
impl From<Record> for living::Record {
    fn from(mut record: Record) -> living::Record {
        record.measures.retain(|name, _| !name.starts_with(Record::DOUBTS));
        let (faults, measures) = (record.faults.thaw(), record.measures);
        stored::decode(convert!(record => living::Record { faults, measures, ..Default::default() }))
    }
}

impl Frozen for Record {
    type Living = living::Record;
    fn thaw(&self) -> living::Record {
        self.clone().into()
    }
    fn freeze(living: &living::Record) -> Record {
        living.clone().into()
    }
}

impl Frozen for Injection {
    type Living = living::Injection;
    fn thaw(&self) -> living::Injection {
        self.into()
    }
    fn freeze(living: &living::Injection) -> Injection {
        living.into()
    }
}

impl Injection {
    /// Returns the reason if the fault had no effect, such as a factor of 1 or all nodes on one side of a partition.
    #[must_use]
    pub fn no_effect(&self) -> Option<&str> {
        stored::split_detail(&self.detail).1
    }
}

impl Record {
    /// The start of the name of an empty measure, in which the released `Outcome` keeps its caveats and bounds.
    #[doc(hidden)]
    pub const DOUBTS: &'static str = "squall: doubts ";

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

    /// Returns the name of a node's [group](crate::NodeGroup) as configured: `db10` can be node 10 of `db` or node 0 of
    /// `db1`. Empty for a client, and in clusters so large that nodes have no names. If the record does not store the
    /// groups, the group is guessed from the nodes' names.
    #[must_use]
    pub fn group_of(&self, node: Peer) -> &str {
        let starts = self.measures.get(stored::GROUPS).map(|series| stored::group_starts(series));
        groups::group_of(&self.nodes, starts.as_deref(), node)
    }

    /// The cost of the run in the currency of the scenario's prices. `None` if the scenario has no prices.
    #[must_use]
    pub fn cost(&self) -> Option<f64> {
        Some(self.measures.get(stored::COST)?.last()?.value as f64 / 1e9)
    }

    /// Stores the cost of the run, rounded to a billionth.
    pub fn set_cost(&mut self, cost: f64) {
        let measure = Measure { at: self.ended, node: Peer::ENGINE, value: stored::billionths(cost) };
        self.measures.insert(stored::COST.to_string(), vec![measure]);
    }
}

impl Involved {
    /// Extracts the nodes and log entries from the text of a record's violation. This is the fallback for an observer
    /// that does not implement `Observer::involved`.
    #[must_use]
    pub fn named_in(record: &Record) -> Involved {
        Involved::from_violation_text(&record.thaw())
    }
}

impl Limit {
    #[must_use]
    pub fn of(violation: &Violation) -> Option<Limit> {
        if let Abort::Limit(limit) = stored::abort_of(violation)? { Some(limit) } else { None }
    }
}
