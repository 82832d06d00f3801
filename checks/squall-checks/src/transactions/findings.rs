//! Collects anomalies: a count for each kind, and witnesses for a few occurrences.

use std::collections::BTreeMap;

use super::lattice::{Anomaly, AnomalySet, anomaly};
use crate::verdict::Witness;

/// Maximum number of witnesses stored per kind of anomaly.
const TOLD: usize = 4;

/// The count and witnesses of each kind of anomaly found.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    pub kinds: BTreeMap<Anomaly, (usize, Vec<Witness>)>,
}

impl Findings {
    /// Counts an occurrence of the named anomaly. Builds its witness only while there is room for more.
    pub fn add(&mut self, name: &str, tell: impl FnOnce() -> Witness) {
        self.add_of(anomaly(name), usize::MAX, tell);
    }

    /// Counts an occurrence whose witness has `size` transactions. Only the smallest witnesses are stored.
    pub fn add_of(&mut self, anomaly: Anomaly, size: usize, tell: impl FnOnce() -> Witness) {
        let (count, told) = self.kinds.entry(anomaly).or_default();
        *count += 1;
        if told.len() == TOLD {
            if size >= told[TOLD - 1].entries.len() {
                return;
            }
            told.pop();
        }
        let witness = tell();
        let shorter = |other: &Witness| other.entries.len() <= witness.entries.len();
        told.insert(told.partition_point(shorter), witness);
    }

    /// Returns the kinds of anomaly found.
    pub fn anomalies(&self) -> AnomalySet {
        self.kinds.keys().copied().collect()
    }
}
