//! The grow-only set (INRIA RR-7506, §3.3.1). Its join is set union.

use std::collections::BTreeSet;

use sim_core::{Call, Value};

use crate::epidemic::crdt::codec::stored;
use crate::epidemic::crdt::lattice::{Author, Lattice, Replicated};

/// A set that only grows. Supports `Insert` and `Read`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct GSet {
    elements: BTreeSet<Value>,
}

stored!(GSet { elements });

impl GSet {
    #[must_use]
    pub fn of(element: &Value) -> GSet {
        GSet { elements: [element.clone()].into() }
    }

    /// Returns whether the set contains `element`.
    #[must_use]
    pub fn has(&self, element: &Value) -> bool {
        self.elements.contains(element)
    }

    /// Iterates over the elements in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &Value> {
        self.elements.iter()
    }
}

impl Lattice for GSet {
    fn join(&mut self, other: &GSet) -> bool {
        let before = self.elements.len();
        self.elements.extend(other.elements.iter().cloned());
        self.elements.len() > before
    }
}

impl Replicated for GSet {
    fn delta(&self, call: &Call, _: Author) -> Option<GSet> {
        match call {
            Call::Insert(element) => Some(GSet::of(element)),
            _ => None,
        }
    }

    fn value(&self) -> Value {
        Value::List(self.iter().cloned().collect())
    }
}
