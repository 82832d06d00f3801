//! The grow-only counter (Shapiro et al., INRIA RR-7506, 2011, §3.1.1). It stores one count per replica, and its value
//! is their sum.

use std::collections::BTreeMap;

use sim_core::{Call, Peer, Value};

use crate::epidemic::crdt::codec::stored;
use crate::epidemic::crdt::lattice::{Author, Lattice, Replicated};

/// A counter that only grows. Supports `Read`, and `Add` of non-negative amounts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct GCounter {
    sums: BTreeMap<Peer, u64>,
}

stored!(GCounter { sums });

impl GCounter {
    /// Returns the sum over all replicas, saturating at `u64::MAX`.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.sums.values().fold(0, |total, sum| total.saturating_add(*sum))
    }

    fn of(&self, node: Peer) -> u64 {
        self.sums.get(&node).copied().unwrap_or_default()
    }

    /// Returns the delta for `node` adding `amount`.
    #[must_use]
    pub fn add(&self, amount: u64, node: Peer) -> GCounter {
        let sum = self.of(node).saturating_add(amount);
        // Omit zero entries, so that equal counters have the same representation.
        GCounter { sums: (sum > 0).then_some((node, sum)).into_iter().collect() }
    }
}

impl Lattice for GCounter {
    fn join(&mut self, other: &GCounter) -> bool {
        let mut changed = false;
        for (&node, &sum) in &other.sums {
            if self.of(node) < sum {
                self.sums.insert(node, sum);
                changed = true;
            }
        }
        changed
    }
}

impl Replicated for GCounter {
    fn delta(&self, call: &Call, author: Author) -> Option<GCounter> {
        match call {
            Call::Add(amount) => Some(self.add(u64::try_from(*amount).ok()?, author.node)),
            _ => None,
        }
    }

    fn value(&self) -> Value {
        Value::Int(i64::try_from(self.total()).unwrap_or(i64::MAX))
    }
}
