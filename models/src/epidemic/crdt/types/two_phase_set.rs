//! The two-phase set (INRIA RR-7506, §3.3.2): one grow-only set of inserted elements and another of removed elements.
//!
//! A removed element never comes back: a later insertion is acknowledged but has no effect. In exchange, this type
//! needs no update IDs.

use sim_core::{Call, Value};

use super::g_set::GSet;
use crate::epidemic::crdt::codec::stored;
use crate::epidemic::crdt::lattice::{Author, Lattice, Replicated};

/// A two-phase set. Supports `Insert`, `Remove` and `Read`. Removing an absent element has no effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct TwoPhaseSet {
    inserted: GSet,
    removed: GSet,
}

stored!(TwoPhaseSet { inserted, removed });

impl Lattice for TwoPhaseSet {
    fn join(&mut self, other: &TwoPhaseSet) -> bool {
        let inserted = self.inserted.join(&other.inserted);
        self.removed.join(&other.removed) || inserted
    }
}

impl Replicated for TwoPhaseSet {
    fn delta(&self, call: &Call, _: Author) -> Option<TwoPhaseSet> {
        match call {
            Call::Insert(element) => {
                Some(TwoPhaseSet { inserted: GSet::of(element), removed: GSet::default() })
            }
            Call::Remove(element) if self.inserted.has(element) => {
                Some(TwoPhaseSet { inserted: GSet::default(), removed: GSet::of(element) })
            }
            Call::Remove(_) => Some(TwoPhaseSet::default()),
            _ => None,
        }
    }

    fn value(&self) -> Value {
        Value::List(self.inserted.iter().filter(|element| !self.removed.has(element)).cloned().collect())
    }
}
