//! Checks transaction isolation from client histories, as Elle does (Kingsbury & Alvaro, "Elle: Inferring Isolation
//! Anomalies from Experimental Observations", VLDB'20). It infers dependencies between transactions, classifies their
//! cycles as anomalies, and reports which consistency models are ruled out and which may still hold.
//!
//! With append-only lists ([`Workload::ListAppend`]), one read reveals the order of all earlier versions. With
//! registers ([`Workload::RwRegister`]), only part of that order can be inferred, and `definition` decides
//! the rest. Predicate reads are not supported, and there is no timeout.

mod analysis;
mod auxiliary_nodes;
mod backtracking;
mod closure;
mod cycles;
pub(crate) mod definition;
mod elements;
mod explain;
mod findings;
mod internal;
pub(crate) mod lattice;
mod list_append;
mod log;
pub(super) mod order;
mod premises;
mod registers;
mod rw_register;
mod schedule;
mod unread_appends;
pub(crate) mod values;
pub mod version_search;
mod versions;

use crate::histories::key_names::NamedHistory;

pub use analysis::{Analysis, Finding, Validity};
pub use lattice::{Anomaly, AnomalySet, Model, ModelSet, UnknownName};
pub(crate) use log::{Log, Rows, TxnOutcome, register};

/// The data type and operations that the transactions use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workload {
    /// `[:append k v]` and `[:r k [v…]]`.
    ListAppend,
    /// `[:w k v]` and `[:r k v]`, every value written at most once to a key.
    RwRegister,
}

/// The models to check, and the assumptions that the checker may make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    pub workload: Workload,
    /// The models that are expected to hold.
    pub models: Vec<Model>,
    /// Further anomalies that must be absent.
    pub anomalies: Vec<Anomaly>,
    /// Registers only: assume that each key is sequentially consistent, so each process's order implies a version
    /// order.
    pub sequential_keys: bool,
    /// Registers only: assume that each key is linearizable, so real time implies a version order.
    pub linearizable_keys: bool,
    /// Registers only: assume that a transaction's write to a key follows the version that it read.
    pub writes_follow_reads_keys: bool,
    /// Registers only: the commit order that the system reported, as `(history index, rank)` pairs.
    pub transaction_order: Vec<(usize, i64)>,
}

impl Options {
    /// Returns Elle's defaults: check strict serializability, with no assumptions about keys.
    #[must_use]
    pub fn new(workload: Workload) -> Options {
        let strict = Model::parse("strict-serializable").expect("a model of the lattice");
        Options {
            workload,
            models: vec![strict],
            anomalies: Vec::new(),
            sequential_keys: false,
            linearizable_keys: false,
            writes_follow_reads_keys: false,
            transaction_order: Vec::new(),
        }
    }

    /// Replaces the expected models with the named ones.
    ///
    /// # Errors
    /// [`UnknownName`] if a name is unknown.
    pub fn expecting(mut self, models: &[&str]) -> Result<Options, UnknownName> {
        self.models = models.iter().map(|name| Model::parse(name)).collect::<Result<_, _>>()?;
        Ok(self)
    }

    /// The anomalies whose presence is a violation.
    fn prohibited(&self) -> AnomalySet {
        let models: ModelSet = self.models.iter().copied().collect();
        let named: AnomalySet = self.anomalies.iter().copied().collect();
        models.forbidden().union(named.with_implying())
    }
}

/// Checks the isolation of a history's transactions.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, options: &Options) -> Analysis {
    let log = Log::new(history);
    let wanted = options.prohibited();
    let order = order::Kind::needed(wanted);
    let inferred = match options.workload {
        Workload::ListAppend => list_append::infer(&log),
        Workload::RwRegister => rw_register::infer(&log, options),
    };
    match inferred {
        Ok(inferred) => analysis::conclude(&log, inferred, order, options),
        Err(reason) => Analysis::unknown(reason),
    }
}

/// The dependencies and findings that a workload's inference passes to the cycle search.
pub(crate) struct Inferred<'l> {
    /// Dependencies between transactions, with the labels defined in [`order`].
    pub edges: Vec<crate::consistency::graph::Edge>,
    /// True if some read saw a write whose transaction cannot be identified. A dependency then exists, although `edges`
    /// has no edge for it.
    pub depends: bool,
    /// The auxiliary nodes that `edges` uses.
    pub hubs: auxiliary_nodes::Hubs,
    /// The non-cycle anomalies found.
    pub findings: findings::Findings,
    /// The labels `WW`, `WR` and `RW` in order of priority. An edge with several labels is classified by the first that
    /// it has.
    pub priority: [u8; 3],
    /// Explains dependencies in witnesses.
    pub explainer: Box<dyn explain::Explain + 'l>,
}
