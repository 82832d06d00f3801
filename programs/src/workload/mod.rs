//! Maelstrom's workloads. `generator` makes their operations, and `exchange` turns each into requests and a result.

pub(crate) mod errors;
pub(crate) mod exchange;
pub(crate) mod generator;
pub(crate) mod kafka;
mod keys;

use serde::{Deserialize, Serialize};
use sim_core::clients::workload::{OperationKind, Values};
use sim_core::records::terminology::MethodNames;
use sim_core::{Call, Describe, MicroOp, WorkloadConfig};

use kafka::Method;

/// The request of the workload `Election`.
pub(crate) const LEADER: &str = "leader";

/// One of Maelstrom's workloads, or `Election`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum MaelstromWorkload {
    /// `echo` returns its payload.
    Echo,
    /// `generate` returns an id that no other request gets.
    UniqueIds,
    /// Every node's `read` returns every `broadcast` message in the end.
    Broadcast,
    /// A grow-only set, with `add` and `read`.
    GSet,
    /// A counter, with `add` of 0 to 4 and `read`.
    GCounter,
    /// A counter, with `add` of −5 to 4 and `read`.
    PnCounter,
    /// A linearizable store, with `read`, `write` and `cas`.
    LinKv,
    /// Transactions that read lists and append to them.
    TxnListAppend,
    /// Transactions that read and write registers.
    TxnRwRegister,
    /// Logs with offsets: `send`, `poll`, `commit_offsets` and `list_committed_offsets`.
    Kafka,
    /// `leader` returns the term that the node leads. All other nodes refuse it. Maelstrom lacks this workload.
    Election,
}

use MaelstromWorkload::{
    Broadcast, Echo, Election, GCounter, GSet, Kafka, LinKv, PnCounter, TxnListAppend, TxnRwRegister,
    UniqueIds,
};

impl MaelstromWorkload {
    /// Maelstrom's names of the workloads.
    pub const NAMES: [(&str, MaelstromWorkload); 11] = [
        ("echo", Echo),
        ("unique-ids", UniqueIds),
        ("broadcast", Broadcast),
        ("g-set", GSet),
        ("g-counter", GCounter),
        ("pn-counter", PnCounter),
        ("lin-kv", LinKv),
        ("txn-list-append", TxnListAppend),
        ("txn-rw-register", TxnRwRegister),
        ("kafka", Kafka),
        ("election", Election),
    ];

    /// Returns Maelstrom's name of the workload.
    #[must_use]
    pub fn name(self) -> &'static str {
        MaelstromWorkload::NAMES[self as usize].0
    }

    /// Returns the kinds of operations, with Maelstrom's weights.
    #[must_use]
    pub fn operations(self) -> WorkloadConfig {
        use OperationKind::{Cas, Increment, Insert, Invoke, Read, TxnAppend, TxnWrite, Write};
        match self {
            Echo | UniqueIds | Election => WorkloadConfig::new(vec![(Invoke(0), 1.0)], 0),
            Broadcast | GSet => WorkloadConfig::new(vec![(Insert, 1.0), (Read, 1.0)], 0),
            // Maelstrom drops the negative half of pn-counter's additions.
            GCounter => WorkloadConfig::new(vec![(Increment, 1.0), (Read, 2.0)], 0),
            PnCounter => WorkloadConfig::new(vec![(Increment, 1.0), (Read, 1.0)], 0),
            // One key would not show a store that ignores it.
            LinKv => {
                let operations = vec![(Read, 3.0), (Write, 1.0), (Cas, 2.0)];
                WorkloadConfig { values: Values::Below(5), ..WorkloadConfig::new(operations, 2) }
            }
            TxnListAppend => WorkloadConfig::new(vec![(TxnAppend { steps: 1 }, 1.0)], 1),
            TxnRwRegister => WorkloadConfig::new(vec![(TxnWrite { steps: 1 }, 1.0)], 1),
            Kafka => {
                WorkloadConfig::new(Method::WEIGHTS.map(|(method, weight)| (method.kind(), weight)).into(), 0)
            }
        }
    }

    /// Returns the operations that follow the recovery, if the workload has any.
    #[must_use]
    pub fn final_operations(self) -> Option<WorkloadConfig> {
        let kind = match self {
            Broadcast | GSet | GCounter | PnCounter | TxnListAppend | TxnRwRegister => OperationKind::Read,
            Kafka => Method::Rewind.kind(),
            Echo | UniqueIds | LinKv | Election => return None,
        };
        Some(WorkloadConfig::new(vec![(kind, 1.0)], 0))
    }

    pub(crate) fn offers(self, call: &Call) -> bool {
        let all = |steps: &[MicroOp], fits: fn(&MicroOp) -> bool| steps.iter().all(fits);
        match (self, call) {
            (Echo | UniqueIds | Election, Call::Invoke { method: 0, .. })
            | (Broadcast | GSet, Call::Insert(_) | Call::Read)
            | (GCounter | PnCounter | TxnListAppend | TxnRwRegister, Call::Read)
            | (PnCounter, Call::Add(_))
            | (LinKv, Call::Read | Call::Write(_) | Call::Cas { .. }) => true,
            (GCounter, Call::Add(delta)) => *delta >= 0,
            (TxnListAppend, Call::Txn(steps)) => all(steps, |step| !matches!(step, MicroOp::Write(..))),
            (TxnRwRegister, Call::Txn(steps)) => all(steps, |step| !matches!(step, MicroOp::Append(..))),
            (Kafka, call) => Method::of(call).is_some(),
            _ => false,
        }
    }

    pub(crate) fn method_names(self) -> MethodNames {
        let names = |names: &[&str]| MethodNames::new(names.iter().map(ToString::to_string).collect());
        match self {
            Echo => names(&["echo"]),
            UniqueIds => names(&["generate"]),
            Election => names(&[LEADER]),
            Broadcast => MethodNames::default().with_insert("broadcast"),
            GSet => MethodNames::default().with_insert("add"),
            Kafka => names(&Method::NAMES.map(|(name, _)| name)),
            GCounter | PnCounter | LinKv | TxnListAppend | TxnRwRegister => MethodNames::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Value;

    use super::MaelstromWorkload;

    #[test]
    fn a_workload_has_its_name_and_offers_its_own_operations() {
        for (name, workload) in MaelstromWorkload::NAMES {
            assert_eq!(workload.name(), name);
            for mix in workload.final_operations().into_iter().chain([workload.operations()]) {
                assert_eq!(mix.validate(), Ok(()), "{name}");
                assert!(mix.operations.iter().all(|(kind, _)| workload.offers(&kind.call(Value::Int(1), 0))));
            }
        }
    }
}
