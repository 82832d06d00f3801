//! Collects anomalies: a count for each kind, and witnesses for a few occurrences.

use std::collections::BTreeMap;

use super::lattice::{Anomaly, AnomalySet, anomaly};
use crate::verdict::Witness;

/// Maximum number of witnesses stored per kind of anomaly.
const WITNESSES_MAX: usize = 4;

/// The count and witnesses of each kind of anomaly found.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    pub kinds: BTreeMap<Anomaly, (usize, Vec<Witness>)>,
}

impl Findings {
    /// Counts an occurrence of the named anomaly. Builds its witness only while there is room for more.
    pub fn add(&mut self, name: &str, make_witness: impl FnOnce() -> Witness) {
        self.add_sized(anomaly(name), usize::MAX, make_witness);
    }

    /// Counts an occurrence whose witness has `size` transactions. Only the smallest witnesses are stored.
    pub fn add_sized(&mut self, anomaly: Anomaly, size: usize, make_witness: impl FnOnce() -> Witness) {
        let (count, witnesses) = self.kinds.entry(anomaly).or_default();
        *count += 1;
        if witnesses.len() == WITNESSES_MAX {
            if size >= witnesses[WITNESSES_MAX - 1].entries.len() {
                return;
            }
            witnesses.pop();
        }
        let witness = make_witness();
        let shorter = |other: &Witness| other.entries.len() <= witness.entries.len();
        witnesses.insert(witnesses.partition_point(shorter), witness);
    }

    /// Returns the kinds of anomaly found.
    pub fn anomalies(&self) -> AnomalySet {
        self.kinds.keys().copied().collect()
    }
}
